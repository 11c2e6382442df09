// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "node/base/json_text.h"
#include "node/client/settings.h"
#include "node/protocols/byte_stream.h"
#include "node/protocols/http_client.h"
#include "node/types/codec.h"
#include "node/types/endpoints/endpoint.h"

namespace sf::client {

/// Holds the values for the {names} in a path, in order.
using Names = std::vector<std::string>;

/// Returns the path of `endpoint`, in which each name stays one segment.
std::string PathOf(const endpoints::Operation& endpoint, const Names& names);

/// Reads the text of an answer. Returns kUnavailable if it is not what the endpoint declares.
template <class View>
Result<View> ParseAnswer(const std::string& text) {
  View view{};
  const auto done = codec::Read(nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false),
                                view, "answer", {}, codec::Source::kAnswer);
  if (done) return view;
  return Fail(Code::kUnavailable, "unexpected response from the node: {}", done.error().message);
}

/// Returns a request that only names a namespace.
template <class Request>
Request In(const std::string& name_space) {
  Request request;
  request.name_space = name_space;
  return request;
}

struct CallOptions {
  /// Tells of a "too early" whether the caller waits for that by itself.
  bool (*caller_waits)(const Error&) = nullptr;
  /// This gets the node's own answer, which may have fields that this release does not know.
  std::string* text = nullptr;
  /// A caller that repeats a call gives each attempt the same key. By default, a call has its own.
  std::string_view idempotency_key = {};
};

struct ClusterNews {
  std::vector<std::string> nodes;  ///< the URLs of those that are up
  std::string authorities;         ///< PEM; empty if they were not asked for
};

/// Connects a client to its user. Each function may be unset.
struct Listener {
  std::function<void(const std::string&)> warn = {};
  std::function<void(const std::string&)> hint = {};  ///< Set it only if a person reads it.
  std::function<void(const std::string&)> waits_for = {};
  std::function<Result<void>()> check = {};  ///< An error ends a wait.
  /// Gets the settings of each successful login, and what it has shown of the cluster.
  std::function<void(const Settings&, const ClusterNews&)> logged_in = {};
};

/// One user's calls to the API. The token is only kept in memory. If it is refused, it is replaced
/// once. Errors have the server's message, reason and field, and the code kNotFound, kUnauthorized,
/// kNotReady (406), kUnavailable (no answer, or 502 to 504) or, for all others, kConflict.
///
/// If a node does not answer, the next one is asked. A change that may have arrived is repeated
/// only with an Idempotency-Key. A node of an older release gets no changes, because it might
/// misread them: if there is no other, the error has Reason::kUpgradeNeeded.
///
/// Thread: any one (blocks).
class ApiClient {
 public:
  explicit ApiClient(Settings settings, Listener listener = {})
      : settings_(std::move(settings)), listener_(std::move(listener)), acting_(settings_.acting) {}

  /// Calls `endpoint`, and returns its typed answer, or a text for Bytes. It repeats the call while
  /// the node answers "too early" (406), at most for patience().
  template <class Request, class Answer>
  auto Call(const endpoints::Endpoint<Request, Answer>& endpoint, const Names& names = {},
            const std::type_identity_t<Request>& request = {}, const CallOptions& options = {}) {
    const nlohmann::json body = ToApi(request, Spelling::kShortest);
    return CallWithJson(endpoint, names, body.empty() ? nlohmann::json() : body, options);
  }

  /// Does the same for a request that a user has written, and that only the node can judge.
  template <class Request, class Answer>
  auto CallWithJson(const endpoints::Endpoint<Request, Answer>& endpoint, const Names& names,
                    const nlohmann::json& body, const CallOptions& options = {})
      -> Result<std::conditional_t<std::is_same_v<Answer, endpoints::Bytes>, std::string, Answer>> {
    Result<std::string> text = CallForText(endpoint, names, body, options);
    if (!text) return std::unexpected(std::move(text).error());
    if constexpr (std::is_void_v<Answer>) {
      return {};
    } else if constexpr (std::is_same_v<Answer, endpoints::Bytes>) {
      return text;
    } else {
      return ParseAnswer<Answer>(*text);
    }
  }

  /// Does the same, but returns the answer unread. A null `body` sends none.
  Result<std::string> CallForText(const endpoints::Operation& endpoint, Names names,
                                  nlohmann::json body, const CallOptions& options = {});

  /// Logs in, unless that is done. Each call does so by itself.
  Result<void> Connect();

  /// Appends `bytes` to an upload that has `offset` bytes.
  Result<void> Append(const std::string& upload, std::uint64_t offset, std::string bytes);

  /// Reads a blob in pieces. After a broken connection it asks for the rest.
  Result<void> Fetch(const std::string& blob, const HttpClient::Sink& sink);

  /// Opens the stream to which the `path` of a ticket leads.
  Result<std::unique_ptr<ByteStream>> Open(std::string_view path);

  /// Passes on a warning of the cluster, unless a dry run or another call has given it already.
  void WarnOnce(const std::string& text);

  /// From now on, these URLs are tried if the present node does not answer.
  void FailOverTo(std::vector<std::string> urls) { settings_.others = std::move(urls); }

  /// From now on, names are those of this namespace, and lists have only its objects.
  void ActIn(const std::string& name_space) { acting_ = name_space; }
  /// From now on, an administrator's bare name never finds the object of a tenant. A command that
  /// changes something or enters a guest needs this, because it may go on with the UUID.
  void UseOwnNames() { uses_own_names_ = true; }
  /// Returns the namespace that a request for `ref` must name, if any.
  std::optional<std::string> ScopeOf(const std::string& ref) const;
  /// The namespace in which it acts, or else its own.
  const std::string& name_space() const { return acting_.empty() ? settings_.name_space : acting_; }
  /// The URLs of all nodes that were up at the last login.
  const std::vector<std::string>& nodes() const { return nodes_; }
  /// Whether the last login was with a read-only key.
  bool is_read_only() const { return is_read_only_; }
  const Settings& settings() const { return settings_; }
  const Listener& listener() const { return listener_; }
  std::chrono::seconds patience() const { return settings_.patience; }
  /// From now on, all waits count from this moment, because their operations run side by side.
  void ShareWait() { shared_wait_ = std::chrono::steady_clock::now(); }
  /// Returns the moment from which a wait that begins now counts.
  std::chrono::steady_clock::time_point waiting_since() const {
    return shared_wait_.value_or(std::chrono::steady_clock::now());
  }

 private:
  /// How far a Fetch() has come.
  struct Fetched {
    std::uint64_t bytes = 0;
    std::string tag;  ///< the ETag of the body; empty: it cannot be resumed
  };
  Result<void> FetchRest(std::string_view path, const HttpClient::Sink& sink, Fetched& fetched);
  struct Outgoing {
    const endpoints::Operation* endpoint = nullptr;  ///< Without one, the client only logs in.
    std::string path = {};
    std::string body = {};
    std::string idempotency_key = {};
  };

  Result<HttpResponse> Send(const Outgoing& call);
  Result<std::string> CallOnce(const Outgoing& call);
  /// One attempt, at the present node. `arrived`: an earlier one may have had its effect.
  Result<std::string> CallHere(const Outgoing& call, bool& arrived);
  /// Whether the present node has answered the login, but must not get `call`.
  bool IsTooOldFor(const Outgoing& call) const;
  /// In a read, an administrator's bare name also finds the objects of others. A hint says so.
  void NameForeignOwner(const endpoints::Operation& endpoint, const Names& names);
  void PassOnWarnings(std::string_view header);
  Result<void> LogIn();
  std::string AskForAuthorities();
  void NextNode();

  Settings settings_;  ///< its `url` is that of the present node
  Listener listener_;
  std::string acting_;
  bool uses_own_names_ = false;
  std::optional<std::chrono::steady_clock::time_point> shared_wait_;
  HttpClient http_;
  std::set<std::string> warned_;
  std::set<std::string> looked_up_;  ///< by NameForeignOwner()
  std::string token_;
  std::vector<std::string> nodes_;
  bool is_read_only_ = false;
  std::string release_;             ///< of the present node
  bool hurried_ = false;            ///< other nodes have not been tried yet
  std::optional<Error> untrusted_;  ///< A node's certificate was rejected during this call.
};

}  // namespace sf::client

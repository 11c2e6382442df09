// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <string_view>

#include "node/base/json_text.h"
#include "node/client/settings.h"
#include "node/protocols/byte_stream.h"
#include "node/protocols/http_client.h"

namespace sf::cli {

/// One user's calls to the API. The token is only kept in memory. If it is refused, it is replaced
/// once. Errors have the server's message, reason and field, and the code kNotFound, kUnauthorized,
/// kNotReady (406), kUnavailable (no answer, or 502 to 504) or, for all others, kConflict.
///
/// If a node does not answer, the next one is asked. A change that may have arrived is repeated
/// only with an Idempotency-Key that both nodes obey.
///
/// Thread: any one (blocks).
class ApiClient {
 public:
  explicit ApiClient(Settings settings)
      : settings_(std::move(settings)), acting_(settings_.acting) {}

  /// The unchanged body of a 200. A null `body` sends none. Repeats the call while the server
  /// answers "too early" (406), at most for patience().
  Result<std::string> Call(std::string_view method, std::string_view path,
                           const nlohmann::json& body = nullptr);
  /// The same for answers in JSON.
  Result<nlohmann::json> Ask(std::string_view method, std::string_view path,
                             const nlohmann::json& body = nullptr);

  /// Says of a "too early" whether the caller waits for that by itself.
  using CallerWaits = bool (*)(const Error&);
  /// The same for a call that an older node would misread. It goes to the first node that is newer.
  Result<nlohmann::json> AskNewerNode(std::string_view method, std::string_view path,
                                      const nlohmann::json& body,
                                      CallerWaits caller_waits = nullptr);
  /// Whether the node is among those of older_nodes.h.
  Result<bool> NodeIsOlder();

  /// POSTs `bytes` as the body.
  Result<std::string> Give(std::string_view path, std::string bytes);
  /// GETs a body of any length, in pieces. After a broken connection it asks for the rest.
  Result<void> Fetch(std::string_view path, const HttpClient::Sink& sink);

  /// Opens the stream to which the `path` of a ticket leads.
  Result<std::unique_ptr<ByteStream>> Open(std::string_view path);

  /// Prints a warning of the cluster, unless a dry run or another call has given it already.
  void WarnOnce(const std::string& text);

  /// From now on, names are those of this namespace, and lists have only its objects.
  void ActIn(const std::string& name_space) { acting_ = name_space; }
  /// The namespace in which it acts, or else its own.
  const std::string& name_space() const { return acting_.empty() ? settings_.name_space : acting_; }
  /// The URLs of all nodes that were up at the last login.
  const std::vector<std::string>& nodes() const { return nodes_; }
  const Settings& settings() const { return settings_; }
  std::chrono::seconds patience() const { return settings_.patience; }

 private:
  /// How far a Fetch() has come.
  struct Fetched {
    std::uint64_t bytes = 0;
    std::string tag;  ///< the ETag of the body; empty: it cannot be resumed
  };
  Result<void> FetchRest(std::string_view path, const HttpClient::Sink& sink, Fetched& fetched);
  /// The body of a request. Without a type, none is sent.
  struct Content {
    std::string type;
    std::string bytes;
  };
  static Content ToContent(const nlohmann::json& body);

  Result<HttpResponse> Send(std::string_view method, std::string_view path, const Content& content,
                            const std::string& key = "");
  /// Without a method, it only logs in.
  Result<std::string> CallOnce(std::string_view method, std::string_view path,
                               const Content& content);
  /// One attempt, at the present node. `arrived`: an earlier one may have had its effect.
  Result<std::string> CallHere(std::string_view method, std::string_view path,
                               const Content& content, const std::string& key, bool& arrived);
  /// An administrator's bare name also finds the objects of others. On a terminal, this says so.
  void NameForeignOwner(std::string_view path);
  void PrintWarnings(std::string_view header);
  Result<void> LogIn();
  void NextNode();

  Settings settings_;  ///< its `url` is that of the present node
  std::string acting_;
  HttpClient http_;
  std::set<std::string> warned_;
  std::set<std::string> looked_up_;  ///< by NameForeignOwner()
  std::string token_;
  std::vector<std::string> nodes_;
  bool older_ = false;  ///< the present node has release 0.2.0 or before
  bool needs_newer_node_ = false;
  CallerWaits caller_waits_ = nullptr;
  bool idempotent_ = false;  ///< the present node obeys Idempotency-Key
  bool hurried_ = false;     ///< other nodes have not been tried yet
};

/// JSON for the API. Invalid UTF-8 is replaced.
std::string ToText(const nlohmann::json& value);

}  // namespace sf::cli

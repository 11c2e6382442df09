// SPDX-License-Identifier: Apache-2.0
#include "node/api/router.h"

#include <fmt/chrono.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ctime>
#include <optional>
#include <set>
#include <utility>

#include "node/api/auth/local_root.h"
#include "node/api/body.h"
#include "node/api/contents.h"
#include "node/api/openapi/unknown_fields.h"
#include "node/api/query_options.h"
#include "node/api/rows.h"
#include "node/api/units.h"
#include "node/base/log.h"
#include "node/base/request_scope.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/http/message.h"
#include "node/http/status.h"
#include "node/types/error.h"

namespace sf::api {
namespace {

using nlohmann::json;

Result<std::string> Decode(std::string_view segment) {
  auto text = PercentDecoded(segment);
  if (!text) return Fail(Code::kInvalid, "the path contains an invalid %-escape");
  const bool clean = std::none_of(text->begin(), text->end(), [](char c) {
    return static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
  });
  if (!clean) return Fail(Code::kInvalid, "the path contains a control character");
  return *std::move(text);
}

bool IsCapture(const std::string& segment) { return segment.starts_with('{'); }

/// The {names} of `pattern` in `path`; nothing if they do not match. For a `folder`, the last one
/// has all remaining segments.
std::optional<std::vector<std::string>> Match(const std::vector<std::string>& pattern,
                                              const std::vector<std::string>& path,
                                              bool folder = false) {
  if (folder ? path.size() < pattern.size() : path.size() != pattern.size()) return std::nullopt;
  std::vector<std::string> names;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    if (IsCapture(pattern[i])) {
      names.push_back(path[i]);
    } else if (pattern[i] != path[i]) {
      return std::nullopt;
    }
  }
  for (std::size_t i = pattern.size(); i < path.size(); ++i) names.back() += "/" + path[i];
  return names;
}

bool HasLostKey(const Caller& caller, const store::Picture& rows) {
  return !caller.key_nonce.empty() &&
         !Auth::IsValid(rows, caller.name_space, caller.key_name, caller.key_nonce);
}

/// Returns the caller as the events of this call record it.
Actor ActorOf(const Caller& caller, const http::Request& request) {
  if (IsRoot(caller)) return {.part = caller.key_name};
  const std::string_view address = caller.via.empty() ? std::string_view(request.remote_address)
                                                      : request.Header("X-Forwarded-For");
  return {"", caller.name_space.value, caller.key_name, std::string(address.substr(0, 64))};
}

}  // namespace

Result<std::vector<std::string>> SplitPath(std::string_view path) {
  std::vector<std::string> segments;
  for (const std::string& part : SplitWords(path, "/")) segments.push_back(TRY(Decode(part)));
  return segments;
}

Router::Router(Auth& auth, NodeTokens& node_tokens, store::CurrentPicture& rows, Metrics& metrics)
    : auth_(auth), node_tokens_(node_tokens), rows_(rows) {
  metrics.Counter("shakenfist_api_requests_total",
                  "Requests by route; a forwarded request counts on both nodes.", answers_);
  metrics.Histogram("shakenfist_api_request_seconds",
                    "Request duration, up to the start of the response.", took_);
}

void Router::Add(const Route& route, Handler handler) {
  entries_.push_back({route, *SplitPath(route.endpoint.path), std::move(handler)});
}

http::Response Router::Handle(const http::Request& request) const {
  Routing routing;
  return HandleAndReport(request, routing);
}

http::Response Router::HandleAs(const Caller& caller, const http::Request& request) const {
  Routing routing{.caller = caller};
  Result<http::Response> result = Dispatch(request, routing);
  return result ? *std::move(result) : Refuse(request, result.error());
}

http::Response Router::HandleAndReport(const http::Request& request, Routing& routing) const {
  const auto begun = std::chrono::steady_clock::now();
  Result<http::Response> result = Dispatch(request, routing);
  http::Response response = result ? *std::move(result)  // Some are megabytes.
                                   : Refuse(request, result.error());
  NoteAnswer(routing.route, request, response.status, std::chrono::steady_clock::now() - begun);
  return response;
}

// Labels only have values from the route table. With values from requests, clients could create any
// number of time series.
void Router::NoteAnswer(const Route* matched, const http::Request& request, int status,
                        std::chrono::nanoseconds took) const {
  const std::string route(matched == nullptr ? "unknown" : matched->endpoint.path);
  const bool fits = matched != nullptr && matched->endpoint.method == request.method;
  const std::string method = fits ? request.method : "other";
  ++answers_[{{"method", method}, {"route", route}, {"status", std::to_string(status)}}];
  took_[{{"method", method}, {"route", route}}].Observe(took);
  const std::lock_guard lock(totals_mutex_);
  totals_.Add(fits ? matched->endpoint.latency : endpoints::Latency::kQuick, status, took);
}

health::CallTotals Router::totals() const {
  const std::lock_guard lock(totals_mutex_);
  return totals_;
}

http::Response Router::Refuse(const http::Request& request, const Error& error) {
  const int status = error.reason == Reason::kTooManyRequests ? 429 : http::ToStatus(error.code);
  if (status == 500) {
    log::Error("request failed method={} path={} error={}", request.method, request.path,
               error.message);
  }
  http::Response failure = http::ErrorResponse(status, error);
  if (error.code == Code::kUnavailable && !error.outcome_unknown)
    failure.headers.emplace_back("Retry-After", "5");
  const bool is_early = error.reason == Reason::kAgentNotReady ||
                        (error.code == Code::kNotReady && error.reason != Reason::kInError);
  if (is_early) failure.headers.emplace_back("Retry-After", "1");
  if (error.code == Code::kUnauthorized) failure.headers.emplace_back("WWW-Authenticate", "Bearer");
  return failure;
}

bool Router::StreamsBody(const http::Request& request) const {
  const auto path = SplitPath(request.path);
  // A forwarded call is signed with its body, so the body must be read completely.
  return path && !NodeTokens::IsIn(request) &&
         std::any_of(entries_.begin(), entries_.end(), [&](const Entry& entry) {
           return entry.route.endpoint.form == Form::kBytes &&
                  entry.route.endpoint.method == request.method && Match(entry.segments, *path);
         });
}

Result<http::Response> Router::Dispatch(const http::Request& request, Routing& routing) const {
  const std::vector<std::string> path = TRY(SplitPath(request.path));
  std::set<std::string_view> allowed;
  for (const auto& [route, segments, handler] : entries_) {
    const bool raw = route.endpoint.form == Form::kBytes;
    auto names = Match(segments, path, route.endpoint.form == Form::kFolder);
    if (!names) continue;
    routing.route = &route;
    if (route.endpoint.method != request.method) {
      allowed.insert(route.endpoint.method);
      continue;
    }
    // The caller is checked before the body is parsed.
    if (!routing.caller) routing.caller = TRY(Identify(route.endpoint.access, request));
    Caller caller = *routing.caller;
    const QueryOptions options = TRY(ReadQueryOptions(route, request));
    if (route.is_delegable && delegate_ && caller.via.empty() && !caller.read_only) {
      auto delegated = delegate_(route, request, caller);
      if (!delegated) rows_.Invalidate();
      if (auto response = TRY(std::move(delegated))) {
        NoteOutcome(*response);
        return *std::move(response);
      }
    }
    caller = TRY(Admit(route, request, std::move(caller)));
    const ActorScope acting(ActorOf(caller, request));
    json body = TRY(ParseBody(raw ? std::string_view() : request.body));
    if (raw || route.endpoint.method == "GET") body = WithQuery(request.query, body);
    ResolveUnits(body);
    Call call{request, std::move(caller), *std::move(names), std::move(body), {}};
    call.only_looks = route.endpoint.OnlyLooks();
    TRY(CheckFieldNames(route, call));
    const bool uses_rows = route.endpoint.access != Access::kPublic && !raw;
    const bool reads = route.endpoint.method == "GET" || route.endpoint.form == Form::kRead;
    if (uses_rows && reads) call.rows = rows_.Read();
    auto answer = handler(call);
    if (answer && !options.shows_deleted) answer = WithoutDeleted(call, *std::move(answer));
    http::Response response = answer ? *std::move(answer) : Refuse(request, answer.error());
    if (call.caller.read_only && response.status == 200 && route.endpoint.media_type.empty())
      HideContents(*route.answer, response);
    const bool dry_run =
        route.request->Find("dry_run") != nullptr && ReadField<bool>(call.body, "dry_run") == true;
    if (uses_rows && !reads && !dry_run) NoteOutcome(response);
    // The answer of another node has its warnings already.
    const bool warned = std::ranges::any_of(response.headers, [](const auto& header) {
      return http::EqualIgnoringCase(header.first, "Warning") && header.second.starts_with("299");
    });
    if (!call.warnings.empty() && !warned)
      response.headers.emplace_back("Warning", ToWarningHeader(call.warnings));
    return response;
  }
  if (routing.route != nullptr) {
    if (allowed.contains("GET")) allowed.insert("HEAD");
    auto refusal = http::ErrorResponse(
        405, fmt::format("method {} is not allowed for this path", request.method));
    refusal.headers.emplace_back("Allow", fmt::format("{}", fmt::join(allowed, ", ")));
    return refusal;
  }
  return Because(Reason::kUnknownPath, Fail(Code::kNotFound, "path not found"));
}

// A refusal counts too, because its cause may be a change that another node has just made.
void Router::NoteOutcome(const http::Response& response) const {
  if (response.status == 503) {
    rows_.Invalidate();  // The database may be down, and reads must not wait for it.
  } else {
    rows_.NoteChange();
  }
}

Result<Caller> Router::Identify(Access access, const http::Request& request) const {
  if (access == Access::kPublic) return Caller::Anonymous();
  if (request.from_root) return RootOn(node_tokens_.self());
  if (NodeTokens::IsIn(request))
    return node_tokens_.Verify(request, std::chrono::system_clock::now());
  return auth_.Authenticate(request.Header("Authorization"), request.remote_address);
}

Result<store::CurrentPicture::Rows> Router::RowsToAdmit(const Route& route,
                                                        const Caller& caller) const {
  if (!route.is_delegable || caller.via.empty()) {
    // A change is judged by the keys and the trust of this moment, whichever node has changed them.
    if (route.endpoint.method != "GET") rows_.Invalidate();
    return rows_.Read().picture;
  }
  // The sender has not waited for its rows. After a 401, it answers the call itself.
  const auto rows = rows_.Fresh();
  if (!rows) return Fail(Code::kUnauthorized, "{}", rows.error().message);
  if (HasLostKey(caller, **rows))
    return Fail(Code::kUnauthorized, "the key was deleted or replaced, or has expired");
  return rows->picture();
}

Result<Caller> Router::Admit(const Route& route, const http::Request& request,
                             Caller caller) const {
  const Access access = route.endpoint.access;
  if (access == Access::kPublic || request.from_root) return caller;
  const auto picture = TRY(RowsToAdmit(route, caller));
  if (caller.via.empty() && HasLostKey(caller, *picture)) caller = TRY(Identify(access, request));
  // The token of another node names the key, but not its rights.
  if (const NamespaceKey* const key = picture->FindKey(caller.name_space, caller.key_name);
      key != nullptr && key->nonce == caller.key_nonce) {
    caller.UseKey(*key);
  }
  caller = picture->WithRelations(std::move(caller));
  if (caller.read_only && NeedsFullKey(route.endpoint)) {
    return Fail(Code::kForbidden, "key {} is read-only", caller.key_name);
  }
  // 401 and not 403, because clients expect that here.
  if ((access == Access::kAdmin && !caller.IsAdmin()) ||
      (access == Access::kParent && !caller.MayCreateNamespaces())) {
    return Fail(Code::kUnauthorized, "only the system namespace may do this");
  }
  return caller;
}

http::Response FromRows(const Call& call, const json& body) {
  return FromRows(call, JsonText(body));
}

http::Response FromRows(const Call& call, std::string body) {
  http::Response response{.body = std::move(body)};
  if (call.rows.stale) {
    const auto as_of = fmt::gmtime(static_cast<std::time_t>(call.rows.picture->as_of));
    response.headers.emplace_back("Warning",
                                  fmt::format("110 shakenfist \"Response is Stale: the database is "
                                              "unavailable; as of {:%Y-%m-%dT%H:%M:%SZ}\"",
                                              as_of));
  }
  return response;
}

// Fresh memory for a long list would cost more than all else.
http::Response FromTexts(const Call& call, std::vector<const std::string*> texts,
                         std::shared_ptr<const std::deque<std::string>> others) {
  constexpr std::size_t kShort = 64 << 10;
  http::BodyParts list;
  list.bytes = texts.empty() ? 2 : texts.size() + 1;
  for (const std::string* text : texts) list.bytes += text->size();
  list.append = [picture = call.rows.picture, texts = std::move(texts), others = std::move(others),
                 next = std::size_t{0}](std::string& body) mutable {
    body += next == 0 ? '[' : ',';
    if (next < texts.size()) body += *texts[next++];
    if (next == texts.size()) body += ']';
  };
  http::Response response = FromRows(call, std::string());
  if (list.bytes > kShort) {
    response.parts = std::move(list);
    return response;
  }
  response.body.reserve(list.bytes);
  while (response.body.size() < list.bytes) list.append(response.body);
  return response;
}

std::string TagOf(const Call& call) {
  if (call.rows.stale) return "";
  constexpr std::size_t kBytes = 16;
  static const std::string process = RandomHex(8);  // Each one counts its own changes.
  return fmt::format("\"{}\"",
                     HexDigest(fmt::format("{} {} {} {} {} {}", process, call.rows.picture->changes,
                                           call.caller.name_space, call.caller.read_only,
                                           call.request.path, call.body.dump()),
                               kBytes));
}

http::Response NotModified(const std::string& tag) {
  constexpr int kNotModified = 304;
  return {.status = kNotModified, .headers = {{"ETag", tag}}};
}

}  // namespace sf::api

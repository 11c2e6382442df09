// SPDX-License-Identifier: Apache-2.0
#include "node/client/api_client.h"

#include <algorithm>
#include <limits>
#include <thread>
#include <utility>

#include "node/base/check.h"
#include "node/base/host_name.h"
#include "node/base/release.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/client/local.h"
#include "node/protocols/http_tunnel.h"
#include "node/protocols/local_api.h"
#include "node/protocols/web_socket.h"
#include "node/types/endpoints/groups.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/namespaces.h"
#include "node/types/endpoints/networks.h"
#include "node/types/endpoints/service.h"
#include "node/types/error.h"

namespace sf::client {
namespace {

using nlohmann::json;
using namespace std::chrono_literals;

/// A verification ends by itself, but a large snapshot takes long.
constexpr std::chrono::seconds kVerificationPatience = 6h;
constexpr std::size_t kMaxAnswer = std::size_t{256} << 20;
constexpr std::size_t kMaxRefusal = 64 * 1024;
constexpr std::size_t kMaxQuoted = 200;  // of an answer that is not from the API
constexpr auto kTooEarlyInterval = 1s;
constexpr auto kStreamTimeout = 45s;  // longer than that of a node that asks another one

Code ToCode(int status) {
  switch (status) {
    case 401: return Code::kUnauthorized;
    case 404: return Code::kNotFound;
    case 406: return Code::kNotReady;
    case 502:
    case 503:
    case 504: return Code::kUnavailable;
    default: return Code::kConflict;
  }
}

/// Without TLS, a proxy would see the key.
bool MayUseProxy(const std::string& url) {
  return url.starts_with("https://") && !url.starts_with("https://127.") &&
         !url.starts_with("https://localhost:");
}

/// A job must be able to renew its lease on any node, also in the middle of an upgrade.
bool IsChange(const endpoints::Operation& endpoint) {
  return endpoint.method != endpoints::kGet && endpoint.form != endpoints::Form::kRead &&
         endpoint.id != endpoints::kLogIn.id && endpoint.id != endpoints::kRenewLease.id;
}

std::unexpected<Error> TooOld(const std::string& url) {
  return Because(Reason::kUpgradeNeeded,
                 Fail(Code::kConflict,
                      "{0} runs an older release than this sf ({1}), which therefore makes no "
                      "changes there; get the cluster's own sf from \"Get sf\" at {0}{2}",
                      url, ThisVersion(), endpoints::kGetWebPage.path));
}

/// The server's error message. An answer in another format is quoted, with its status.
std::unexpected<Error> Refusal(const std::string& url, const HttpResponse& response) {
  const int status = response.head.status;
  if (const auto body = ParseAnswer<ErrorView>(response.body); body && !body->error.is_null()) {
    const std::string message =
        body->error.is_string() ? body->error.get<std::string>() : JsonText(body->error);
    const Reason reason = body->reason == Reason::kUnset ? ReasonOfStatus(status) : body->reason;
    // The API answers this one with 400, which the original's clients expect.
    const Code code = reason == Reason::kAgentNotReady ? Code::kNotReady : ToCode(status);
    return std::unexpected(Error{code, message, reason, body->field, body->shortage,
                                 /*outcome_unknown=*/false, body->field_missing, body->other_field,
                                 body->unknown_image});
  }
  if (const std::string target = response.head.Header("location"); !target.empty()) {
    return Fail(Code::kUnavailable, "{} redirects (HTTP {}) to {}; use that as the API URL", url,
                status, target);
  }
  return Because(ReasonOfStatus(status), Fail(ToCode(status), "{} returned HTTP {}: {}", url,
                                              status, response.body.substr(0, kMaxQuoted)));
}

/// Escapes everything that is special in a path, also slashes (RFC 3986, section 2.3).
std::string AsSegment(const std::string& text) {
  // These would be resolved as folders on the way.
  if (text == ".") return "%2E";
  if (text == "..") return "%2E%2E";
  return PercentEncoded(text);
}

bool IsBareName(const std::string& ref) {
  return !ref.empty() && !IsUuid(ref) && !ref.contains('/');
}

Result<void> CheckGuestRuns(ApiClient& client, const std::string& ref) {
  const auto instance = client.Call(endpoints::kGetInstance, {ref});
  if (!instance) return {};
  const bool is_off = instance->status == InstanceStatus::kOff;
  if (!is_off && instance->status != InstanceStatus::kPaused) return {};
  return Because(
      Reason::kAgentNotReady,
      Fail(Code::kNotReady, "{} is {}, so its agent cannot respond; first run sf instance {} {}",
           instance->name, ToString(instance->status), is_off ? "start" : "unpause", ref));
}

}  // namespace

std::string PathOf(const endpoints::Operation& endpoint, const Names& names) {
  std::string path;
  std::string_view rest = endpoint.path;
  for (const std::string& name : names) {
    const std::size_t open = rest.find('{');
    SF_CHECK(open != std::string_view::npos);
    path.append(rest.substr(0, open)).append(AsSegment(name));
    rest.remove_prefix(rest.find('}') + 1);
  }
  SF_CHECK(!rest.contains('{'));
  return path.append(rest);
}

Result<std::string> ApiClient::CallForText(const endpoints::Operation& endpoint, Names names,
                                           json body, const CallOptions& options) {
  // The path would be that of another endpoint, or of none.
  if (std::ranges::contains(names, "")) return Fail(Code::kInvalid, "a name must not be empty");
  const char* const scope = KeyOf(&Scope::name_space);
  if (!acting_.empty() && endpoint.path == endpoints::kGetLabel.path && !names.at(0).contains('/'))
    names[0].insert(0, acting_ + "/");
  if (const auto meant = ScopeOf(names.empty() ? "" : names.front());
      meant && endpoint.TakesNamespace() && !body.contains(scope))
    body[scope] = *meant;
  if (!body.contains(scope)) NameForeignOwner(endpoint, names);

  Outgoing call{&endpoint, PathOf(endpoint, names), body.is_null() ? "" : JsonText(body)};
  if (endpoint.repeat == endpoints::Repeat::kWithKey)
    call.idempotency_key =
        options.idempotency_key.empty() ? MakeUuid() : std::string(options.idempotency_key);
  const auto begun = std::chrono::steady_clock::now();
  for (int attempt = 1;; ++attempt) {
    Result<std::string> answer = CallOnce(call);

    if (answer && options.text != nullptr) *options.text = *answer;
    if (answer || answer.error().code != Code::kNotReady) return answer;
    const bool is_verifying = answer.error().reason == Reason::kVerifying;
    const auto patience = is_verifying ? kVerificationPatience : settings_.patience;
    if (std::chrono::steady_clock::now() - begun >= patience) return answer;
    // The API also answers "not yet" for an object in error, where waiting does not help.
    if (answer.error().reason == Reason::kInError) return answer;
    if (options.caller_waits != nullptr && options.caller_waits(answer.error())) return answer;
    // At the first attempt, the node may not know yet that the instance was just started.
    if (attempt > 1 && answer.error().reason == Reason::kAgentNotReady && !names.empty())
      TRY(CheckGuestRuns(*this, names.front()));
    if (attempt == (is_verifying ? 1 : 3) && listener_.waits_for)
      listener_.waits_for(answer.error().message);
    std::this_thread::sleep_for(kTooEarlyInterval);
    if (listener_.check) TRY(listener_.check());
  }
}

std::optional<std::string> ApiClient::ScopeOf(const std::string& ref) const {
  if (!acting_.empty()) return acting_;
  if (uses_own_names_ && name_space() == "system" && IsBareName(ref)) return name_space();
  return std::nullopt;
}

Result<void> ApiClient::Connect() {
  TRY(CallOnce({}));
  return {};
}

Result<void> ApiClient::Append(const std::string& upload, std::uint64_t offset, std::string bytes) {
  const std::string path = fmt::format("{}?{}={}", PathOf(endpoints::kAppendToUpload, {upload}),
                                       KeyOf(&AppendQuery::offset), offset);
  TRY(CallOnce({&endpoints::kAppendToUpload, path, std::move(bytes)}));
  return {};
}

Result<void> ApiClient::Fetch(const std::string& blob, const HttpClient::Sink& sink) {
  const std::string path = PathOf(endpoints::kDownloadBlob, {blob});
  constexpr int kAttempts = 30;  // without progress
  Fetched fetched;
  for (int attempt = 1;; ++attempt) {
    const std::uint64_t before = fetched.bytes;
    auto done = FetchRest(path, sink, fetched);
    if (fetched.bytes > before) attempt = 0;
    if (done || fetched.tag.empty() || attempt == kAttempts) return done;
    token_.clear();  // It may have expired meanwhile.
    std::this_thread::sleep_for(kTooEarlyInterval);
    TRY(sink({}));  // The user may have interrupted.
  }
}

Result<void> ApiClient::FetchRest(std::string_view path, const HttpClient::Sink& sink,
                                  Fetched& fetched) {
  TRY(Connect());
  HttpDownload download;
  download.url = settings_.url + std::string(path);
  download.headers = {{"Authorization", "Bearer " + token_}};
  if (!settings_.local.empty()) download.unix_socket = LocalSocketPath(settings_.local).string();
  download.redirects = 0;
  download.max_bytes = std::numeric_limits<std::uint64_t>::max();
  download.through_proxy = MayUseProxy(settings_.url);
  download.trust = {.authorities = settings_.authorities, .also_system = true};
  const int expected = fetched.bytes == 0 ? 200 : 206;
  if (fetched.bytes > 0) {
    download.headers.insert(
        {{"Range", fmt::format("bytes={}-", fetched.bytes)}, {"If-Range", fetched.tag}});
  }
  HttpResponse refused;
  const auto read = [&](std::string_view bytes) -> Result<void> {
    if (refused.head.status == expected) {
      auto taken = sink(bytes);
      fetched = {fetched.bytes + bytes.size(), taken ? refused.head.Header("etag") : ""};
      return taken;
    }
    if (refused.head.status < 500) fetched.tag.clear();
    if (refused.head.status == 200)
      return Fail(Code::kConflict, "the file changed during the download; try again");
    if (refused.body.size() < kMaxRefusal) refused.body += bytes;
    return {};
  };
  auto done = http_.Download(
      download,
      [&refused](const HttpHead& head) {
        refused.head = head;
        return true;
      },
      read);
  if (refused.head.status >= 300) {
    return Refusal(settings_.url, refused);
  }
  if (!done) return std::unexpected(std::move(done).error());
  return {};
}

Result<std::unique_ptr<ByteStream>> ApiClient::Open(std::string_view path) {
  const std::string key = WebSocket::MakeKey();
  HttpRequest request;
  request.url = settings_.url + std::string(path);
  request.headers = {
      {"Upgrade", "websocket"}, {"Sec-WebSocket-Version", "13"}, {"Sec-WebSocket-Key", key}};
  request.trust = {.authorities = settings_.authorities, .also_system = true};
  request.timeout = kStreamTimeout;
  request.through_proxy = MayUseProxy(settings_.url);
  if (!settings_.local.empty()) TRY(AimAtPublicPort(request, path, settings_.local));
  Result<HttpSwitch> answer = SwitchProtocol(request);
  if (!answer) return Fail(Code::kUnavailable, "{}", answer.error().message);
  if (!answer->stream) return Refusal(settings_.url, answer->response);
  if (answer->response.head.Header("sec-websocket-accept") != WebSocket::AcceptKey(key)) {
    return Fail(Code::kUnavailable, "{} does not support WebSocket; is there a proxy in between?",
                settings_.url);
  }
  return std::make_unique<WebSocket>(std::move(answer->stream), WebSocket::Side::kClient);
}

void ApiClient::NameForeignOwner(const endpoints::Operation& endpoint, const Names& names) {
  if (name_space() != "system" || !listener_.hint || names.empty()) return;
  const std::string& ref = names.front();
  if (!IsBareName(ref)) return;
  const std::pair<const char*, const endpoints::Operation*> kinds[] = {
      {"instance", &endpoints::kGetInstance},
      {"group", &endpoints::kGetGroup},
      {"network", &endpoints::kGetNetwork}};
  for (const auto& [kind, get] : kinds) {
    const std::string path = PathOf(*get, {ref});
    if (!endpoint.path.starts_with(get->path) || !looked_up_.insert(path).second) continue;
    const auto owner =
        ParseAnswer<Scope>(CallOnce({get, path}).value_or("")).value_or(Scope()).name_space;
    if (owner && *owner != name_space())
      listener_.hint(fmt::format("{} {} belongs to the namespace {}", kind, ref, *owner));
  }
}

void ApiClient::WarnOnce(const std::string& text) {
  if (warned_.insert(text).second && listener_.warn) listener_.warn(text);
}

void ApiClient::PassOnWarnings(std::string_view header) {
  constexpr std::string_view kBegin = "299 shakenfist \"";
  for (std::size_t at = 0; (at = header.find(kBegin)) != std::string_view::npos;) {
    header.remove_prefix(at + kBegin.size());
    WarnOnce(std::string(header.substr(0, header.find('"'))));
  }
}

void ApiClient::NextNode() {
  settings_.others.push_back(settings_.url);
  settings_.url = settings_.others.front();
  settings_.others.erase(settings_.others.begin());
  token_.clear();
}

// Each node gets a second at first. If none has answered, the line may be slow, so some get more.
Result<std::string> ApiClient::CallOnce(const Outgoing& call) {
  constexpr std::size_t kPatientAttempts = 3;
  const std::size_t nodes = settings_.others.size() + 1;
  const bool is_repeatable = call.endpoint == nullptr || call.endpoint->method == endpoints::kGet ||
                             call.endpoint->repeat != endpoints::Repeat::kNever;
  bool arrived = false;
  std::size_t refusals = 0;
  std::optional<Error> outage;
  untrusted_.reset();
  for (std::size_t attempt = 1;; ++attempt) {
    hurried_ = nodes > 1 && attempt <= nodes;
    auto answer = CallHere(call, arrived);
    const bool is_last = attempt == nodes + std::min(nodes, kPatientAttempts);
    if (!answer && IsTooOldFor(call)) {
      if (!outage && attempt == nodes) return answer;
      // The node that is down may be the upgraded one, so the caller may try again.
      if (outage && is_last) {
        outage->message += "; " + answer.error().message;
        return std::unexpected(*outage);
      }
    } else {
      if (answer || answer.error().code != Code::kUnavailable || nodes == 1) return answer;
      if (!token_.empty() && ++refusals == kPatientAttempts) return answer;
      // A node that is off must not hide why the others were of no use.
      if (is_last && !arrived && untrusted_) return std::unexpected(*untrusted_);
      if (is_last || (arrived && !is_repeatable)) return answer;
      outage = answer.error();
    }
    NextNode();
  }
}

bool ApiClient::IsTooOldFor(const Outgoing& call) const {
  return !token_.empty() && call.endpoint != nullptr && IsChange(*call.endpoint) &&
         IsOlderRelease(release_, ThisRelease());
}

Result<std::string> ApiClient::CallHere(const Outgoing& call, bool& arrived) {
  const bool fresh = token_.empty();
  // Without a key, only public endpoints answer.
  if (fresh && !(settings_.key.empty() && settings_.local.empty())) TRY(LogIn());
  if (call.endpoint == nullptr) return "";
  if (IsTooOldFor(call)) return TooOld(settings_.url);
  auto response = Send(call);
  // A token expires after 15 minutes, and waiting may take longer. But the API also answers 401 for
  // other reasons, so a call is only repeated if its token was not new.
  if (response && response->head.status == 401 && !fresh) {
    TRY(LogIn());
    if (IsTooOldFor(call)) return TooOld(settings_.url);
    response = Send(call);
  }
  arrived = arrived || http_.WasSent();
  if (!response) return std::unexpected(response.error());
  if (response->head.status != 200) return Refusal(settings_.url, *response);
  // A verb sends one body with all of its calls, so those that read or delete get unknown fields.
  // Of these, only a list of events has a warning of its own.
  const std::string_view method = call.endpoint->method;
  if (method == endpoints::kPost || method == endpoints::kPut ||
      call.endpoint->path.ends_with("/events"))
    PassOnWarnings(response->head.Header("warning"));
  return std::move(response->body);
}

Result<void> ApiClient::LogIn() {
  token_.clear();
  const json login = ToApi(LoginRequest{settings_.name_space, settings_.key}, Spelling::kShortest);
  const HttpResponse response =
      TRY(Send({&endpoints::kLogIn, PathOf(endpoints::kLogIn, {}), JsonText(login)}));
  const SessionView session = ParseAnswer<SessionView>(response.body).value_or(SessionView());
  const bool cannot_act =
      response.head.status == 401 ||
      (response.head.status == 200 && settings_.name_space != "system" && !session.has_budget);
  if (cannot_act && !settings_.acting.empty()) {  // The key may be that of this one.
    settings_.name_space = std::exchange(settings_.acting, "");
    return LogIn();
  }
  if (response.head.status != 200) {
    auto refusal = Refusal(settings_.url, response);
    if (response.head.status == 405 || refusal.error().reason == Reason::kUnknownPath)
      refusal.error().message =
          fmt::format("{} is not the URL of the API: path not found", settings_.url);
    // For a login, an unknown namespace is the same as a wrong key.
    if (response.head.status == 404 || response.head.status == 400) {
      refusal.error().code = Code::kUnauthorized;
    }
    return refusal;
  }
  // A deleted or cut-off machine still answers from its old rows, so the other nodes come first.
  if (hurried_ && session.nodes.size() == 1) {
    const auto ready = Send({&endpoints::kCheckReadiness, PathOf(endpoints::kCheckReadiness, {})});
    if (ready && ready->head.status == 503) return Refusal(settings_.url, *ready);
  }
  token_ = session.access_token;
  if (token_.empty()) {
    return Fail(Code::kUnavailable, "{} is not a Shaken Fist API: /auth returned no token",
                settings_.url);
  }
  release_ = session.release;
  nodes_ = session.nodes;
  is_read_only_ = session.read_only;
  if (listener_.logged_in) listener_.logged_in(settings_, {nodes_, AskForAuthorities()});
  return {};
}

// A public name still answers when the authority has changed. At an address, no login would.
std::string ApiClient::AskForAuthorities() {
  constexpr std::string_view kHttps = "https://";
  if (!settings_.url.starts_with(kHttps) || settings_.authorities.empty()) return {};
  const std::string host = settings_.url.substr(kHttps.size());
  if (!IsHostName(host.substr(0, host.find_first_of(":/")))) return {};
  const auto answer = Send({&endpoints::kGetAuthority, PathOf(endpoints::kGetAuthority, {})});
  return answer && answer->head.status == 200 ? answer->body : "";
}

Result<HttpResponse> ApiClient::Send(const Outgoing& call) {
  HttpRequest request{.method = std::string(call.endpoint->method),
                      .url = settings_.url + call.path,
                      .headers = {{"Accept", "application/json"}},
                      .trust = {.authorities = settings_.authorities, .also_system = true},
                      .connect_timeout = 20s,  // with the TLS handshake of a busy node
                      .timeout = settings_.timeout,
                      .max_body = kMaxAnswer,
                      .through_proxy = MayUseProxy(settings_.url)};
  if (hurried_) {
    request.connect_timeout = 800ms;
    request.dead_after = 3s;
    if (call.endpoint == &endpoints::kLogIn)
      request.timeout = 3s;  // The kernel accepts connections for a frozen daemon.
  }
  if (!call.idempotency_key.empty()) request.headers["Idempotency-Key"] = call.idempotency_key;
  if (!token_.empty()) request.headers["Authorization"] = "Bearer " + token_;
  if (!call.body.empty()) {
    request.headers["Content-Type"] = call.endpoint->form == endpoints::Form::kBytes
                                          ? "application/octet-stream"
                                          : "application/json";
    request.body = call.body;
  }
  if (!settings_.local.empty()) return SendLocally(http_, std::move(request), settings_.local);
  Result<HttpResponse> response = http_.Request(request);
  if (response) return response;
  Error& error = response.error();
  // kInvalid means that the login's settings do not fit, usually because of the certificate.
  if (error.code == Code::kInvalid && !settings_.authorities.empty())
    error.message += "; if the cluster has a new CA, get its fingerprint and log in again";
  if (std::exchange(error.code, Code::kUnavailable) == Code::kInvalid) untrusted_ = error;
  return response;
}

}  // namespace sf::client

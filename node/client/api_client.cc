// SPDX-License-Identifier: Apache-2.0
#include "node/client/api_client.h"

#include <unistd.h>

#include <limits>
#include <thread>
#include <utility>

#include "node/base/uuid.h"
#include "node/client/local.h"
#include "node/client/older_nodes.h"
#include "node/cli/output/terminal.h"
#include "node/protocols/http_tunnel.h"
#include "node/protocols/local_api.h"
#include "node/protocols/web_socket.h"
#include "node/types/error.h"

namespace sf::cli {
namespace {

using nlohmann::json;
using namespace std::chrono_literals;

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

/// The server's error message. An answer in another format is quoted, with its status.
tl::unexpected<Error> Refusal(const std::string& url, const HttpResponse& response) {
  const int status = response.head.status;
  const json body = json::parse(response.body, nullptr, false);
  if (body.is_object() && body.contains("error")) {
    const json& error = body["error"];
    const std::string message = error.is_string() ? error.get<std::string>() : ToText(error);
    const Reason reason =
        body.contains("reason")
            ? FromName<Reason>(TextAt(body, "reason")).value_or(ReasonOfStatus(status))
            : ReasonOfOlderNode(status, message);
    // The API answers this one with 400, which older clients expect.
    const Code code = reason == Reason::kAgentNotReady ? Code::kNotReady : ToCode(status);
    return tl::unexpected(Error{code, message, reason, TextAt(body, "field")});
  }
  if (const std::string target = response.head.Header("location"); !target.empty()) {
    return Fail(Code::kUnavailable, "{} answers {}, see {}: give that as the API URL", url, status,
                target);
  }
  return Because(ReasonOfStatus(status), Fail(ToCode(status), "{} answers {}: {}", url, status,
                                              response.body.substr(0, kMaxQuoted)));
}

}  // namespace

std::string ToText(const json& value) {
  return value.dump(-1, ' ', false, json::error_handler_t::replace);
}

Result<std::string> ApiClient::Call(std::string_view method, std::string_view path,
                                    const json& given) {
  json body = given;
  std::string in_namespace;
  if (!acting_.empty() && path.starts_with("/label/") && path.find("%2F") == std::string::npos)
    path = in_namespace = fmt::format("/label/{}%2F{}", acting_, path.substr(path.rfind('/') + 1));
  for (const char* const kind : {"/instances", "/networks", "/groups", "/artifacts", "/images",
                                 "/events", "/status", "/usage"}) {
    if (!acting_.empty() && path.starts_with(kind) && !body.contains("namespace"))
      body["namespace"] = acting_;
  }
  if (!body.contains("namespace")) NameForeignOwner(path);
  const auto deadline = std::chrono::steady_clock::now() + settings_.patience;
  for (int attempt = 1;; ++attempt) {
    Result<std::string> answer = CallOnce(method, path, ToContent(body));
    if (answer || answer.error().code != Code::kNotReady ||
        std::chrono::steady_clock::now() >= deadline) {
      return answer;
    }
    // The API also answers "not yet" for an object in error, where waiting does not help.
    if (answer.error().reason == Reason::kInError) return answer;
    if (caller_waits_ != nullptr && caller_waits_(answer.error())) return answer;
    const std::string& why = answer.error().message;
    if (attempt == 3 && ::isatty(STDERR_FILENO) != 0) fmt::print(stderr, "sf: waiting: {}\n", why);
    std::this_thread::sleep_for(kTooEarlyInterval);
  }
}

Result<json> ApiClient::Ask(std::string_view method, std::string_view path, const json& body) {
  json answer = json::parse(TRY(Call(method, path, body)), nullptr, false);
  if (answer.is_discarded()) {
    return Fail(Code::kUnavailable, "{}{} does not answer in JSON", settings_.url, path);
  }
  return answer;
}

Result<json> ApiClient::AskNewerNode(std::string_view method, std::string_view path,
                                     const json& body, CallerWaits caller_waits) {
  needs_newer_node_ = true;
  caller_waits_ = caller_waits;
  auto answer = Ask(method, path, body);
  caller_waits_ = nullptr;
  needs_newer_node_ = false;
  return answer;
}

Result<bool> ApiClient::NodeIsOlder() {
  TRY(CallOnce("", "", {}));
  return older_;
}

ApiClient::Content ApiClient::ToContent(const json& body) {
  return body.is_null() ? Content() : Content{"application/json", ToText(body)};
}

Result<std::string> ApiClient::Give(std::string_view path, std::string bytes) {
  return CallOnce("POST", path, {"application/octet-stream", std::move(bytes)});
}

Result<void> ApiClient::Fetch(std::string_view path, const HttpClient::Sink& sink) {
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
  TRY(CallOnce("", "", {}));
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
      return Fail(Code::kConflict, "the file has changed during the download: try again");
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
  if (!done) return tl::unexpected(std::move(done).error());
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
    return Fail(Code::kUnavailable, "{} does not speak WebSocket; is a proxy in between?",
                settings_.url);
  }
  return std::make_unique<WebSocket>(std::move(answer->stream), WebSocket::Side::kClient);
}

void ApiClient::NameForeignOwner(std::string_view path) {
  if (name_space() != "system" || ::isatty(STDERR_FILENO) != 1) return;
  for (const char* const kind : {"instance", "group", "network"}) {
    const std::string list = fmt::format("/{}s/", kind);
    if (!path.starts_with(list)) continue;
    const std::string object(path.substr(0, path.find_first_of("/?", list.size())));
    const std::string ref = object.substr(list.size());
    if (IsUuid(ref) || ref.find("%2F") != std::string::npos || !looked_up_.insert(object).second)
      return;
    const json found = json::parse(CallOnce("GET", object, {}).value_or(""), nullptr, false);
    if (const std::string owner = TextAt(found, "namespace");
        !owner.empty() && owner != name_space())
      Hint(fmt::format("{} {} belongs to the namespace {}", kind, TextAt(found, "name"), owner));
  }
}

void ApiClient::WarnOnce(const std::string& text) {
  if (warned_.insert(text).second) Warn(text);
}

void ApiClient::PrintWarnings(std::string_view header) {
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
Result<std::string> ApiClient::CallOnce(std::string_view method, std::string_view path,
                                        const Content& content) {
  constexpr std::size_t kPatientAttempts = 3;
  const std::size_t nodes = settings_.others.size() + 1;
  const std::string key = method == "POST" && path == "/instances" ? MakeUuid() : "";
  const bool harmless = method.empty() || method == "GET" || path.ends_with("/lease") ||
                        path.ends_with("/ticket") || path == "/dry-run" || path == "/apply-lock";
  bool arrived = false;
  std::size_t refusals = 0;
  for (std::size_t attempt = 1;; ++attempt) {
    hurried_ = nodes > 1 && attempt <= nodes;
    auto answer = CallHere(method, path, content, key, arrived);
    if (!answer && needs_newer_node_ && older_ && !token_.empty() && attempt < nodes) {
      NextNode();
      continue;
    }
    if (answer || answer.error().code != Code::kUnavailable || nodes == 1) return answer;
    const bool stays = arrived && !harmless && (key.empty() || (!token_.empty() && !idempotent_));
    if (!token_.empty() && ++refusals == kPatientAttempts) return answer;
    if (stays || attempt == nodes + std::min(nodes, kPatientAttempts)) return answer;
    NextNode();
  }
}

Result<std::string> ApiClient::CallHere(std::string_view method, std::string_view path,
                                        const Content& content, const std::string& key,
                                        bool& arrived) {
  const bool fresh = token_.empty();
  if (fresh) TRY(LogIn());
  if (method.empty()) return "";
  if (needs_newer_node_ && older_) {
    return Because(
        Reason::kUpgradeNeeded,
        Fail(Code::kConflict, "{} has an older release, which cannot do this: upgrade it",
             settings_.url));
  }
  if (arrived && !key.empty() && !idempotent_)
    return Fail(Code::kUnavailable,
                "a node stopped answering, and may have created the instance; {} has an older "
                "release, and cannot tell",
                settings_.url);
  auto response = Send(method, path, content, key);
  // A token expires after 15 minutes, and waiting may take longer. But the API also answers 401 for
  // other reasons, so a call is only repeated if its token was not new.
  if (response && response->head.status == 401 && !fresh) {
    TRY(LogIn());
    response = Send(method, path, content, key);
  }
  arrived = arrived || http_.WasSent();
  if (!response) return tl::unexpected(response.error());
  if (response->head.status != 200) return Refusal(settings_.url, *response);
  // A verb sends one body with all of its calls, so those that read or delete get unknown fields.
  // Of these, only a list of events has a warning of its own.
  if (method == "POST" || method == "PUT" || path.ends_with("/events"))
    PrintWarnings(response->head.Header("warning"));
  return std::move(response->body);
}

Result<void> ApiClient::LogIn() {
  token_.clear();
  const HttpResponse response = TRY(Send(
      "POST", "/auth", ToContent({{"namespace", settings_.name_space}, {"key", settings_.key}})));
  if (response.head.status == 401 &&
      !settings_.acting.empty()) {  // The key may be that of this one.
    settings_.name_space = std::exchange(settings_.acting, "");
    return LogIn();
  }
  if (response.head.status != 200) {
    auto refusal = Refusal(settings_.url, response);
    // For a login, an unknown namespace is the same as a wrong key.
    if (response.head.status == 404 || response.head.status == 400) {
      refusal.value().code = Code::kUnauthorized;
    }
    return refusal;
  }
  const json answer = json::parse(response.body, nullptr, false);
  token_ = TextAt(answer, "access_token");
  if (token_.empty()) {
    return Fail(Code::kUnavailable, "{} is not a Shaken Fist API: /auth gives no token",
                settings_.url);
  }
  idempotent_ = answer.value("idempotency_key", json()) == true;
  older_ = answer.value("reasons", json()) != true;
  nodes_.clear();
  for (const json& url : answer.value("nodes", json::array())) {
    if (url.is_string()) nodes_.push_back(url);
  }
  return {};
}

Result<HttpResponse> ApiClient::Send(std::string_view method, std::string_view path,
                                     const Content& content, const std::string& key) {
  HttpRequest request{.method = std::string(method),
                      .url = settings_.url + std::string(path),
                      .headers = {{"Accept", "application/json"}},
                      .trust = {.authorities = settings_.authorities, .also_system = true},
                      .connect_timeout = 20s,  // with the TLS handshake of a busy node
                      .timeout = settings_.timeout,
                      .max_body = kMaxAnswer,
                      .through_proxy = MayUseProxy(settings_.url)};
  if (hurried_) {
    request.connect_timeout = 800ms;
    request.dead_after = 3s;
    if (path == "/auth")
      request.timeout = 3s;  // The kernel accepts connections for a frozen daemon.
  }
  if (!key.empty()) request.headers["Idempotency-Key"] = key;
  if (!token_.empty()) request.headers["Authorization"] = "Bearer " + token_;
  if (!content.type.empty()) {
    request.headers["Content-Type"] = content.type;
    request.body = content.bytes;
  }
  if (!settings_.local.empty()) return SendLocally(http_, std::move(request), settings_.local);
  Result<HttpResponse> response = http_.Request(request);
  if (!response) response.error().code = Code::kUnavailable;
  return response;
}

}  // namespace sf::cli

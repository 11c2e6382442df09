// SPDX-License-Identifier: Apache-2.0
#include "net/docker.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "node/base/number.h"
#include "node/base/text.h"

namespace sf::net {
namespace {

using nlohmann::json;

constexpr char kApi[] = "http://docker";
/// The minor version of API 1.41, the first that has everything we need.
constexpr int kOldestMinor = 41;
constexpr char kClusterLabel[] = "shakenfist.cluster";
constexpr char kDigestLabel[] = "shakenfist.digest";
constexpr std::chrono::seconds kImportTimeout{120};
constexpr int kMaxPids = 4096;
constexpr std::size_t kDigestBytes = 16;
constexpr std::size_t kMaxLog = 4 << 20;
constexpr std::size_t kFrameHeader = 8;  // stream, three zeros, length
constexpr char kStandardError = 2;

/// Docker's error message, or the beginning of any other answer.
std::string WhatDockerSaid(const HttpResponse& response) {
  const json body = json::parse(response.body, nullptr, false);
  if (body.is_object() && body.contains("message") && body["message"].is_string()) {
    return body["message"].get<std::string>();
  }
  return response.body.substr(0, 200);
}

Code ToCode(int status) {
  switch (status) {
    case 400: return Code::kInvalid;
    case 404: return Code::kNotFound;
    case 409: return Code::kConflict;
    default: return Code::kInternal;
  }
}

/// The member at `pointer`, or `otherwise` if it is missing or of another type.
template <class T>
T Member(const json& body, const char* pointer, T otherwise) {
  const json::json_pointer path(pointer);
  if (!body.contains(path)) return otherwise;
  const json& value = body[path];
  const bool fits = std::is_same_v<T, std::string> ? value.is_string()
                    : std::is_same_v<T, bool>      ? value.is_boolean()
                                                   : value.is_number_integer();
  return fits ? value.get<T>() : otherwise;
}

/// The filter of a list, for its URL.
std::string OfCluster(const std::string& cluster_id) {
  const json filter = {{"label", {fmt::format("{}={}", kClusterLabel, cluster_id)}}};
  return PercentEncoded(filter.dump());
}

std::string Label(const json& body, const char* label) {
  const json labels =
      body.is_object() ? body.value(json::json_pointer("/Config/Labels"), json()) : json();
  if (!labels.is_object() || !labels.contains(label) || !labels[label].is_string()) return {};
  return labels[label].get<std::string>();
}

/// The minor version of a version like 1.41.
std::optional<int> Minor(const std::string& version) {
  if (!version.starts_with("1.")) return {};
  return ToNumber<int>(version.substr(2));
}

/// Output of programs in containers, without the frames that separate the two streams.
struct Output {
  std::string all;
  std::string errors;
};

Output WithoutFrames(std::string_view framed) {
  Output output;
  while (framed.size() >= kFrameHeader) {
    std::size_t length = 0;
    for (const char byte : framed.substr(4, 4))
      length = length << 8 | static_cast<unsigned char>(byte);
    const bool is_error = framed.front() == kStandardError;
    framed.remove_prefix(kFrameHeader);
    output.all += framed.substr(0, length);
    if (is_error) output.errors += framed.substr(0, length);
    framed.remove_prefix(std::min(length, framed.size()));
  }
  return output;
}

/// Not as "Binds", in which a path cannot have a colon.
json MountsOf(const ContainerSpec& spec) {
  json mounts = json::array();
  for (const auto& [inside, folder] : spec.folders) {
    mounts.push_back({{"Type", "bind"}, {"Source", folder}, {"Target", inside}});
  }
  return mounts;
}

json CreateBody(const ContainerSpec& spec) {
  return {{"Image", spec.image},
          {"Cmd", spec.command},
          {"HostConfig",
           {{"NetworkMode", "host"},
            {"Mounts", MountsOf(spec)},
            {"CapDrop", {"ALL"}},
            {"CapAdd", spec.capabilities},
            {"ReadonlyRootfs", true},
            {"Tmpfs", {{"/run", ""}, {"/tmp", ""}}},
            {"RestartPolicy", {{"Name", "no"}}},
            {"PidsLimit", kMaxPids},
            {"CgroupParent", spec.slice},
            {"LogConfig",
             {{"Type", "json-file"}, {"Config", {{"max-size", "1m"}, {"max-file", "2"}}}}}}}};
}

}  // namespace

Result<std::string> Docker::AgreeOnVersion(const std::string& what) {
  const json versions =
      json::parse(TRY(Ask(what, {.url = "/version"})).body, nullptr, /*allow_exceptions=*/false);
  const auto newest = Minor(Member<std::string>(versions, "/ApiVersion", ""));
  if (!newest) return Fail(Code::kInternal, "Docker: {}: it does not report its API version", what);
  if (*newest < kOldestMinor) {
    return Fail(
        Code::kInternal,
        "Docker: {}: it has API version 1.{}, but 1.{} is needed: install Docker 20.10 or newer",
        what, *newest, kOldestMinor);
  }
  const auto oldest = Minor(Member<std::string>(versions, "/MinAPIVersion", ""));
  return fmt::format("1.{}", std::max(kOldestMinor, oldest.value_or(0)));
}

Result<HttpResponse> Docker::Call(const std::string& what, HttpRequest request) {
  if (version_.empty()) version_ = TRY(AgreeOnVersion(what));
  request.url = fmt::format("/v{}{}", version_, request.url);
  auto response = Ask(what, std::move(request));
  // Docker may have been upgraded, and no longer support this version.
  if (!response && response.error().code != Code::kNotFound) version_.clear();
  return response;
}

Result<HttpResponse> Docker::Ask(const std::string& what, HttpRequest request) {
  request.url = kApi + request.url;
  request.unix_socket = socket_;
  auto response = http_.Request(request);
  if (!response) {
    return Fail(response.error().code, "Docker: {}: {}", what, response.error().message);
  }
  if (response->head.status >= 400) {
    return Fail(ToCode(response->head.status), "Docker: {}: {}", what, WhatDockerSaid(*response));
  }
  return response;
}

Result<bool> Docker::EnsureImage(const std::string& name, const std::string& tar,
                                 const std::vector<std::string>& entrypoint) {
  const std::string entry = fmt::format("ENTRYPOINT {}", json(entrypoint).dump());
  const std::string digest = HexDigest(entry + tar, kDigestBytes);
  const std::string what = fmt::format("image {}", name);
  const auto is = Call(what, {.url = fmt::format("/images/{}/json", name)});
  if (!is && is.error().code != Code::kNotFound) return std::unexpected(is.error());
  if (is && Label(json::parse(is->body, nullptr, false), kDigestLabel) == digest) return false;

  const auto colon = name.rfind(':');
  std::string url =
      fmt::format("/images/create?fromSrc=-&repo={}&tag={}", PercentEncoded(name.substr(0, colon)),
                  PercentEncoded(colon == name.npos ? "latest" : name.substr(colon + 1)));
  for (const std::string& change : {entry, fmt::format("LABEL {}={}", kDigestLabel, digest),
                                    fmt::format("LABEL {}={}", kClusterLabel, cluster_id_)}) {
    url += "&changes=" + PercentEncoded(change);
  }
  const auto made = TRY(Call(what, {.method = "POST",
                                    .url = std::move(url),
                                    .headers = {{"Content-Type", "application/x-tar"}},
                                    .body = tar,
                                    .timeout = kImportTimeout}));
  // If Docker fails after the first byte, the status is good and the body has the error.
  if (made.body.find("\"errorDetail\"") != made.body.npos) {
    return Fail(Code::kInternal, "Docker: {}: {}", what, made.body.substr(0, 200));
  }
  return true;
}

Result<std::map<std::string, std::string>> Docker::ListImages() {
  const auto listed =
      TRY(Call("list of images", {.url = "/images/json?filters=" + OfCluster(cluster_id_)}));
  std::map<std::string, std::string> names;
  for (const json& image : json::parse(listed.body, nullptr, false)) {
    const auto id = Member<std::string>(image, "/Id", "");
    const auto name = Member<std::string>(image, "/RepoTags/0", "<none>");
    names[id] = name.starts_with("<none>") ? id : name;
  }
  return names;
}

Result<std::vector<std::string>> Docker::RemoveImages() {
  std::vector<std::string> names;
  for (const auto& [id, name] : TRY(ListImages())) {
    TRY(Call("image " + name, {.method = "DELETE", .url = "/images/" + name}));
    names.push_back(name);
  }
  return names;
}

Result<void> Docker::RemoveUnusedImages(const std::string& kept) {
  auto images = TRY(ListImages());
  const auto current = TRY(Call("image " + kept, {.url = fmt::format("/images/{}/json", kept)}));
  images.erase(Member<std::string>(json::parse(current.body, nullptr, false), "/Id", ""));
  for (const auto& [id, name] : images) {
    const auto removed = Call("image " + name, {.method = "DELETE", .url = "/images/" + name});
    if (!removed && removed.error().code != Code::kConflict)
      return std::unexpected(removed.error());
  }
  return {};
}

Result<Docker::Found> Docker::Find(const std::string& name) {
  const std::string what = fmt::format("container {}", name);
  const auto response = TRY(Call(what, {.url = fmt::format("/containers/{}/json", name)}));
  const json body = json::parse(response.body, nullptr, false);
  if (Label(body, kClusterLabel) != cluster_id_) {
    return Fail(Code::kConflict, "Docker: container {} exists but was not created by Shaken Fist",
                name);
  }
  return Found{.container = {.id = Member<std::string>(body, "/Id", ""),
                             .name = name,
                             .running = Member(body, "/State/Running", false),
                             .exit_code = Member(body, "/State/ExitCode", 0)},
               .digest = Label(body, kDigestLabel)};
}

Result<Container> Docker::Inspect(const std::string& name) { return TRY(Find(name)).container; }

Result<Container> Docker::Ensure(const ContainerSpec& spec) {
  json body = CreateBody(spec);
  // Identify the image by its content: a new image under the old name is a change, too.
  const auto image = TRY(Call(fmt::format("container {}: its image {}", spec.name, spec.image),
                              {.url = fmt::format("/images/{}/json", spec.image)}));
  const std::string image_id =
      Member<std::string>(json::parse(image.body, nullptr, false), "/Id", spec.image);
  body["Labels"] = {{kClusterLabel, cluster_id_},
                    {kDigestLabel, HexDigest(body.dump() + image_id, kDigestBytes)}};
  const auto found = Find(spec.name);
  if (found && found->container.running &&
      found->digest == body["Labels"][kDigestLabel].get_ref<const std::string&>()) {
    return found->container;
  }
  if (!found && found.error().code != Code::kNotFound) return std::unexpected(found.error());
  if (found) TRY(Remove(spec.name));
  return Create(spec, body.dump());
}

Result<Container> Docker::Create(const ContainerSpec& spec, const std::string& body) {
  const std::string what = fmt::format("container {}", spec.name);
  TRY(Call(what, {.method = "POST",
                  .url = fmt::format("/containers/create?name={}", spec.name),
                  .headers = {{"Content-Type", "application/json"}},
                  .body = body}));
  const auto started =
      Call(what, {.method = "POST", .url = fmt::format("/containers/{}/start", spec.name)});
  if (!started) {
    (void)Remove(spec.name);  // Leave no container behind that cannot start.
    return std::unexpected(started.error());
  }
  return Inspect(spec.name);
}

Result<std::vector<std::string>> Docker::List() {
  const auto response =
      TRY(Call("list of containers",
               {.url = "/containers/json?all=true&filters=" + OfCluster(cluster_id_)}));
  const json body = json::parse(response.body, nullptr, false);
  std::vector<std::string> names;
  for (const json& each : body) {
    // Names begin with a slash.
    const auto name = Member<std::string>(each, "/Names/0", "/");
    names.push_back(name.substr(1));
  }
  return names;
}

Result<void> Docker::Remove(const std::string& name) {
  const auto found = Find(name);
  if (!found && found.error().code == Code::kNotFound) return {};
  if (!found) return std::unexpected(found.error());
  const auto removed =
      Call(fmt::format("container {}", name),
           {.method = "DELETE",
            .url = fmt::format("/containers/{}?force=true&v=true", found->container.id)});
  if (!removed && removed.error().code != Code::kNotFound) return std::unexpected(removed.error());
  return {};
}

Result<std::string> Docker::Run(const std::string& name, const std::vector<std::string>& command) {
  const Found found = TRY(Find(name));
  const std::string what = fmt::format("container {}: {}", name, command.front());
  const json body = {{"Cmd", command}, {"AttachStdout", true}, {"AttachStderr", true}};
  const HttpHeaders is_json = {{"Content-Type", "application/json"}};
  const auto made = TRY(Call(what, {.method = "POST",
                                    .url = fmt::format("/containers/{}/exec", found.container.id),
                                    .headers = is_json,
                                    .body = body.dump()}));
  const std::string exec =
      "/exec/" + Member<std::string>(json::parse(made.body, nullptr, false), "/Id", "");
  const auto ran = TRY(Call(what, {.method = "POST",
                                   .url = exec + "/start",
                                   .headers = is_json,
                                   .body = R"({"Detach": false})",
                                   .max_body = kMaxLog}));
  const Output output = WithoutFrames(ran.body);
  const auto ended = TRY(Call(what, {.url = exec + "/json"}));
  const int status = Member(json::parse(ended.body, nullptr, false), "/ExitCode", -1);
  if (status == 0) return output.all;
  return Fail(Code::kNotReady, "{}", output.errors.empty() ? what + " failed" : output.errors);
}

}  // namespace sf::net

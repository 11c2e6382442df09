// SPDX-License-Identifier: Apache-2.0
// /upload: data arrives in pieces at any node, and is stored on the node that created the upload.
// /artifacts/upload makes an artifact from it, or from an existing blob.
//
// An arriving body uses its thread, so only a few are received at once.
#include <chrono>
#include <nlohmann/json.hpp>
#include <thread>
#include <utility>
#include <variant>
#include "images/blob_files.h"
#include "images/image_file.h"
#include "images/image_index.h"
#include "images/image_ref.h"
#include "images/upload_files.h"
#include "node/api/resources.h"
#include "node/base/number.h"
#include "node/base/uuid.h"

namespace sf::api::uploads {
namespace {

using nlohmann::json;

/// At the same time in one namespace.
constexpr std::int64_t kMostUploads = 16;
/// Well below MAX_BODY, the limit for bodies from other nodes.
constexpr std::size_t kPassedOnBytes = 256 * 1024;

Result<std::optional<std::uint64_t>> AskedOffset(const Call& call) {
  const auto found = call.request.query.find("offset");
  if (found == call.request.query.end()) return std::optional<std::uint64_t>();
  const auto offset = ToNumber<std::uint64_t>(found->second);
  if (!offset) return Fail(Code::kInvalid, "offset is not a number of bytes");
  return offset;
}

/// Reads how the upload is to be published as artifact `name`. Its blob is not known yet.
Result<store::Publication> ReadPublication(Context& api, const Call& call,
                                           const std::string& name) {
  const Fields fields(call.body);
  store::Publication wanted;
  wanted.name_space =
      NamespaceId(TRY(fields.ObjectName("namespace")).value_or(call.caller.name_space.value));
  if (!call.caller.Manages(wanted.name_space)) {
    return Fail(Code::kNotFound, "namespace {:.63} not found", wanted.name_space);
  }
  TRY(api.store.namespaces.Find(wanted.name_space));
  wanted.shared = TRY(fields.Flag("shared", false));
  if (wanted.shared && !call.caller.IsAdmin()) {
    return Fail(Code::kForbidden, "only the namespace system may share artifacts");
  }
  wanted.type = TRY(fields.NonEmpty("artifact_type")).value_or("image");
  if (wanted.type != "image" && wanted.type != "other") {
    return Fail(Code::kInvalid, "artifact_type is neither image nor other");
  }
  // Disks refer to it by this URL.
  const std::string url = fmt::format("sf://upload/{}/{}", wanted.name_space, name);
  const auto usable = images::ParseImageRef(url);
  if (!usable) return Fail(usable.error().code, "the name is invalid: {}", usable.error().message);
  wanted.source_url = TRY(fields.NonEmpty("source_url")).value_or(url);
  const auto source = images::ParseImageRef(wanted.source_url);
  if (!source || std::holds_alternative<images::BlankDisk>(*source) ||
      std::holds_alternative<images::ShortName>(*source)) {
    return Fail(Code::kInvalid, "source_url is neither a URL nor sf://...");
  }
  wanted.message = fmt::format("uploaded as {}", name);
  return wanted;
}

/// The client may send the fields of Publish() here already. Uploads that Publish() would refuse
/// are then refused before any bytes are sent.
Answer Create(Context& api, const Call& call) {
  const Fields fields(call.body);
  NamespaceId owner = call.caller.name_space;
  if (const auto name = TRY(fields.NonEmpty("name"))) {
    owner = TRY(ReadPublication(api, call, *name)).name_space;
  } else {
    call.Ignores({"namespace", "shared", "artifact_type", "source_url"}, "without name");
  }
  const auto size = TRY(fields.Integer("size", 0, INT64_MAX)).value_or(0);
  constexpr auto kUnit = static_cast<std::int64_t>(kGigabyte);
  TRY(api.store.namespaces.CheckHasRoom(owner,
                                        {{"disk", size / kUnit + (size % kUnit > 0 ? 1 : 0)}}));
  Upload upload = TRY(api.store.uploads.Create(call.caller.name_space, api.self, kMostUploads));
  upload.counts_for = owner;
  auto begun = api.uploads.Begin(upload.uuid.value, static_cast<std::uint64_t>(size));
  if (begun) begun = api.store.uploads.Claim(upload, size);
  if (!begun) {
    TRY(api.store.uploads.Delete(upload.uuid));
    return tl::unexpected(begun.error());
  }
  return Json(View(upload));
}

Answer List(Context& api, const Call& call) {
  const auto whose = call.caller.IsAdmin() ? std::optional<NamespaceId>() : call.caller.name_space;
  return Json(ViewAll(TRY(api.store.uploads.List(whose))));
}

Result<Upload> Find(Context& api, const Call& call, const std::string& uuid) {
  if (IsUuid(uuid)) {
    const auto upload = api.store.uploads.Find(UploadId(uuid));
    if (upload && call.caller.Owns(upload->name_space)) return *upload;
    if (!upload && upload.error().code != Code::kNotFound) return upload;
  }
  return Fail(Code::kNotFound, "upload {:.100} not found", uuid);
}

Answer Delete(Context& api, const Call& call) {
  const Upload upload = TRY(Find(api, call, call.names.at(0)));
  if (upload.node == api.self) {
    TRY(api.uploads.Remove(upload.uuid.value));
  } else if (auto done = api.forward.To(upload.node, call); done && done->status == 409) {
    return done;  // Data is still arriving.
  }
  // If the node is away, or its release lacks this call, it removes the file when the row is gone.
  TRY(api.store.uploads.Delete(upload.uuid));
  return Json(nullptr);
}

/// Forwards the data from `read` to the upload's node, in pieces that can be signed.
/// Each piece has its offset as soon as that is known, so that a late one cannot be added twice.
Answer PassOn(Context& api, const Upload& upload, const Call& call, std::optional<std::uint64_t> at,
              const images::UploadFiles::Source& read) {
  http::Request piece = call.request;
  piece.read_body = nullptr;
  piece.body.clear();
  std::optional<http::Response> answer;
  const auto send = [&]() -> Result<void> {
    piece.target = fmt::format("/upload/{}", upload.uuid);
    if (at) piece.target += fmt::format("?offset={}", *at);
    answer = TRY(api.forward.To(upload.node, {piece, call.caller, call.names, {}, {}}));
    piece.body.clear();
    at = ToNumber<std::uint64_t>(answer->body);
    if (answer->status == 200 && at) return {};
    return Fail(Code::kUnavailable, "node {} did not accept a part of the upload", upload.node);
  };
  const auto sent = [&]() -> Result<void> {
    TRY(read([&](std::string_view bytes) -> Result<void> {
      piece.body += bytes;
      return piece.body.size() < kPassedOnBytes ? Result<void>() : send();
    }));
    return answer && piece.body.empty() ? Result<void>() : send();
  }();
  if (!sent && (!answer || answer->status == 200)) return tl::unexpected(sent.error());
  return *std::move(answer);
}

/// Claims in large steps, so that few pieces need the database.
Result<void> ClaimUpTo(Context& api, Upload& upload, std::uint64_t size) {
  constexpr std::int64_t kStep = 16 << 20;
  const auto bytes = static_cast<std::int64_t>(size);
  if (bytes <= upload.claimed_bytes) return {};
  auto claimed = api.store.uploads.Claim(upload, bytes + kStep);
  if (claimed || claimed.error().code != Code::kNoCapacity) return claimed;
  return api.store.uploads.Claim(upload, bytes);
}

Answer AddTo(Context& api, Upload upload, const Call& call) {
  const auto at = TRY(AskedOffset(call));
  // A piece from another node is complete, because it is signed.
  const images::UploadFiles::Source read = [&call](const http::ByteSink& sink) {
    return call.request.read_body ? call.request.read_body(sink) : sink(call.request.body);
  };
  if (upload.node != api.self) return PassOn(api, upload, call, at, read);
  return Json(TRY(api.uploads.Append(upload.uuid.value, at, read, [&](std::uint64_t size) {
    return ClaimUpTo(api, upload, size);
  })));
}

Answer Append(Context& api, const Call& call) {
  const Upload upload = TRY(Find(api, call, call.names.at(0)));
  if (!api.arriving_uploads.Take()) {
    return Fail(Code::kUnavailable, "node {} is already receiving too many uploads", api.self);
  }
  Result<http::Response> added = AddTo(api, upload, call);
  api.arriving_uploads.GiveBack();
  return added;
}

Answer Truncate(Context& api, const Call& call) {
  const Upload upload = TRY(Find(api, call, call.names.at(0)));
  const auto offset = ToNumber<std::uint64_t>(call.names.at(1));
  if (!offset) return Fail(Code::kInvalid, "{:.40} is not a number of bytes", call.names.at(1));
  if (upload.node != api.self) return api.forward.To(upload.node, call);
  TRY(api.uploads.Truncate(upload.uuid.value, *offset));
  return Json(nullptr);
}

/// Makes the upload a blob.
Result<BlobId> Keep(Context& api, const Upload& upload) {
  const images::BlobFile file = TRY(api.uploads.Finish(upload.uuid.value, api.blobs));
  Blob blob;
  blob.sha256 = file.digests.sha256;
  blob.sha512 = file.digests.sha512;
  blob.size = static_cast<std::int64_t>(file.bytes);
  blob.fetched_at = images::UnixNow();
  // Any data is stored. A packed file is not recognised before its inspection.
  if (const auto disk = images::IdentifyDiskImage(file.path, {})) {
    blob.virtual_size = static_cast<std::int64_t>(disk->virtual_bytes);
    blob.source_format = ToString(disk->format);
  }
  return TRY(api.store.blobs.Store(api.self, blob)).uuid;
}

/// Has the newest version inspected, and waits a moment, so that the answer has the verdict on a
/// small file. The file is published in any case.
Result<void> BeginInspection(Context& api, const Artifact& artifact) {
  using namespace std::chrono_literals;
  if (artifact.type != "image" || artifact.versions.empty()) return {};
  const Blob& blob = artifact.versions.back().blob;
  if (blob.inspection == Inspection::kDisk || blob.inspection == Inspection::kNoDisk) return {};
  TRY(api.control.fetch_image(artifact.name_space,
                              ToString(images::BlobSource(blob.uuid.value, blob.sha256))));
  for (auto pause = 20ms; pause < 1s; pause *= 2) {
    std::this_thread::sleep_for(pause);
    const auto found = TRY(api.store.blobs.List({.uuid = blob.uuid}));
    if (found.empty() || found[0].blob.inspection != Inspection::kPending) break;
  }
  return {};
}

Answer Publish(Context& api, const Call& call) {
  const Fields fields(call.body);
  const auto upload_uuid = TRY(fields.NonEmpty("upload_uuid"));
  const auto blob_uuid = TRY(fields.NonEmpty("blob_uuid"));
  if (upload_uuid.has_value() == blob_uuid.has_value()) {
    return Fail(Code::kInvalid, "give one of upload_uuid and blob_uuid");
  }
  store::Publication wanted = TRY(ReadPublication(api, call, call.names.at(0)));
  if (blob_uuid) {
    wanted.blob = TRY(control::FindBlob(api.store.blobs, call.caller, *blob_uuid)).blob.uuid;
    const Artifact artifact = TRY(api.store.artifacts.Publish(wanted, &call.warnings));
    TRY(BeginInspection(api, artifact));
    return artifacts::AnswerWith(api, call, artifact.uuid);
  }
  const Upload upload = TRY(Find(api, call, *upload_uuid));
  if (upload.node != api.self) return api.forward.To(upload.node, call);
  wanted.blob = TRY(Keep(api, upload));
  // Together, so that its bytes count exactly once.
  const Artifact artifact = TRY(control::Together<Artifact>(
      api.control, store::Finish::kCommit, [&](control::Context& within) -> Result<Artifact> {
        TRY(within.store.uploads.Delete(upload.uuid));
        return within.store.artifacts.Publish(wanted, &call.warnings);
      }));
  // The file goes last, so that the call can be repeated. Without a row, the node removes it later.
  (void)api.uploads.Remove(upload.uuid.value);
  TRY(BeginInspection(api, artifact));
  return artifacts::AnswerWith(api, call, artifact.uuid);
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/upload", List});
  table.push_back({"POST", "/upload", Create});
  table.push_back({"DELETE", "/upload/{uuid}", Delete});
  table.push_back({"POST", "/artifacts/upload/{name}", Publish});
  table.push_back({"POST", "/upload/{uuid}", Append, Access::kUser, kAnyNode, Form::kBytes});
  table.push_back({"POST", "/upload/{uuid}/truncate/{offset}", Truncate, Access::kUser, kAnyNode,
                   Form::kBytes});
}

}  // namespace sf::api::uploads

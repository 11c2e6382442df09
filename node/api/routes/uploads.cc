// SPDX-License-Identifier: Apache-2.0
// /upload: data arrives in pieces at any node, and is stored on the node that created the upload.
// /artifacts/upload and PUT /images make an artifact from it, or from an existing blob.
//
// An arriving body uses its thread, so only a few are received at once.
#include "node/control/images/uploads.h"
#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>
#include <variant>
#include "images/blob_files.h"
#include "images/image_file.h"
#include "images/image_index.h"
#include "images/upload_files.h"
#include "node/api/resources.h"
#include "node/base/number.h"
#include "node/control/images/add_image.h"
#include "node/types/endpoints/images.h"

namespace sf::api::uploads {
namespace {

/// Well below MAX_BODY, the limit for bodies from other nodes.
constexpr std::size_t kPassedOnBytes = 256 * 1024;

Answer Create(Context& api, const Call& call, const UploadCreate& request) {
  const NodeId node = NodeForImages(*api.cluster(), api.self);
  if (node != api.self && call.caller.via.empty()) return api.forward.To(node, call);
  const auto make_file = [&](const UploadId& id) {
    return api.uploads.Begin(id.value, static_cast<std::uint64_t>(request.size));
  };
  return Respond<UploadView>(
      call,
      View(TRY(control::BeginUpload(api.control, call.ToRequest(), request, api.self, make_file))));
}

Result<std::vector<UploadView>> List(Context& api, const Call& call) {
  return ViewAll(TRY(api.store.uploads.List(call.caller.DefaultScope())));
}

Result<Upload> Resolve(Context& api, const Call& call) {
  return control::FindUpload(api.control, call.caller, call.names.at(0));
}

Answer Delete(Context& api, const Call& call) {
  const Upload upload = TRY(Resolve(api, call));
  if (upload.node == api.self) {
    TRY(api.uploads.Remove(upload.uuid.value));
  } else if (auto done = api.forward.To(upload.node, call); done && done->status == 409) {
    return done;  // Data is still arriving.
  }
  // If the node is away, or its release lacks this call, it removes the file when the row is gone.
  return Respond(call, control::DeleteUpload(api.control, upload.uuid));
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
  if (!sent && (!answer || answer->status == 200)) return std::unexpected(sent.error());
  return *std::move(answer);
}

Answer AddTo(Context& api, Upload upload, const Call& call, std::optional<std::uint64_t> at) {
  // A piece from another node is complete, because it is signed.
  const images::UploadFiles::Source read = [&call](const http::ByteSink& sink) {
    return call.request.read_body ? call.request.read_body(sink) : sink(call.request.body);
  };
  if (upload.node != api.self) return PassOn(api, upload, call, at, read);
  const auto claim = [&](std::uint64_t size) {
    return control::ClaimForUpload(api.control, upload, size);
  };
  return Respond(call, api.uploads.Append(upload.uuid.value, at, read, claim));
}

Answer Append(Context& api, const Call& call, const AppendQuery& query) {
  const Upload upload = TRY(Resolve(api, call));
  if (!api.arriving_uploads.Take()) {
    return Fail(Code::kUnavailable, "node {} is already receiving too many uploads", api.self);
  }
  Result<http::Response> added = AddTo(api, upload, call, query.offset);
  api.arriving_uploads.GiveBack();
  return added;
}

Answer Truncate(Context& api, const Call& call) {
  const Upload upload = TRY(Resolve(api, call));
  const auto offset = ToNumber<std::uint64_t>(call.names.at(1));
  if (!offset) return Fail(Code::kInvalid, "{:.40} is not a number of bytes", call.names.at(1));
  if (upload.node != api.self) return api.forward.To(upload.node, call);
  return Respond(call, api.uploads.Truncate(upload.uuid.value, *offset));
}

/// Makes the upload a blob.
Result<control::GivenFile> Keep(Context& api, const Upload& upload) {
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
  return control::RecordUploaded(api.control, upload, blob);
}

/// Lets `use` answer with the file that a request names. Only the node of an upload has its bytes,
/// so other nodes forward the call.
Answer WithFile(Context& api, const Call& call, const std::optional<std::string>& upload_uuid,
                const std::optional<std::string>& blob_uuid,
                const std::function<Answer(const control::GivenFile&)>& use) {
  if (blob_uuid && !upload_uuid) {
    const StoredBlob stored =
        TRY(control::FindBlobToName(api.store.blobs, call.caller, *blob_uuid));
    return use({stored.blob.uuid});
  }
  if (blob_uuid || !upload_uuid)
    return Fail(Code::kInvalid, "specify exactly one of upload_uuid and blob_uuid");
  const Upload upload = TRY(control::FindUpload(api.control, call.caller, *upload_uuid));
  if (upload.node != api.self) return api.forward.To(upload.node, call);
  Answer answer = use(TRY(Keep(api, upload)));
  // The file goes last, so that the call can be repeated. Without a row, the node removes it later.
  if (answer) (void)api.uploads.Remove(upload.uuid.value);
  return answer;
}

Answer Publish(Context& api, const Call& call, const UploadFinish& request) {
  const auto wanted =
      TRY(control::PlanPublication(api.control, call.caller, call.names.at(0), request));
  const auto publish = [&](const control::GivenFile& file) -> Answer {
    const Artifact artifact =
        TRY(control::PublishFile(api.control, call.ToRequest(), wanted, file));
    if (artifact.type == "image" && !artifact.versions.empty())
      TRY(control::Inspect(api.control, artifact.name_space, artifact.versions.back().blob));
    return Respond(call, artifacts::Describe(api, call, artifact.uuid));
  };
  return WithFile(api, call, request.upload_uuid, request.blob_uuid, publish);
}

Answer AddImage(Context& api, const Call& call, const ImageAdd& request) {
  const std::string& name = call.names.at(0);
  const NamespaceId owner = TRY(control::AdmitImage(api.control, call.caller, name, request));
  if (request.dry_run) return Respond<void>(call, {});
  const auto add = [&](const control::GivenFile& file) {
    return Respond(call, control::AddImage(api.control, call.ToRequest(), owner, name, file,
                                           request.metadata));
  };
  return WithFile(api, call, request.upload_uuid, request.blob_uuid, add);
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kListUploads, List);
  table.Add(endpoints::kCreateUpload, Create);
  table.Add(endpoints::kDeleteUpload, Delete);
  table.Add(endpoints::kFinishUpload, Publish);
  table.Add(endpoints::kAddImage, AddImage);
  table.Add(endpoints::kAppendToUpload, Append);
  table.Add(endpoints::kTruncateUpload, Truncate);
}

}  // namespace sf::api::uploads

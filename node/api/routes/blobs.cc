// SPDX-License-Identifier: Apache-2.0
// /blobs: files, read from any node that has them. Stored files are the same everywhere; of an
// image, each node may have its own. A caller may see a blob if it is a version of an artifact
// that they may see.
//
// A streamed body uses its thread until its reader has it completely, so only a few
// are sent at once, including those from other nodes. Nodes that copy files for
// themselves have a separate limit, half as high, so readers cannot delay them. Of nodes that want
// the same file at once, one gets it from here, and the others are sent to it.
#include <algorithm>
#include <memory>
#include <utility>

#include "images/blob_files.h"
#include "images/digest.h"
#include "images/growing_file.h"
#include "images/image_cache.h"
#include "images/integrity.h"
#include "node/api/forwarding/peer_blobs.h"
#include "node/api/resources.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/control/images/artifacts.h"
#include "node/http/range.h"
#include "node/http/status.h"
#include "node/types/endpoints/images.h"
#include "node/types/error.h"

namespace sf::api::blobs {
namespace {

constexpr std::size_t kPieceBytes = 256 * 1024;
constexpr std::size_t kSha512Digits = 128;

using Span = http::ByteRange;

Result<Span> AskedFor(const ByteRangeQuery& query, std::uint64_t file_bytes) {
  const auto offset = static_cast<std::uint64_t>(query.offset);
  const auto limit = static_cast<std::uint64_t>(query.limit.value_or(INT64_MAX));
  if (offset > file_bytes) {
    return Fail(Code::kInvalid, "offset {} is past the end: the blob has {} bytes", offset,
                file_bytes);
  }
  return Span{offset, std::min(limit, file_bytes - offset)};
}

/// The file is open, so it can be read to its end even if it is evicted meanwhile.
http::BodyStream FromFile(std::shared_ptr<const File> file, Span span) {
  return {span.bytes, [file = std::move(file), span](const http::ByteSink& sink) -> Result<void> {
            for (std::uint64_t done = 0; done < span.bytes;) {
              const auto count = std::min<std::uint64_t>(kPieceBytes, span.bytes - done);
              const auto piece = file->ReadAt(span.offset + done, count);
              if (!piece) return Fail(Code::kCorrupt, "{}", piece.error().message);
              if (piece->size() < count) return Fail(Code::kCorrupt, "the file was truncated");
              TRY(sink(*piece));
              done += count;
            }
            return {};
          }};
}

/// Whether a node has the bytes with the blob's digest. Of an image from a URL, nodes may have only
/// a qcow2 that they made of it.
bool HasOriginal(const StoredBlob& blob) {
  return std::ranges::any_of(blob.locations, [&](const BlobLocation& location) {
    return location.file_sha256 == blob.blob.sha256;
  });
}

http::Response Streamed(http::BodyStream stream) {
  http::Response response;
  response.content_type = "application/octet-stream";
  response.stream = std::move(stream);
  return response;
}

Result<std::vector<BlobView>> List(Context& api, const Call& call, const BlobQuery& query) {
  store::BlobFilter filter{.reader = call.caller.name_space, .with_users = true};
  if (query.node) filter.on = NodeId(*query.node);
  return ViewAll(TRY(api.store.blobs.List(filter)));
}

/// With `to_change`, not a blob that is only shared with the caller.
Result<StoredBlob> Resolve(Context& api, const Call& call, bool to_change) {
  return control::FindBlob(api.store.blobs, call.caller, call.names.at(0),
                           /*or_shared=*/!to_change);
}

Result<BlobView> Show(Context& api, const Call& call) {
  return View(TRY(control::FindBlob(api.store.blobs, call.caller, call.names.at(0),
                                    /*or_shared=*/true, /*with_users=*/true)));
}

Result<std::optional<std::string>> ShowChecksum(Context& api, const Call& call) {
  const Blob blob = TRY(Resolve(api, call, /*to_change=*/false)).blob;
  const std::string& algorithm = call.names.at(1);
  if (algorithm == "sha256") return blob.sha256;
  if (algorithm == "sha512") return blob.sha512.empty() ? std::nullopt : std::optional(blob.sha512);
  // Clients may ask for these two, and take null for a checksum that was not computed.
  if (algorithm == "sha1" || algorithm == "xxh128") return std::nullopt;
  return WrongField("algorithm", "must be sha256 or sha512");
}

Result<std::optional<BlobView>> FindDigest(Context& api, const Call& call) {
  const std::string digest = Lowered(call.names.at(0));
  if (digest.size() != kSha512Digits ||
      digest.find_first_not_of("0123456789abcdef") != std::string::npos) {
    return Fail(Code::kInvalid, "invalid SHA-512: expected {} hexadecimal digits", kSha512Digits);
  }
  store::BlobFilter filter = control::VisibleBlobs(call.caller, /*or_shared=*/true);
  filter.sha512 = digest;
  filter.with_users = true;
  const auto found = TRY(api.store.blobs.List(filter));
  if (found.empty() || !HasOriginal(found.front())) return std::nullopt;
  return View(found.front());
}

/// The file that a download reads.
struct Replica {
  BlobId blob;
  std::uint64_t bytes = 0;
  std::string sha256;                     ///< empty: unknown
  std::shared_ptr<const File> file = {};  ///< null: it is on another node
  std::filesystem::path path = {};
};

/// The blob's file on this node, unless it is absent or known to be damaged.
Result<std::optional<Replica>> OpenHere(Context& api, const Blob& blob) {
  Replica here{blob.uuid, static_cast<std::uint64_t>(blob.size), blob.sha256};
  if (blob.stored) {
    here.path = api.blobs.Find(blob.sha256).value_or("");
  } else if (const auto image = api.images.FindDigest(blob.sha256)) {
    api.images.Touch(image->sha256);
    here = {blob.uuid, image->file_bytes, image->file_sha256, nullptr, image->path};
  }
  if (here.path.empty()) return std::nullopt;
  here.file = std::make_shared<const File>(TRY(File::OpenForReading(here.path)));
  if (TRY(here.file->Size()) == here.bytes) return here;
  log::IfFailed("marking a truncated file", images::MarkDamaged(*here.file, here.path));
  return std::nullopt;
}

/// Makes the stream of a whole file fail before its last piece if its digest is wrong.
http::BodyStream Verified(Context& api, const Replica& replica, http::BodyStream stream) {
  if (stream.bytes != replica.bytes || replica.sha256.empty()) return stream;
  stream.write = [&api, replica, write = std::move(stream.write)](const http::ByteSink& sink) {
    images::Digest digest(images::DigestKind::kSha256);
    std::uint64_t sent = 0;
    Result<void> written = write([&](std::string_view piece) -> Result<void> {
      if (piece.empty()) return {};
      digest.Update(piece);
      if (sent + piece.size() == replica.bytes && digest.Finish() != replica.sha256)
        return Fail(Code::kCorrupt, "a replica of blob {} is damaged: try again", replica.blob);
      sent += piece.size();
      return sink(piece);
    });
    if (written || written.error().code != Code::kCorrupt) return written;
    if (sent > 0)
      log::IfFailed("recording a bad download",
                    control::RecordBadDownload(api.control, replica.blob));
    if (replica.file)
      log::IfFailed("marking a damaged file", images::MarkDamaged(*replica.file, replica.path));
    return written;
  };
  return stream;
}

/// The file of `blob`, also while it is still arriving here. The receiver verifies it.
Result<std::optional<http::BodyStream>> FileToCopy(Context& api, const Blob& blob) {
  if (const auto here = TRY(OpenHere(api, blob))) return FromFile(here->file, {0, here->bytes});
  const auto arriving = api.arriving.Find(blob.uuid.value);
  if (!arriving) return std::nullopt;
  return http::BodyStream{arriving->bytes, [arriving](const http::ByteSink& sink) {
                            return arriving->growing.Read(arriving->file, sink, [] {});
                          }};
}

/// Makes `stream` fail if too many others are being sent when it begins.
http::BodyStream Limited(Context& api, const Call& call, http::BodyStream stream) {
  const bool is_copy = IsPeer(call.caller);
  auto& free = is_copy ? api.copies : api.downloads;
  // A node that copies should try again or ask another node. Other clients should stop.
  const Code refusal = is_copy ? Code::kNotReady : Code::kUnavailable;
  return {stream.bytes,
          [&api, &free, refusal,
           write = std::move(stream.write)](const http::ByteSink& sink) -> Result<void> {
            if (!free.Take()) {
              return Fail(refusal, "node {} is already serving too many blobs", api.self);
            }
            Result<void> written = write(sink);
            free.GiveBack();
            return written;
          }};
}

/// Makes `stream` add an event when it begins, which it never does for HEAD. A failure of that does
/// not keep a user from their data.
http::BodyStream Recorded(Context& api, const Call& call, const Replica& replica,
                          http::BodyStream stream) {
  if (!call.caller.via.empty()) return stream;
  stream.write = [&api, caller = call.caller, actor = ActorScope::Current(), blob = replica.blob,
                  is_part = stream.bytes != replica.bytes,
                  write = std::move(stream.write)](const http::ByteSink& sink) {
    const ActorScope acting(actor);
    log::IfFailed("recording a download",
                  control::RecordDownload(api.control, caller, blob, is_part));
    return write(sink);
  };
  return stream;
}

/// Sends it to another node, but to one at a time.
http::Response Copy(Context& api, const Call& call, const Blob& blob, http::BodyStream file) {
  const auto receiver = std::make_shared<const NodeId>(call.caller.via);
  {
    const std::lock_guard lock(api.receivers_mutex);
    std::erase_if(api.receivers, [](const auto& one) { return one.second.expired(); });
    auto& place = api.receivers[blob.uuid];
    if (const auto other = place.lock()) {
      http::Response refusal = http::ErrorResponse(
          http::ToStatus(Code::kNotReady),
          fmt::format("node {} is downloading this blob from here and will pass it on", *other));
      refusal.headers.emplace_back(kReceivers, other->value);
      return refusal;
    }
    place = receiver;
  }
  file.write = [receiver, write = std::move(file.write)](const http::ByteSink& sink) {
    return write(sink);
  };
  return Streamed(Limited(api, call, std::move(file)));
}

/// Answers with the part of a file that the query and Range ask for.
Answer Send(Context& api, const Call& call, const ByteRangeQuery& query, const Replica& replica,
            const std::function<Result<http::BodyStream>(Span)>& read) {
  const Span asked = TRY(AskedFor(query, replica.bytes));
  const std::string tag = replica.sha256.empty() ? "" : fmt::format("\"{}\"", replica.sha256);
  if (call.request.HasCached(tag)) return NotModified(tag);
  const auto range = http::RangeOf(call.request, asked.bytes, tag);
  if (range && range->bytes == 0) {
    auto refusal = http::ErrorResponse(
        416, fmt::format("the range is past the end: the blob has {} bytes", asked.bytes));
    refusal.headers = {{"Content-Range", fmt::format("bytes */{}", asked.bytes)}};
    return refusal;
  }
  const Span span = range ? Span{asked.offset + range->offset, range->bytes} : asked;
  // Clients resume a download that has broken off, and would keep its wrong bytes.
  if (span.offset > 0 && TRY(api.store.blob_copies.HadBadDownload(replica.blob))) {
    return Fail(Code::kConflict,
                "cannot resume: a recent download of blob {} read a damaged replica; download it "
                "again from the start",
                replica.blob);
  }
  http::BodyStream stream = Recorded(api, call, replica, Verified(api, replica, TRY(read(span))));
  http::Response response = Streamed(Limited(api, call, std::move(stream)));
  response.headers = {{"Accept-Ranges", "bytes"}};
  if (!tag.empty()) response.headers.emplace_back("ETag", tag);
  if (!range) return response;
  response.status = 206;
  response.headers.emplace_back(
      "Content-Range",
      fmt::format("bytes {}-{}/{}", range->offset, range->offset + range->bytes - 1, asked.bytes));
  return response;
}

// A blob's file can have another length on each node. The range is for the file that is read.
Answer Data(Context& api, const Call& call, const ByteRangeQuery& query) {
  const StoredBlob stored = TRY(Resolve(api, call, /*to_change=*/false));
  if (IsPeer(call.caller)) {
    if (auto file = TRY(FileToCopy(api, stored.blob)))
      return Copy(api, call, stored.blob, *std::move(file));
  }
  if (const auto here = TRY(OpenHere(api, stored.blob))) {
    return Send(api, call, query, *here,
                [file = here->file](Span span) -> Result<http::BodyStream> {
                  return FromFile(file, span);
                });
  }
  for (const BlobLocation& location : stored.locations) {
    if (location.node == api.self || !api.forward.CanReach(location.node)) continue;
    const Replica there{stored.blob.uuid, static_cast<std::uint64_t>(location.bytes),
                        location.file_sha256};
    return Send(api, call, query, there, [&](Span span) {
      // Without a limit, a wrong size in the row shows.
      http::Request part = call.request;
      part.body.clear();
      part.target = fmt::format("{}?offset={}", part.path, span.offset);
      if (std::cmp_less(span.offset + span.bytes, location.bytes))
        part.target += fmt::format("&limit={}", span.bytes);
      return api.forward.Stream(location.node, {part, call.caller, {}, {}, {}}, span.bytes);
    });
  }
  return Fail(Code::kUnavailable, "blob {} is on {}", stored.blob.uuid,
              OutOfReach(stored.locations));
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Resolve(api, call, /*to_change=*/call.request.method != "GET"));
  return Annotated{store::kBlobMetadata, found.blob.uuid.value, found.metadata,
                   /*is_instance=*/false, found.holder};
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kListBlobs, List);
  table.Add(endpoints::kGetBlob, Show);
  table.Add(endpoints::kDownloadBlob, Data);
  table.Add(endpoints::kGetBlobChecksum, ShowChecksum);
  table.Add(endpoints::kFindBlob, FindDigest);
  AddMetadataRoutes<FindMetadata>(table, endpoints::kBlobMetadata);
}

}  // namespace sf::api::blobs

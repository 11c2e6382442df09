// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/types/artifact.h"
#include "node/types/endpoints/any_object.h"
#include "node/types/endpoints/endpoint.h"
#include "node/types/image.h"
#include "node/types/image_request.h"
#include "node/types/image_save.h"
#include "node/types/scope.h"
#include "node/types/upload.h"

namespace sf::endpoints {

inline constexpr Endpoint<ImageQuery, std::vector<ImageView>> kListImageNames = {
    {.id = "listImageNames",
     .method = kGet,
     .path = "/images",
     .summary = "List the images that a disk can be based on. A bare name resolves to the first "
                "of: a short name, your label, your upload, an image that your parent or system "
                "shares, a fallback short name.",
     .is_scoped = true}};

inline constexpr Endpoint<Scope, ImageView> kGetImage = {
    {.id = "getImage",
     .method = kGet,
     .path = "/images/{name}",
     .summary = "Resolve a name to an image. A 404 lists similar names.",
     .is_scoped = true}};

inline constexpr Endpoint<ImageAdd, ImageView> kAddImage = {
    {.id = "addImage",
     .method = kPut,
     .path = "/images/{name}",
     .summary =
         "Store a disk image under a name. An existing name gets a new version. 406 while the file "
         "is being inspected: retry the request. 409 if the file is not a disk image.",
     .repeat = Repeat::kSafe,
     .is_scoped = true,
     .errors = {406, 409, 507}}};

inline constexpr Endpoint<ImageSave, ImageSaveView> kSaveImage = {
    {.id = "saveImage",
     .method = kPost,
     .path = "/instances/{ref}/image-saves",
     .summary = "Save a disk as an image. The instance's node copies it in the background, and "
                "leaves no snapshot. 409 while a snapshot of the instance is in progress.",
     .errors = {406, 409, 507}}};

inline constexpr Endpoint<Empty, std::vector<ImageSaveView>> kListImageSaves = {
    {.id = "listImageSaves",
     .method = kGet,
     .path = "/instances/{ref}/image-saves",
     .summary = "List the saves that are in progress or have recently failed. A save leaves the "
                "list when its image has the new version."}};

inline constexpr Endpoint<ArtifactQuery, std::vector<ArtifactView>> kListArtifacts = {
    {.id = "listArtifacts",
     .method = kGet,
     .path = "/artifacts",
     .summary = "List the artifacts that you can use; with node, only those on that node",
     .is_scoped = true}};

inline constexpr Endpoint<CacheRequest, ArtifactView> kCacheArtifact = {
    {.id = "cacheArtifact",
     .method = kPost,
     .path = "/artifacts",
     .summary = "Fetch a file from a URL, or check the URL for a newer version. Any file is "
                "accepted; whether it is an image is checked when a disk is created from it. With "
                "shared, an existing artifact is shared, too.",
     .is_scoped = true,
     .errors = {403, 404}}};

inline constexpr Endpoint<DeleteAllRequest, std::vector<std::string>> kDeleteAllArtifacts = {
    {.id = "deleteAllArtifacts",
     .method = kDelete,
     .path = "/artifacts",
     .summary = "Delete all artifacts of a namespace, and its unfinished uploads; returns the "
                "UUIDs of the artifacts",
     .is_scoped = true,
     .example = R"(["44bb2c5e-6d0e-4b06-8f07-0b3b1f0f7a01"])"}};

inline constexpr Endpoint<Empty, ArtifactView> kGetArtifact = {{.id = "getArtifact",
                                                                .method = kGet,
                                                                .path = "/artifacts/{ref}",
                                                                .summary = "Get an artifact"}};

inline constexpr Endpoint<Empty, ArtifactView> kDeleteArtifact = {
    {.id = "deleteArtifact",
     .method = kDelete,
     .path = "/artifacts/{ref}",
     .summary = "Delete an artifact. Instances that use its files keep them."}};

inline constexpr Endpoint<Empty, std::vector<VersionView>> kListArtifactVersions = {
    {.id = "listArtifactVersions",
     .method = kGet,
     .path = "/artifacts/{ref}/versions",
     .summary = "List the versions of an artifact, oldest first"}};

inline constexpr Endpoint<MaxVersionsRequest, void> kSetMaxVersions = {
    {.id = "setMaxVersions",
     .method = kPost,
     .path = "/artifacts/{ref}/versions",
     .summary = "Set how many versions are kept; the oldest are deleted"}};

inline constexpr Endpoint<Empty, ArtifactView> kDeleteArtifactVersion = {
    {.id = "deleteArtifactVersion",
     .method = kDelete,
     .path = "/artifacts/{ref}/versions/{index}",
     .summary = "Delete a version. An artifact without versions is deleted."}};

inline constexpr Endpoint<Empty, ArtifactView> kShareArtifact = {
    {.id = "shareArtifact",
     .method = kPost,
     .path = "/artifacts/{ref}/share",
     .summary = "Share an artifact: system shares with all namespaces, and a namespace with a "
                "budget shares with its children. Versions before the newest stay private.",
     .errors = {403}}};

inline constexpr Endpoint<Empty, ArtifactView> kUnshareArtifact = {
    {.id = "unshareArtifact",
     .method = kPost,
     .path = "/artifacts/{ref}/unshare",
     .summary = "Stop sharing an artifact",
     .errors = {403}}};

inline constexpr Endpoint<Empty, std::vector<UploadView>> kListUploads = {
    {.id = "listUploads",
     .method = kGet,
     .path = "/upload",
     .summary = "List your unfinished uploads"}};

inline constexpr Endpoint<UploadCreate, UploadView> kCreateUpload = {
    {.id = "createUpload",
     .method = kPost,
     .path = "/upload",
     .summary = "Start an upload. The node that receives this request stores the data. With size "
                "and name, errors that POST /artifacts/upload/{name} would return are reported "
                "before the data is sent.",
     .errors = {403, 404, 413, 507}}};

inline constexpr Endpoint<Empty, void> kDeleteUpload = {
    {.id = "deleteUpload",
     .method = kDelete,
     .path = "/upload/{uuid}",
     .summary = "Delete an upload and its data. 409 while data is being received.",
     .errors = {409},
     .latency = Latency::kTransfer}};

inline constexpr Endpoint<AppendQuery, std::int64_t> kAppendToUpload = {
    {.id = "appendToUpload",
     .method = kPost,
     .path = "/upload/{uuid}",
     .summary = "Append data of any size; returns the new size",
     .form = Form::kBytes,
     .errors = {409, 413, 507},
     .example = R"(2097152)",
     .latency = Latency::kTransfer}};

inline constexpr Endpoint<Empty, void> kTruncateUpload = {
    {.id = "truncateUpload",
     .method = kPost,
     .path = "/upload/{uuid}/truncate/{offset}",
     .summary = "Truncate the upload to this size",
     .form = Form::kRead,
     .errors = {409},
     .latency = Latency::kTransfer}};

inline constexpr Endpoint<UploadFinish, ArtifactView> kFinishUpload = {
    {.id = "finishUpload",
     .method = kPost,
     .path = "/artifacts/upload/{name}",
     .summary = "Add an upload or an existing blob as the newest version of an artifact",
     .is_scoped = true,
     .errors = {409, 507}}};

inline constexpr Endpoint<LabelRequest, ArtifactView> kSetLabel = {
    {.id = "setLabel",
     .method = kPost,
     .path = "/label/{name}",
     .summary = "Set a label for a blob. Disks use it as label:NAME.",
     .errors = {507}}};

inline constexpr Endpoint<Empty, ArtifactView> kGetLabel = {{.id = "getLabel",
                                                             .method = kGet,
                                                             .path = "/label/{name}",
                                                             .summary = "Get one of your labels"}};

inline constexpr Endpoint<Empty, ArtifactView> kDeleteLabel = {
    {.id = "deleteLabel",
     .method = kDelete,
     .path = "/label/{name}",
     .summary = "Delete a label. The blob is kept while something else uses it."}};

inline constexpr Endpoint<LabelRequest, ArtifactView> kSetLabelInNamespace = {
    {.id = "setLabelInNamespace",
     .method = kPost,
     .path = "/label/{namespace}/{name}",
     .summary = "Set a label in a namespace",
     .errors = {507}}};

inline constexpr Endpoint<Empty, ArtifactView> kGetLabelInNamespace = {
    {.id = "getLabelInNamespace",
     .method = kGet,
     .path = "/label/{namespace}/{name}",
     .summary = "Get a label in a namespace"}};

inline constexpr Endpoint<Empty, ArtifactView> kDeleteLabelInNamespace = {
    {.id = "deleteLabelInNamespace",
     .method = kDelete,
     .path = "/label/{namespace}/{name}",
     .summary = "Delete a label in a namespace"}};

inline constexpr Endpoint<BlobQuery, std::vector<BlobView>> kListBlobs = {
    {.id = "listBlobs",
     .method = kGet,
     .path = "/blobs",
     .summary = "List all blobs, or those on one node",
     .access = Access::kAdmin}};

inline constexpr Endpoint<Empty, BlobView> kGetBlob = {
    {.id = "getBlob", .method = kGet, .path = "/blobs/{uuid}", .summary = "Get a blob"}};

inline constexpr Endpoint<ByteRangeQuery, Bytes> kDownloadBlob = {
    {.id = "downloadBlob",
     .method = kGet,
     .path = "/blobs/{uuid}/data",
     .summary =
         "Download a blob from any node that has it. The Range header may request a single range",
     .has_etag = true,
     .media_type = "application/octet-stream",
     .latency = Latency::kTransfer}};

inline constexpr Endpoint<Empty, std::optional<std::string>> kGetBlobChecksum = {
    {.id = "getBlobChecksum",
     .method = kGet,
     .path = "/blobs/{uuid}/checksum/{algorithm}",
     .summary = "Get a checksum of the blob as it was uploaded or fetched. Null for sha1 and "
                "xxh128, which are not computed",
     .example = R"("7b309ae13ec662a003790bcd6085b6bd5495479d21adf328373dee2fc6434704")",
     .latency = Latency::kTransfer}};

inline constexpr Endpoint<Empty, std::optional<BlobView>> kFindBlob = {
    {.id = "findBlob",
     .method = kGet,
     .path = "/blob_checksums/sha512/{digest}",
     .summary = "Find the blob with this SHA-512; null if there is none"}};

inline constexpr auto kListArtifactEvents = EventsAt("/artifacts/{ref}/events");
inline constexpr auto kArtifactMetadata = MetadataAt("/artifacts/{ref}/metadata/{key}");

inline constexpr auto kBlobMetadata = MetadataAt("/blobs/{uuid}/metadata/{key}");

}  // namespace sf::endpoints

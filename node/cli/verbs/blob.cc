// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/verb.h"
#include "node/cli/files/download.h"
#include "node/types/endpoints/images.h"

namespace sf::cli {

Noun BlobNoun() {
  const Parameter blob = {"blob", "its UUID"};
  Verb download = MakeVerb("download", endpoints::kGetBlob, "Download a blob to a new file.",
                           "download UUID disk.qcow2", Nothing(),
                           {blob, {"destination", "local file to create"}});
  download.finish = [](ApiClient& client, const Arguments& given,
                       std::string& answer) -> Result<void> {
    return DownloadBlob(client, TRY(ParseAnswer<BlobView>(answer)), Text(given, "destination"));
  };
  return {
      "blob",
      "The files of artifacts",
      &ListNames<endpoints::kListBlobs, &BlobView::uuid>,
      {MakeVerb("list", endpoints::kListBlobs, "List blobs; for administrators.", "list",
                Table({{"UUID", &BlobView::uuid},
                       {"BYTES", &BlobView::size},
                       {"FORMAT", &BlobView::file_format},
                       {"ON", &BlobView::locations},
                       {"USES", &BlobView::reference_count},
                       {"LAST USED", &BlobView::last_used, Format::kTime}}),
                {{"-n,--node", "only blobs stored on this node", &BlobQuery::node}}),
       MakeVerb("show", endpoints::kGetBlob, "Show a blob.", "show UUID",
                Record({{"UUID", &BlobView::uuid},
                        {"State", &BlobView::state},
                        {"Bytes", &BlobView::size},
                        {"Virtual bytes", &BlobView::virtual_size},
                        {"Format", &BlobView::file_format},
                        {"Fetched", &BlobView::fetched_at, Format::kTime},
                        {"Last used", &BlobView::last_used, Format::kTime},
                        {"Uses", &BlobView::reference_count},
                        {"On", &BlobView::locations},
                        {"Instances", &BlobView::instances},
                        {"Adds to", &BlobView::depends_on},
                        {"SHA-512", &BlobView::sha512},
                        {"Metadata", &BlobView::metadata}}),
                {blob}),
       download, SetMetadataVerb("blob", endpoints::kBlobMetadata, "set-metadata UUID owner ops"),
       DeleteMetadataVerb("blob", endpoints::kBlobMetadata, "delete-metadata UUID owner")}};
}

}  // namespace sf::cli

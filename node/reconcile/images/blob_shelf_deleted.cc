// SPDX-License-Identifier: Apache-2.0
// Removes a blob's files from this node after its owners have deleted the blob.
#include <ranges>

#include "node/reconcile/images/blob_shelf.h"
#include "node/store/images/deleted_blobs.h"
#include "node/store/tombstones.h"

namespace sf::reconcile {

// An image that a URL has delivered stays in the cache, for the next request of that URL.
Result<void> BlobShelf::RemoveEnded(const store::FreshRows& rows) {
  const std::vector<images::ImageRecord> held = cache_.HeldWithoutUrl();
  const std::set<std::string> known = TRY(store_.blobs.StoredAmong(
      held | std::views::transform(&images::ImageRecord::sha256) | std::ranges::to<std::vector>()));
  std::optional<std::set<std::string>> in_use;
  for (const images::ImageRecord& image : held) {
    // An older tombstone is about an earlier upload of the same bytes.
    const double idle_s = images::UnixNow() - image.last_used;
    if (known.contains(image.sha256) ||
        !TRY(store::HasTombstone(store_.database, image.sha256, idle_s)))
      continue;
    if (!in_use) in_use = TRY(ImagesInUse(rows));
    if (!in_use->contains(image.sha256)) TRY(cache_.RemoveIfIdle(image));
  }
  // The images come first, because one may be a second name of its blob's file.
  TRY(disposal_.RemoveEndedBlobs(rows));
  return CountDeleted();
}

Result<void> BlobShelf::CountDeleted() {
  deleted_bytes_ = TRY(store::BytesOfDeletedBlobs(store_.database, settings_.self));
  return {};
}

}  // namespace sf::reconcile

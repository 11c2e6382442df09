// SPDX-License-Identifier: Apache-2.0
// These functions of BlobShelf verify replicas, and record the damaged ones.
#include <algorithm>
#include <thread>

#include "images/integrity.h"
#include "node/reconcile/images/blob_shelf.h"
#include "node/reconcile/images/damage_events.h"

namespace sf::reconcile {

Result<bool> BlobShelf::Verify(const std::filesystem::path& file, const std::stop_token& stop) {
  auto good = images::VerifyFile(file, [&](std::uint64_t /*bytes*/) -> Result<void> {
    if (!stop.stop_requested()) return {};
    return Fail(Code::kUnavailable, "the verification of {} was stopped", file.string());
  });
  if (good == false) TRY(RecordDamage());
  return good;
}

Result<std::set<std::filesystem::path>> BlobShelf::RecordDamage() {
  const std::lock_guard lock(damage_mutex_);
  const std::filesystem::path storage = settings_.folder.parent_path();
  const auto files = images::DamagedFiles(storage);
  std::set<std::filesystem::path> now(files.begin(), files.end());
  if (now == damaged_) return now;
  TRY(RecordHeld());
  TRY(AddDamageEvents(store_, storage, damaged_, now));
  damaged_ = now;
  return now;
}

Result<std::vector<std::filesystem::path>> BlobShelf::BasesInUse() const {
  std::vector<std::filesystem::path> bases;
  for (const std::string& sha256 : TRY(store_.blob_copies.BasesOn(settings_.self))) {
    if (const auto file = files_.Find(sha256)) bases.push_back(*file);
  }
  return bases;
}

Result<bool> BlobShelf::AskOthersToVerify(const BlobId& blob) {
  const bool is_news = TRY(store_.blob_copies.AskToVerify(blob, settings_.self));
  if (is_news) std::ranges::for_each(TRY(store_.blob_copies.Verifying(blob)), wake_other_);
  return is_news;
}

// A request of a user may be waiting for the space. If the others need longer, its retry succeeds.
Result<void> BlobShelf::AwaitVerification(const std::vector<BlobId>& blobs) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  for (const BlobId& blob : blobs) {
    while (std::chrono::steady_clock::now() < deadline &&
           !TRY(store_.blob_copies.Verifying(blob)).empty())
      std::this_thread::sleep_for(std::chrono::milliseconds(250));
  }
  return {};
}

}  // namespace sf::reconcile

// SPDX-License-Identifier: Apache-2.0
#include "node/store/cache/picture_file.h"

#include <string>
#include <utility>

#include "node/base/file.h"
#include "node/base/log.h"
#include "node/store/cache/picture_text.h"

namespace sf::store {
namespace {

constexpr const char* kPictureFileName = "picture.json";

Result<Picture> ReadPicture(const std::filesystem::path& path) {
  const File file = TRY(File::OpenForReading(path));
  const std::uint64_t size = TRY(file.Size());
  return ParsePicture(TRY(file.ReadAt(0, size)));
}

}  // namespace

PictureFile::PictureFile(const std::filesystem::path& folder) : path_(folder / kPictureFileName) {}

Result<void> PictureFile::Save(const Picture& picture) {
  if (picture.changes == (saved_ ? saved_->changes : 0)) return {};
  const std::uint64_t end = whole_bytes_ + appended_bytes_;
  auto file = File::OpenForWriting(path_);
  // Another size means that a write has failed, or that somebody has replaced the file.
  if (!saved_ || appended_bytes_ > whole_bytes_ || !file || file->Size() != end)
    return Rewrite(picture);
  const std::string changes = ChangesToText(*saved_, picture);
  TRY(file->WriteAt(end, changes));
  TRY(file->Sync());
  appended_bytes_ += changes.size();
  saved_ = picture;
  return {};
}

Result<void> PictureFile::Rewrite(const Picture& picture) {
  const std::string text = ToText(picture);
  saved_.reset();  // After a failure, the file may be either one.
  TRY(WriteWhole(path_, text, Readable::kByOwner, Durability::kLasting));
  whole_bytes_ = text.size();
  appended_bytes_ = 0;
  saved_ = picture;
  return {};
}

Picture RecallPicture(const std::filesystem::path& folder) {
  const std::filesystem::path path = folder / kPictureFileName;
  auto picture = ReadPicture(path);
  if (picture) return *std::move(picture);
  if (picture.error().code != Code::kNotFound) {
    log::Warn("the last picture of the rows is ignored file={} error={}", path.string(),
              picture.error().message);
  }
  return {};
}

}  // namespace sf::store

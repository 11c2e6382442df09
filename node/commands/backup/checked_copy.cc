// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/checked_copy.h"

#include <cstdint>
#include <string_view>
#include <utility>

#include "images/digest.h"

namespace sf {

FileSource SourceOfFile(std::filesystem::path path) {
  return [path = std::move(path)](const http::ByteSink& sink) -> Result<void> {
    constexpr std::size_t kPieceBytes = 128 << 10;
    const File file = TRY(File::OpenForReading(path));
    for (std::uint64_t at = 0;; at += kPieceBytes) {
      const std::string piece = TRY(file.ReadAt(at, kPieceBytes));
      if (piece.empty()) return {};
      TRY(sink(piece));
    }
  };
}

Result<void> CopyChecked(const FileSource& source, const std::string& sha256,
                         const std::filesystem::path& target, Readable readable) {
  const auto fill = [&](File& file) -> Result<void> {
    images::Digest digest(images::DigestKind::kSha256);
    std::uint64_t done = 0;
    const http::ByteSink append = [&](std::string_view piece) -> Result<void> {
      TRY(file.WriteAt(done, piece));
      digest.Update(piece);
      done += piece.size();
      return {};
    };
    TRY(source(append));
    if (digest.Finish() == sha256) return {};
    return Fail(Code::kCorrupt, "the file is damaged: its SHA-256 is not {}", sha256);
  };
  return WriteWhole(target, fill, readable, Durability::kLasting);
}

}  // namespace sf

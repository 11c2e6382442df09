// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/file_tree.h"

#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "node/base/check.h"
#include "node/base/file.h"
#include "node/base/text.h"

namespace sf::cli {

namespace fs = std::filesystem;

ByteSource BytesOf(int file, std::string name, std::uintmax_t most) {
  return [file, most, shown = std::move(name)](const ByteSink& sink) -> Result<void> {
    std::string piece(std::min<std::uintmax_t>(most, 128 << 10), '\0');
    for (std::uintmax_t left = most; left > 0;) {
      const ssize_t count =
          ::read(file, piece.data(), std::min<std::uintmax_t>(left, piece.size()));
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) return FailErrno("read", shown);
      if (count == 0) break;
      const std::string_view bytes(piece.data(), static_cast<std::size_t>(count));
      TRY(sink(bytes));
      left -= bytes.size();
    }
    return {};
  };
}

ContentDigest::ContentDigest() : state_(std::make_unique<crypto_generichash_state>()) {
  SF_CHECK(sodium_init() >= 0);  // It chooses the quickest code for this processor.
  crypto_generichash_init(state_.get(), nullptr, 0, crypto_generichash_BYTES);
}

ContentDigest::~ContentDigest() = default;

void ContentDigest::Add(std::string_view bytes) {
  crypto_generichash_update(state_.get(), reinterpret_cast<const unsigned char*>(bytes.data()),
                            bytes.size());
}

std::string ContentDigest::Finish() {
  std::array<unsigned char, crypto_generichash_BYTES> digest{};
  crypto_generichash_final(state_.get(), digest.data(), digest.size());
  return ToHex(digest);
}

Result<std::string> DigestOfFile(const fs::path& file) {
  constexpr std::size_t kPieceBytes = 128 << 10;
  const File opened = TRY(File::OpenForReading(file));
  ContentDigest digest;
  for (std::uint64_t done = 0;; done += kPieceBytes) {
    const std::string piece = TRY(opened.ReadAt(done, kPieceBytes));
    digest.Add(piece);
    if (piece.size() < kPieceBytes) return digest.Finish();
  }
}

fs::file_type TypeOfMode(unsigned mode) {
  switch (mode & S_IFMT) {
    case S_IFREG: return fs::file_type::regular;
    case S_IFDIR: return fs::file_type::directory;
    case S_IFLNK: return fs::file_type::symlink;
    case S_IFIFO: return fs::file_type::fifo;
    case S_IFSOCK: return fs::file_type::socket;
    case S_IFBLK: return fs::file_type::block;
    case S_IFCHR: return fs::file_type::character;
    default: return fs::file_type::unknown;
  }
}

Result<FileFacts> ReadFileFacts(const fs::path& path) {
  std::error_code error;
  const fs::file_status status = fs::symlink_status(path, error);
  if (!fs::exists(status)) return FileFacts();
  FileFacts facts{status.type()};
  if (fs::is_symlink(status)) {
    facts.content = fs::read_symlink(path, error);
    return facts;
  }
  facts.mode = static_cast<unsigned>(status.permissions() & fs::perms::all);
  if (fs::is_regular_file(status)) {
    facts.size = fs::file_size(path, error);
    facts.content = TRY(DigestOfFile(path));
  }
  return facts;
}

Result<void> ReadFileTree(const fs::path& folder, const fs::path& path, FileTree& tree) {
  const FileFacts facts = TRY(ReadFileFacts(folder / path));
  if (facts.type != fs::file_type::none) tree[path] = facts;
  if (facts.type != fs::file_type::directory) return {};
  for (const fs::path& entry : ListFolder(folder / path))
    TRY(ReadFileTree(folder, (path / entry.filename()).lexically_normal(), tree));
  return {};
}

}  // namespace sf::cli

// SPDX-License-Identifier: Apache-2.0
#include "node/cli/file_tree.h"

#include <sodium.h>

#include <array>
#include <system_error>

#include "node/base/check.h"
#include "node/base/file.h"
#include "node/base/text.h"

namespace sf::cli {

namespace fs = std::filesystem;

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

Result<void> ReadFileTree(const fs::path& folder, const fs::path& path, FileTree& tree) {
  const fs::path whole = folder / path;
  std::error_code error;
  const fs::file_status status = fs::symlink_status(whole, error);
  if (!fs::exists(status)) return {};
  FileFacts& facts = tree[path];
  facts.type = status.type();
  if (fs::is_symlink(status)) {
    facts.content = fs::read_symlink(whole, error);
    return {};
  }
  facts.mode = static_cast<unsigned>(status.permissions() & fs::perms::all);
  if (fs::is_regular_file(status)) {
    facts.size = fs::file_size(whole, error);
    facts.content = TRY(DigestOfFile(whole));
  } else if (fs::is_directory(status)) {
    for (const fs::path& entry : ListFolder(whole))
      TRY(ReadFileTree(folder, (path / entry.filename()).lexically_normal(), tree));
  }
  return {};
}

}  // namespace sf::cli

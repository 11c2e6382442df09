// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "images/digest.h"
#include "images/qcow2.h"
#include "node/base/file.h"
#include "node/base/result.h"

// Carries a sparse file, or only its changes, to another node. The stream has the size of the file,
// then each extent with its offset and its length, and in the end the SHA-256 of all that.
//
// Thread: worker or HTTP (blocks).
namespace sf::images {

class FileSender {
 public:
  /// Sends all of the file. If a guest writes to it meanwhile, the copy is of no use until it has
  /// got the Changes() since a bitmap that is older than this call.
  static Result<FileSender> Whole(const std::filesystem::path& path);
  /// Sends what may have changed in an overlay: see ChangedExtents(). Without a complete bitmap,
  /// that is all of it. kUnavailable if a QEMU can write to the file. None can while the sender
  /// exists.
  static Result<FileSender> Changes(const std::filesystem::path& overlay, std::string_view bitmap);
  /// Sends an empty file.
  FileSender() = default;

  std::uint64_t stream_bytes() const;
  Result<void> Send(const std::function<Result<void>(std::string_view)>& sink) const;

 private:
  struct Piece {
    Extent extent;
    bool is_hole = false;
  };

  static Result<FileSender> Open(const std::filesystem::path& path);
  Result<void> Add(Extent extent);

  std::shared_ptr<const File> file_;
  std::uint64_t size_ = 0;
  std::vector<Piece> pieces_;
};

/// Applies such a stream to a file. It may be applied again after a failure.
class FileReceiver {
 public:
  /// `is_new`: the file is empty, so its holes need no work.
  FileReceiver(File file, bool is_new) : file_(std::move(file)), is_new_(is_new) {}

  Result<void> Add(std::string_view bytes);
  /// Flushes the file. kCorrupt if the stream was incomplete or damaged.
  Result<void> Finish();

 private:
  Result<void> TakeHeader();
  Result<void> MakeHole(Extent hole);

  File file_;
  const bool is_new_;
  Digest digest_{DigestKind::kSha256};
  std::string header_;  ///< It collects the next header, and in the end the digest.
  bool has_size_ = false;
  bool has_ended_ = false;
  std::uint64_t size_ = 0;
  Extent rest_;  ///< of the present extent
};

}  // namespace sf::images

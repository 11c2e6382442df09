// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "node/base/architecture.h"
#include "node/base/result.h"
#include "templates/render.h"

namespace sf::images {

/// An empty disk.
struct BlankDisk {};

/// An image at a URL, which ImageCache fetches.
struct ImageUrl {
  std::string url;                         ///< http or https, without a fragment
  std::optional<std::string> sha256;       ///< of the bytes that the server sends, lower case
  std::optional<std::string> sha512 = {};  ///< likewise; at most one of the two is set

  /// Whether the content is fixed, and not only its source.
  bool pinned() const { return sha256 || sha512; }
  /// Whether bytes with these digests have the checksum that the URL asks for, if it asks for one.
  bool Accepts(const std::string& their_sha256, const std::string& their_sha512) const {
    return sha256.value_or(their_sha256) == their_sha256 &&
           sha512.value_or(their_sha512) == their_sha512;
  }
};

/// An image that is stored in the cloud itself.
struct StoredImage {
  enum class Kind { kLabel, kUpload, kSnapshot, kArtifact, kBlob };
  Kind kind = Kind::kLabel;
  std::string namespace_name;  ///< empty: the caller's (label:NAME), or not needed
  std::string name;            ///< a name, or the UUID of an artifact or of a blob
};

/// A word such as debian:13, which may be in images.conf.
struct ShortName {};

using ImageRef = std::variant<BlankDisk, ImageUrl, StoredImage, ShortName>;

struct VendorImage : ImageUrl {
  /// A stored image of the same name comes first. Users may have had one before the name was added.
  bool is_fallback = false;
};

/// The URLs of images.conf, by names in lower case.
using ShortNames = std::map<std::string, VendorImage>;
Result<ShortNames> ReadShortNames(const Templates& templates, Architecture architecture);

/// Parses the `base` of a disk. The error says what is wrong with it (kInvalid).
///
/// A URL must not have a user name or password, because everybody who can see the artifact that is
/// made from it also sees the URL.
Result<ImageRef> ParseImageRef(std::string_view base);

/// The same, but accepts only a URL or one of `names`.
Result<ImageUrl> ParseImageUrl(std::string_view text, const ShortNames& names = {});

/// The name of a blob's image in the database: its URL is sf://blob/<uuid>, which cannot be
/// fetched, and the cache finds it by its checksum. So make it only of a blob that the user may
/// read.
ImageUrl BlobSource(const std::string& uuid, const std::string& sha256);
/// The UUID, if `image` was made by BlobSource().
std::optional<std::string> BlobOf(const ImageUrl& image);

/// Parses the source of a disk, as ToString() wrote it: a URL, or a BlobSource().
Result<ImageUrl> ParseImageSource(std::string_view text);

/// The text that ParseImageUrl() parses back to `image`. It is the image's name in the database.
std::string ToString(const ImageUrl& image);

}  // namespace sf::images

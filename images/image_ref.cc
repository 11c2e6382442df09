// SPDX-License-Identifier: Apache-2.0
#include "images/image_ref.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "node/base/number.h"
#include "node/base/text.h"

namespace sf::images {
namespace {

constexpr std::size_t kMaxBytes = 2048;
constexpr std::string_view kSha256 = "sha256=";
constexpr std::string_view kSha512 = "sha512=";
constexpr std::string_view kBlob = "sf://blob/";

bool IsHexDigit(char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); }

/// Removes the text up to `separator`, and the separator, from `rest`. Returns the text; all of it
/// if there is no separator.
std::string_view TakeUntil(std::string_view& rest, char separator) {
  const auto end = std::min(rest.find(separator), rest.size());
  const std::string_view taken = rest.substr(0, end);
  rest.remove_prefix(std::min(end + 1, rest.size()));
  return taken;
}

Result<ImageRef> ParseStored(std::string_view base) {
  std::string_view rest = base.substr(std::string_view("sf://").size());
  const std::string_view word = TakeUntil(rest, '/');
  StoredImage image;
  if (word == "label" || word == "upload") {
    image.kind = word == "label" ? StoredImage::Kind::kLabel : StoredImage::Kind::kUpload;
    image.namespace_name = TakeUntil(rest, '/');
    if (image.namespace_name.empty() || rest.empty()) {
      return Fail(Code::kInvalid, "disk base '{}': expected sf://{}/NAMESPACE/NAME", base, word);
    }
  } else if (word == "artifact" || word == "snapshot" || word == "blob") {
    image.kind = word == "artifact"   ? StoredImage::Kind::kArtifact
                 : word == "snapshot" ? StoredImage::Kind::kSnapshot
                                      : StoredImage::Kind::kBlob;
    if (rest.empty()) {
      return Fail(Code::kInvalid, "disk base '{}': expected sf://{}/UUID", base, word);
    }
  } else {
    return Fail(Code::kInvalid,
                "disk base '{}': expected artifact, label, upload, snapshot or blob after sf://",
                base);
  }
  image.name = rest;
  return image;
}

Result<void> CheckAuthority(std::string_view base, std::string_view authority) {
  if (authority.contains('@')) {
    return Fail(Code::kInvalid, "a disk base must not contain a user name or password in its URL");
  }
  std::string_view host = authority;
  std::string_view port;
  const auto colon = authority.rfind(':');
  if (colon != std::string_view::npos && authority.find(']', colon) == std::string_view::npos) {
    host = authority.substr(0, colon);
    port = authority.substr(colon + 1);
    const unsigned number = ToNumber<unsigned>(port).value_or(0);
    if (number < 1 || number > 65535) {
      return Fail(Code::kInvalid, "disk base '{}': '{}' is not a port number", base, port);
    }
  }
  if (host.empty()) return Fail(Code::kInvalid, "disk base '{}': the URL has no host", base);
  return {};
}

Result<ImageRef> ParseUrl(std::string_view base) {
  std::string_view fragment = base;
  const std::string_view url = TakeUntil(fragment, '#');
  std::string_view rest = url;
  const auto scheme_end = url.find("://");
  const std::string scheme = Lowered(url.substr(0, std::min(scheme_end, url.size())));
  if (scheme_end == std::string_view::npos) {
    if (!base.contains('/')) return ShortName{};
    return Fail(Code::kInvalid,
                "disk base '{}' is not a URL; specify an http:// or https:// URL, a short name, "
                "label:NAME or sf://..., or upload the file first with sf image add",
                base);
  }
  if (scheme != "http" && scheme != "https") {
    return Fail(Code::kInvalid, "disk base '{}': only http:// and https:// URLs are supported",
                base);
  }
  rest.remove_prefix(scheme_end + 3);
  TRY(CheckAuthority(base, rest.substr(0, std::min(rest.find_first_of("/?"), rest.size()))));

  ImageUrl image{std::string(url), std::nullopt};
  if (url.size() == base.size()) return image;
  const bool is_512 = fragment.starts_with(kSha512);
  std::string digest = Lowered(fragment.substr(std::min(kSha256.size(), fragment.size())));
  if ((!is_512 && !fragment.starts_with(kSha256)) || digest.size() != (is_512 ? 128 : 64) ||
      !std::all_of(digest.begin(), digest.end(), IsHexDigit)) {
    return Fail(
        Code::kInvalid,
        "disk base '{}': expected #sha256= with 64 hexadecimal digits, or #sha512= with 128", base);
  }
  (is_512 ? image.sha512 : image.sha256) = std::move(digest);
  return image;
}

}  // namespace

Result<ImageRef> ParseImageRef(std::string_view base) {
  if (base.empty() || Lowered(base) == "none") return BlankDisk{};
  if (base.size() > kMaxBytes) {
    return Fail(Code::kInvalid, "a disk base must be at most {} bytes long, not {}", kMaxBytes,
                base.size());
  }
  // Some readers of URLs treat a backslash as a slash, so the host would depend on the reader. In
  // URLs, non-ASCII bytes must be percent-encoded, and our own names have none.
  const auto bad = std::find_if(base.begin(), base.end(),
                                [](char c) { return c <= 0x20 || c == 0x7f || c == '\\'; });
  if (bad != base.end()) {
    return Fail(Code::kInvalid, "a disk base must not contain the byte 0x{:02x} (at position {})",
                static_cast<unsigned char>(*bad), bad - base.begin());
  }
  constexpr std::string_view kLabel = "label:";
  if (base.starts_with(kLabel)) {
    const std::string_view name = base.substr(kLabel.size());
    if (name.empty()) return Fail(Code::kInvalid, "disk base '{}': expected label:NAME", base);
    return StoredImage{StoredImage::Kind::kLabel, {}, std::string(name)};
  }
  if (base.starts_with("sf://")) return ParseStored(base);
  return ParseUrl(base);
}

Result<ImageUrl> ParseImageUrl(std::string_view text, const ShortNames& names) {
  ImageRef ref = TRY(ParseImageRef(text));
  if (auto* image = std::get_if<ImageUrl>(&ref)) return std::move(*image);
  if (const auto found = names.find(Lowered(text)); found != names.end()) return found->second;
  std::string known;
  for (const auto& [name, url] : names)
    known += (known.empty() ? ", nor one of the short names " : ", ") + name;
  return Fail(Code::kInvalid, "'{}' is not an http or https URL{}", text, known);
}

Result<ShortNames> ReadShortNames(const Templates& templates, Architecture architecture) {
  const nlohmann::json values = {{"architecture", ToString(architecture)},
                                 {"kernel_architecture", KernelName(architecture)}};
  std::istringstream lines(TRY(templates.Render("images.conf", values)));
  ShortNames names;
  int number = 1;
  for (std::string line; std::getline(lines, line); ++number) {
    std::string name, url, rest;
    std::istringstream(line) >> name >> url >> rest;
    if (name.empty() || name[0] == '#') continue;
    const bool is_fallback = rest == "fallback";
    const auto image = ParseImageUrl(url);
    if (!image) return Fail(Code::kInvalid, "images.conf:{}: {}", number, image.error().message);
    if (!std::holds_alternative<ShortName>(ParseImageRef(name).value_or(BlankDisk())) ||
        (!rest.empty() && rest[0] != '#' && !is_fallback)) {
      return Fail(Code::kInvalid,
                  "images.conf:{}: expected a name without a slash, followed by a URL", number);
    }
    names[Lowered(name)] = {*image, is_fallback};
  }
  return names;
}

ImageUrl BlobSource(const std::string& uuid, const std::string& sha256) {
  return {std::string(kBlob) + uuid, sha256};
}

std::optional<std::string> BlobOf(const ImageUrl& image) {
  if (!image.url.starts_with(kBlob)) return std::nullopt;
  return image.url.substr(kBlob.size());
}

Result<ImageUrl> ParseImageSource(std::string_view text) {
  if (!text.starts_with(kBlob)) return ParseImageUrl(text);
  std::string_view checksum = text;
  ImageUrl image{std::string(TakeUntil(checksum, '#')), std::nullopt};
  if (!checksum.starts_with(kSha256)) {
    return Fail(Code::kInternal, "'{}' is a blob without a checksum", text);
  }
  image.sha256 = checksum.substr(kSha256.size());
  return image;
}

std::string ToString(const ImageUrl& image) {
  if (image.sha256) return fmt::format("{}#{}{}", image.url, kSha256, *image.sha256);
  if (image.sha512) return fmt::format("{}#{}{}", image.url, kSha512, *image.sha512);
  return image.url;
}

}  // namespace sf::images

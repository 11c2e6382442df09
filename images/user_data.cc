// SPDX-License-Identifier: Apache-2.0
#include "images/user_data.h"

#include <algorithm>
#include <string_view>

#include "node/base/result.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"

namespace sf::images {
namespace {

/// First lines that some program understands, in lower case: of cloud-init (cloudinit/handlers,
/// INCLUSION_TYPES_MAP), of cloudbase-init (userdatautils.py, _get_userdata_type), and of Ignition,
/// which reads JSON.
constexpr std::string_view kUnderstood[] = {
    "#!",           "#cloud-config", "#include", "#cloud-boothook", "#part-handler",
    "#upstart-job", "## template:",  "#ps1",     "content-type:",   "mime-version:",
    "rem cmd",      "<powershell",   "<script",  "\x1f\x8b",        "{"};

void ReplaceLineEnds(std::string& text) {
  std::size_t to = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '\r' && at + 1 < text.size() && text[at + 1] == '\n') continue;
    text[to++] = text[at];
  }
  text.resize(to);
}

/// `zero_at` is the position of the higher byte in each unit: 0 or 1.
bool BeginsWithAsciiInUtf16(std::string_view bytes, std::size_t zero_at) {
  constexpr std::size_t kCheckedBytes = 32;
  for (std::size_t at = 0; at + 1 < std::min(bytes.size(), kCheckedBytes); at += 2) {
    const char c = bytes[at + 1 - zero_at];
    const bool is_text = (c >= ' ' && c <= '~') || c == '\t' || c == '\r' || c == '\n';
    if (bytes[at + zero_at] != 0 || !is_text) return false;
  }
  return !bytes.empty() && bytes.size() % 2 == 0;
}

}  // namespace

std::string DecodeStoredText(std::string_view bytes) {
  if (bytes.starts_with("\xff\xfe")) return FromUtf16(bytes.substr(2), "UTF-16LE").text;
  if (bytes.starts_with("\xfe\xff")) return FromUtf16(bytes.substr(2), "UTF-16BE").text;
  if (BeginsWithAsciiInUtf16(bytes, 1)) return FromUtf16(bytes, "UTF-16LE").text;
  if (BeginsWithAsciiInUtf16(bytes, 0)) return FromUtf16(bytes, "UTF-16BE").text;
  return ToUtf8(bytes, "").value_or(std::string(bytes));
}

UserData MendUserData(std::string_view bytes) {
  UserData made;
  made.text = DecodeStoredText(bytes);
  if (made.text != bytes) {
    made.changes.emplace_back("converted to UTF-8 without a byte-order mark");
    if (const auto strict = ToUtf8(bytes, "it"); !strict) made.warning = strict.error().message;
  }
  const std::size_t begin = std::min(made.text.find_first_not_of(" \t\r\n"), made.text.size());
  const std::string first =
      Lowered(std::string_view(made.text).substr(begin, made.text.find('\n', begin) - begin));
  if (first.starts_with("#!")) {
    // The kernel expects "#!" in the first two bytes, and reads "\r" as part of the name.
    if (begin > 0) made.changes.emplace_back("removed blanks before #!");
    made.text.erase(0, begin);
  }
  // YAML accepts both line ends, but FreeBSD's nuageinit needs a first line without "\r".
  // A template is a script or a cloud-config, too.
  if (first.ends_with('\r') && (first.starts_with("#!") || first.starts_with("#cloud-config") ||
                                first.starts_with("## template:"))) {
    ReplaceLineEnds(made.text);
    made.changes.emplace_back("replaced the line ends of Windows");
  }
  if (made.text.empty()) return made;
  const auto begins = [&first](std::string_view known) { return first.starts_with(known); };
  if (std::ranges::none_of(kUnderstood, begins)) {
    made.warning =
        "cloud-init ignores it, as its first line is neither #cloud-config nor #!/bin/sh "
        "nor any other that it knows";
  } else if (const auto bad = first.starts_with('#') ? FindBadUtf8(made.text) : std::nullopt) {
    made.warning = fmt::format(
        "it is not UTF-8 from byte {} on; save it as UTF-8 for letters beyond ASCII", *bad);
  }
  return made;
}

}  // namespace sf::images

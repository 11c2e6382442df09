// SPDX-License-Identifier: Apache-2.0
#include "templates/xml_text.h"

#include <cstddef>
#include <optional>
#include "node/base/text_encoding.h"

namespace sf {
namespace {

bool IsXmlCharacter(char32_t c) {
  return c == '\t' || c == '\n' || c == '\r' || (c >= 0x20 && c <= 0xd7ff) ||
         (c >= 0xe000 && c <= 0xfffd) || (c >= 0x10000 && c <= 0x10ffff);
}

}  // namespace

bool IsXmlText(std::string_view text) {
  while (!text.empty()) {
    const auto character = FirstCharacter(text);
    if (!character || !IsXmlCharacter(character->code)) return false;
    text.remove_prefix(character->size);
  }
  return true;
}

std::string EscapeXml(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (const char c : text) {
    switch (c) {
      case '&': out += "&amp;"; break;
      case '<': out += "&lt;"; break;
      case '>': out += "&gt;"; break;
      case '"': out += "&quot;"; break;
      case '\'': out += "&apos;"; break;
      case '\t': out += "&#9;"; break;
      case '\n': out += "&#10;"; break;
      case '\r': out += "&#13;"; break;
      default: out += c;
    }
  }
  return out;
}

}  // namespace sf

// SPDX-License-Identifier: Apache-2.0
#include "node/base/host_name.h"

#include <algorithm>
#include <cstddef>

#include "node/base/text.h"

namespace sf {
namespace {

constexpr std::size_t kMaxLabel = 63;
constexpr std::size_t kMaxName = 253;

bool IsDigit(char c) { return c >= '0' && c <= '9'; }

}  // namespace

bool IsHostLabel(std::string_view text) {
  return !text.empty() && text.size() <= kMaxLabel && text.front() != '-' && text.back() != '-' &&
         HasOnlyAlphanumerics(text, "-");
}

bool IsHostName(std::string_view text) {
  if (text.size() > kMaxName) return false;
  const auto last_dot = text.rfind('.');
  if (last_dot != text.npos && std::ranges::all_of(text.substr(last_dot + 1), IsDigit)) {
    return false;
  }
  for (auto dot = text.find('.'); dot != text.npos; dot = text.find('.')) {
    if (!IsHostLabel(text.substr(0, dot))) return false;
    text.remove_prefix(dot + 1);
  }
  return IsHostLabel(text);
}

std::string CanonicalHostName(std::string_view name) { return Lowered(name); }

}  // namespace sf

// SPDX-License-Identifier: Apache-2.0
#include "node/types/image_name.h"

#include <algorithm>
#include <cctype>

#include "node/base/text.h"
#include "node/types/error.h"

namespace sf {

bool FitsImageName(unsigned char c) {
  return std::isalnum(c) != 0 || std::string_view("._-:+").contains(static_cast<char>(c));
}

bool LooksLikeSize(std::string_view word) {
  constexpr std::size_t kLongestUnit = 3;
  const std::size_t digits = std::min(word.find_first_not_of("0123456789.,+- "), word.size());
  return word.empty() ||
         (digits > 0 && word.size() - digits <= kLongestUnit && !word.contains('/'));
}

Result<void> CheckImageName(const std::string& name, bool is_short_name) {
  if (name.empty() || name.size() > kLongestImageName || name.starts_with('-') ||
      name.starts_with('.') || !std::ranges::all_of(name, &FitsImageName)) {
    return InField("name",
                   Fail(Code::kInvalid,
                        "invalid image name '{}': expected up to {} letters, digits and . _ - : +",
                        name, kLongestImageName));
  }
  const char* other = nullptr;
  if (Lowered(name) == "none") other = "a blank disk";
  if (name.starts_with("label:")) other = "a label";
  if (LooksLikeSize(name)) other = "a disk size";
  if (is_short_name) other = "a vendor image";
  if (other == nullptr) return {};
  return InField("name", Fail(Code::kInvalid, "{} means {}; choose another name", name, other));
}

}  // namespace sf

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "node/base/result.h"
#include "node/store/cache/picture.h"

namespace sf::store {

/// The format of a picture on disk: a line with the format's version and a hash, then JSON. It
/// contains the hashes of keys, so others must not be able to read the file.
std::string ToText(const Picture& picture);
/// One line with a hash and the differences. Appended to the text of `before`, it gives `after`.
std::string ChangesToText(const Picture& before, const Picture& after);
/// kCorrupt if it is damaged or has another format. Ignores a damaged last line of changes, which a
/// crash can leave.
Result<Picture> ParsePicture(std::string_view text);

}  // namespace sf::store

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

namespace sf {

/// Without spaces and line ends at both ends.
std::string_view Trimmed(std::string_view text);

/// In lower case. ASCII only, independent of the locale.
std::string Lowered(std::string_view text);

/// The parts of `text` between separators. A final separator adds no empty part.
std::vector<std::string> SplitAt(std::string_view text, char separator);

/// The parts of `text` between any of the `separators`, without empty ones.
std::vector<std::string> SplitWords(std::string_view text,
                                    std::string_view separators = " \t\n\v\f\r");

/// Whether `text` has only ASCII letters, digits and `others`. True if it is empty.
bool HasOnlyAlphanumerics(std::string_view text, std::string_view others = "");

std::string ToHex(std::span<const unsigned char> bytes);

/// A BLAKE2b digest of `text`, from 16 to 64 `bytes` long, in hexadecimal. It distinguishes texts
/// that we made ourselves.
std::string HexDigest(std::string_view text, std::size_t bytes);

/// Encodes `text` for a URL's path or query: escapes everything except letters, digits, and -._~.
std::string PercentEncoded(std::string_view text);

/// Decodes the %-escapes in `text`. Nothing if one of them is invalid.
std::optional<std::string> PercentDecoded(std::string_view text);

/// `text` as one word for a POSIX shell.
std::string ShellQuoted(std::string_view text);

/// With padding, in one line.
std::string EncodeBase64(std::string_view bytes);

/// Decodes base64 with padding, in one or more lines. kInvalid for anything else.
Result<std::string> DecodeBase64(std::string_view text);

/// `text` with "..." in place of the query of each URL in it, which may be a signature.
std::string WithoutQueries(std::string_view text);

}  // namespace sf

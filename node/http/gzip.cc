// SPDX-License-Identifier: Apache-2.0
#include "node/http/gzip.h"

#define ZLIB_CONST
#include <zlib.h>

#include <cstdlib>
#include <limits>

#include "node/base/text.h"

namespace sf::http {

bool AcceptsGzip(std::string_view accept_encoding) {
  std::string codings = "," + Lowered(accept_encoding) + ",";
  std::erase(codings, ' ');
  constexpr std::string_view kWeighted = ",gzip;q=";
  const std::size_t at = codings.find(kWeighted);
  if (at == std::string::npos) return codings.contains(",gzip,");
  return std::strtod(&codings[at + kWeighted.size()], nullptr) > 0;
}

Result<std::string> Gzip(std::string_view bytes) {
  constexpr int kGzipWindowBits = MAX_WBITS + 16;  // The 16 selects the header of gzip.
  constexpr int kDefaultMemoryLevel = 8;
  // zlib counts in 32 bits, and its output may be longer than its input.
  if (bytes.size() > std::numeric_limits<uInt>::max() / 2) {
    return Fail(Code::kTooLarge, "{} bytes are too many to compress at once", bytes.size());
  }
  z_stream stream = {};
  const int begun = deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, kGzipWindowBits,
                                 kDefaultMemoryLevel, Z_DEFAULT_STRATEGY);
  if (begun != Z_OK) return Fail(Code::kInternal, "cannot initialize zlib: {}", zError(begun));
  std::string packed(deflateBound(&stream, bytes.size()), '\0');
  stream.next_in = reinterpret_cast<const Bytef*>(bytes.data());
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  const int ended = deflate(&stream, Z_FINISH);
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  if (ended != Z_STREAM_END) return Fail(Code::kInternal, "zlib failed: {}", zError(ended));
  return packed;
}

}  // namespace sf::http

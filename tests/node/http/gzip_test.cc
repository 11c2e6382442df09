// SPDX-License-Identifier: Apache-2.0
#include "node/http/gzip.h"

#include <zlib.h>

#include <random>

#include "tests/catch.h"

namespace sf::http {
namespace {

/// Accepts only the format of gzip, with a right checksum and nothing after it.
std::string Gunzip(std::string packed, std::size_t size) {
  std::string bytes(size + 1, '\0');
  z_stream stream = {};
  REQUIRE(inflateInit2(&stream, MAX_WBITS + 16) == Z_OK);
  stream.next_in = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  stream.next_out = reinterpret_cast<Bytef*>(bytes.data());
  stream.avail_out = static_cast<uInt>(bytes.size());
  CHECK(inflate(&stream, Z_FINISH) == Z_STREAM_END);
  CHECK(stream.avail_in == 0);
  bytes.resize(stream.total_out);
  inflateEnd(&stream);
  return bytes;
}

TEST_CASE("Gzip: random bytes, which do not shrink, come back as they were", "[http]") {
  std::mt19937 random(1);
  for (const std::size_t size : {0U, 1U, 1000U, 70'000U}) {
    std::string bytes(size, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random());
    const auto packed = Gzip(bytes);
    REQUIRE(packed);
    CHECK((Gunzip(*packed, size) == bytes));
  }
}

TEST_CASE("Gzip: a text shrinks", "[http]") {
  const std::string text(100'000, 'a');
  const auto packed = Gzip(text);
  REQUIRE(packed);
  CHECK(packed->size() < 1000);
  CHECK((Gunzip(*packed, text.size()) == text));
}

TEST_CASE("Gzip: a client accepts it by its name, with a weight above 0", "[http]") {
  for (const char* header : {"gzip", "br, GZIP", "gzip; q=0.5, br", "deflate,gzip;q=1"}) {
    CAPTURE(header);
    CHECK(AcceptsGzip(header));
  }
  for (const char* header : {"", "br", "gzip;q=0", "gzip;q=0.0, br", "gzip;q=", "notgzip"}) {
    CAPTURE(header);
    CHECK(!AcceptsGzip(header));
  }
}

}  // namespace
}  // namespace sf::http

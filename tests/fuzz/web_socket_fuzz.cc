// SPDX-License-Identifier: Apache-2.0
// Frames of a client: however they are split, they have the same bytes, and the same end. A client
// that reads nothing cannot make the answers pile up.
#include "node/protocols/web_socket.h"

#include <algorithm>
#include <utility>

#include "node/base/check.h"
#include "tests/fuzz/target.h"

namespace sf::fuzz {
namespace {

/// Gives `input` in pieces of `piece` bytes, and then nothing more. With single bytes, it reads
/// nothing.
class Input : public ByteStream {
 public:
  Input(std::string_view input, std::size_t piece) : rest_(input), piece_(piece) {}

  int descriptor() const override { return -1; }
  Result<Arrival> Read(std::string& bytes) override {
    if (rest_.empty()) return Arrival::kNothing;
    bytes += rest_.substr(0, piece_);
    rest_.remove_prefix(std::min(piece_, rest_.size()));
    return Arrival::kBytes;
  }
  Result<std::size_t> Write(std::string_view bytes) override {
    constexpr std::size_t kLongestPong = 127;
    SF_CHECK(bytes.size() <= kLongestPong);
    return piece_ == 1 ? 0 : bytes.size();
  }
  Result<bool> End(std::string_view) override { return true; }

 private:
  std::string_view rest_;
  const std::size_t piece_;
};

/// The bytes, and the error or "end" or nothing.
std::pair<std::string, std::string> ReadAll(std::string_view input, std::size_t piece) {
  WebSocket socket(std::make_unique<Input>(input, piece), WebSocket::Side::kServer);
  std::string bytes;
  for (;;) {
    const auto arrival = socket.Read(bytes);
    if (!arrival) return {bytes, arrival.error().message};
    if (*arrival == ByteStream::Arrival::kEnd) return {bytes, "end"};
    if (*arrival == ByteStream::Arrival::kNothing) return {bytes, ""};
  }
}

}  // namespace

void Try(std::string_view input) {
  const auto whole = ReadAll(input, input.size() + 1);
  SF_CHECK(whole.first.size() <= input.size());
  for (const std::size_t piece : {1U, 7U}) SF_CHECK(ReadAll(input, piece) == whole);
}

std::vector<std::string> Seeds() {
  return {std::string("\x82\x85\x37\xfa\x21\x3d\x7f\x9f\x4d\x51\x58", 11),  // "Hello"
          std::string("\x89\x80\0\0\0\0\x88\x82\0\0\0\0\x03\xe8", 14),      // a ping and a close
          std::string("\x02\x81\0\0\0\0a\x80\xfe\0\x01\0\0\0\0b", 16)};
}

}  // namespace sf::fuzz

// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/bell.h"

#include <array>

#include "node/base/check.h"
#include "node/protocols/socket_stream.h"

namespace sf {

Bell::Bell() {
  auto ends = MakeSocketPair();
  SF_CHECK(ends.has_value());
  ends_ = *std::move(ends);
}

// If the socket is full, the bell is ringing already.
void Bell::Ring() const { [[maybe_unused]] const auto sent = ::write(ends_.second.get(), "!", 1); }

void Bell::Silence() const {
  std::array<char, 256> rings;
  while (::read(descriptor(), rings.data(), rings.size()) > 0) continue;
}

}  // namespace sf

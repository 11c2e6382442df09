// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "node/cli/tunnels/guest_stream.h"

namespace sf::cli {

/// Recognises "~." at the beginning of a line in what is typed.
class EscapeFilter {
 public:
  /// Returns the part of `typed` that the guest gets.
  std::string Filter(std::string_view typed);
  bool ended() const { return ended_; }

 private:
  enum class After { kLineEnd, kTilde, kOther };
  After after_ = After::kLineEnd;
  bool ended_ = false;
};

/// Connects standard input and output to `stream` until it ends. Only a console has `escape`.
Result<void> UseStandardStreams(std::unique_ptr<ByteStream> stream, EscapeFilter* escape);

/// Prints the greeting, and connects standard input and output to the stream until it ends.
Result<void> RelayStandardStreams(GreetedStream server);

}  // namespace sf::cli

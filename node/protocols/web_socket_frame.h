// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/result.h"

namespace sf {

/// The head of a WebSocket frame (RFC 6455, section 5.2).
struct FrameHead {
  enum Opcode : std::uint8_t { kBinary = 2, kClose = 8, kPing = 9, kPong = 10 };
  using Mask = std::array<unsigned char, 4>;

  std::uint8_t opcode = kBinary;
  std::uint64_t length = 0;
  std::optional<Mask> mask = {};

  bool IsControl() const { return opcode >= kClose; }
};

/// Removes a head from the beginning of `bytes`. Returns nothing, and removes nothing, if the head
/// is incomplete. Fails with kInvalid if it breaks the protocol, or if its mask is not as
/// `is_masked` says.
Result<std::optional<FrameHead>> TakeFrameHead(std::string_view& bytes, bool is_masked);

/// Appends the head of a frame that is a whole message.
void AppendFrameHead(const FrameHead& head, std::string& out);

/// Appends the part of a payload that begins at `offset`. If the frame has a mask, this masks a
/// plain payload and unmasks a masked one.
void AppendPayload(const FrameHead& head, std::uint64_t offset, std::string_view part,
                   std::string& out);

}  // namespace sf

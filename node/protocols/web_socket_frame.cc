// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/web_socket_frame.h"

#include <cstring>

#include "node/protocols/big_endian.h"

namespace sf {
namespace {

// These are the parts of the first byte, and then those of the second.
constexpr unsigned kFinalBit = 0x80, kReservedBits = 0x70, kOpcodeBits = 0x0F;
constexpr unsigned kMaskBit = 0x80, kLengthBits = 0x7F;
// These two lengths announce that the real one follows.
constexpr unsigned kInTwoBytes = 126, kInEightBytes = 127;

/// Returns the number of further bytes that `length` needs. The protocol allows no more.
std::size_t BytesForLength(std::uint64_t length) {
  return length < kInTwoBytes ? 0 : length <= 0xFFFF ? 2 : 8;
}

std::unexpected<Error> BrokenProtocol() {
  return Fail(Code::kInvalid, "the peer violated the WebSocket protocol");
}

}  // namespace

Result<std::optional<FrameHead>> TakeFrameHead(std::string_view& bytes, bool is_masked) {
  if (bytes.size() < 2) return std::nullopt;
  const unsigned first = static_cast<unsigned char>(bytes[0]);
  const unsigned second = static_cast<unsigned char>(bytes[1]);
  FrameHead head{static_cast<std::uint8_t>(first & kOpcodeBits), second & kLengthBits};
  const std::size_t further = head.length == kInEightBytes ? 8 : head.length == kInTwoBytes ? 2 : 0;
  if ((first & kReservedBits) != 0 || ((second & kMaskBit) != 0) != is_masked)
    return BrokenProtocol();
  if (head.IsControl() && (further > 0 || (first & kFinalBit) == 0)) return BrokenProtocol();

  const std::size_t size = 2 + further + (is_masked ? sizeof(FrameHead::Mask) : 0);
  if (bytes.size() < size) return std::nullopt;
  if (further > 0) head.length = FromBigEndian(bytes.substr(2, further));
  if (BytesForLength(head.length) != further || head.length >> 63 != 0) return BrokenProtocol();
  if (is_masked)
    std::memcpy(head.mask.emplace().data(), &bytes[2 + further], sizeof(FrameHead::Mask));
  bytes.remove_prefix(size);
  return head;
}

void AppendFrameHead(const FrameHead& head, std::string& out) {
  const std::size_t further = BytesForLength(head.length);
  const std::uint64_t length = further == 8   ? kInEightBytes
                               : further == 2 ? kInTwoBytes
                                              : head.length;
  out += static_cast<char>(kFinalBit | head.opcode);
  out += static_cast<char>((head.mask ? kMaskBit : 0) | length);
  out += ToBigEndian(head.length, further);
  if (head.mask) out.append(head.mask->begin(), head.mask->end());
}

void AppendPayload(const FrameHead& head, std::uint64_t offset, std::string_view part,
                   std::string& out) {
  out += part;
  if (!head.mask) return;
  // Every byte of an upload passes here twice, so the loop takes eight at a time.
  std::array<char, sizeof(std::uint64_t)> key = {};
  for (std::size_t i = 0; i < key.size(); ++i)
    key[i] = static_cast<char>((*head.mask)[(offset + i) % head.mask->size()]);
  std::uint64_t whole_key = 0;
  std::memcpy(&whole_key, key.data(), sizeof whole_key);
  char* at = out.data() + out.size() - part.size();
  for (std::size_t words = part.size() / sizeof whole_key; words > 0; --words) {
    std::uint64_t word = 0;
    std::memcpy(&word, at, sizeof word);
    word ^= whole_key;
    std::memcpy(at, &word, sizeof word);
    at += sizeof word;
  }
  for (std::size_t i = 0; i < part.size() % sizeof whole_key; ++i)
    at[i] = static_cast<char>(at[i] ^ key[i]);
}

}  // namespace sf

// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/sha1.h"

#include <array>
#include <bit>
#include <cstdint>

#include "node/protocols/big_endian.h"

namespace sf {
namespace {

using Sha1State = std::array<std::uint32_t, 5>;

constexpr std::size_t kSha1Block = 64;

/// Returns the sum of the function and the constant of a round.
std::uint32_t Mix(std::size_t round, std::uint32_t b, std::uint32_t c, std::uint32_t d) {
  if (round < 20) return ((b & c) | (~b & d)) + 0x5A827999;
  if (round < 40) return (b ^ c ^ d) + 0x6ED9EBA1;
  if (round < 60) return ((b & c) | (b & d) | (c & d)) + 0x8F1BBCDC;
  return (b ^ c ^ d) + 0xCA62C1D6;
}

void AddBlock(std::string_view block, Sha1State& state) {
  std::array<std::uint32_t, 80> words = {};
  Sha1State next = state;
  for (std::size_t i = 0; i < words.size(); ++i) {
    words[i] = i < 16 ? static_cast<std::uint32_t>(FromBigEndian(block.substr(4 * i, 4)))
                      : std::rotl(words[i - 3] ^ words[i - 8] ^ words[i - 14] ^ words[i - 16], 1);
    const auto [a, b, c, d, e] = next;
    next = {std::rotl(a, 5) + Mix(i, b, c, d) + e + words[i], a, std::rotl(b, 30), c, d};
  }
  for (std::size_t i = 0; i < state.size(); ++i) state[i] += next[i];
}

}  // namespace

std::string Sha1(std::string_view bytes) {
  std::string padded = std::string(bytes) + '\x80';
  while ((padded.size() + 8) % kSha1Block != 0) padded += '\0';
  padded += ToBigEndian(std::uint64_t{8} * bytes.size(), 8);
  Sha1State state = {0x67452301, 0xEFCDAB89, 0x98BADCFE, 0x10325476, 0xC3D2E1F0};
  for (std::size_t at = 0; at < padded.size(); at += kSha1Block)
    AddBlock(std::string_view(padded).substr(at, kSha1Block), state);
  std::string digest;
  for (const std::uint32_t word : state) digest += ToBigEndian(word, 4);
  return digest;
}

}  // namespace sf

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fmt/format.h>

#include <chrono>
#include <string_view>

namespace sf::test {

/// Returns the result of `work`, and prints its time and aim. tests/bench/delays makes rows of
/// these lines, from the cases with the tag [measured].
template <typename Work>
auto Measured(std::string_view name, std::chrono::duration<double> aim, const Work& work) {
  const auto began = std::chrono::steady_clock::now();
  auto result = work();
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  fmt::print("measured\t{}\t{:.4f}\t{}\n", name, took.count(), aim.count());
  return result;
}

}  // namespace sf::test

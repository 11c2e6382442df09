// SPDX-License-Identifier: Apache-2.0
/// \file
/// Times for tests that must pass on a slow and busy machine. Tests check order or cause, not
/// speed. A host test of a time that the product promises has the tag [alone].
#pragma once

#include <chrono>
#include <functional>
#include <thread>

namespace sf::test {

/// The limit of every wait for something that must happen. Only a failing test reaches it.
inline constexpr std::chrono::seconds kDeadline{60};
inline constexpr int kDeadlineMs = std::chrono::milliseconds(kDeadline).count();
/// For a timeout of the product that must not be the cause of what a test sees.
inline constexpr std::chrono::hours kNoTimeout{1};

/// Waits until `is_so`, and returns whether that happened. A shorter `limit` is for something that
/// must not happen.
inline bool Eventually(const std::function<bool()>& is_so,
                       std::chrono::milliseconds limit = kDeadline) {
  const auto end = std::chrono::steady_clock::now() + limit;
  while (!is_so()) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return true;
}

}  // namespace sf::test

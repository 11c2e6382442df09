// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <future>
#include <optional>
#include <string>

#include "node/base/file_descriptor.h"
#include "node/base/result.h"

namespace sf::cli {

/// Watches the standard input of a build, which its command may read.
///
/// A digest is empty if there is no input. There is none if the input cannot be compared.
class BuildInput {
 public:
  BuildInput();
  ~BuildInput() { has_ended_ = true; }
  BuildInput(const BuildInput&) = delete;
  BuildInput& operator=(const BuildInput&) = delete;

  /// Returns the digest of what a command would get. It reads nothing from a pipe, and gives the
  /// writer only a moment to close it: a pipe that stays open may bring anything.
  std::optional<std::string> Expected() const;
  /// Returns the descriptor for the command.
  Result<int> Open();
  /// Returns the digest of what the command got.
  std::optional<std::string> Close();

 private:
  enum class Kind : std::uint8_t { kNone, kFile, kStream };

  std::optional<std::string> DigestOfRest() const;

  Kind kind_ = Kind::kNone;
  off_t offset_ = 0;
  std::optional<std::string> digest_ = "";
  std::atomic<bool> has_ended_ = false;
  std::future<bool> has_passed_;
  FileDescriptor relayed_;  // It is closed first, which ends a writer that still waits.
};

}  // namespace sf::cli

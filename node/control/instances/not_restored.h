// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/base/result.h"

namespace sf::control {

using Warnings = std::vector<std::string>;

/// Turns a refusal into a warning that `what` is lost. A fault of the database stays an error.
template <class T>
Result<bool> WarnIfRefused(const Result<T>& result, const std::string& what, Warnings& warnings) {
  if (result) return true;
  const Error& error = result.error();
  if (error.code == Code::kUnavailable || error.code == Code::kInternal)
    return std::unexpected(error);
  warnings.push_back(fmt::format("{} is not restored: {}", what, error.message));
  return false;
}

}  // namespace sf::control

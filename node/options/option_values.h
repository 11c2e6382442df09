// SPDX-License-Identifier: Apache-2.0
// The kinds of value that options have. Each function returns a Setter, which reads the text of an
// option into a member of Config, or says why the text does not fit.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "node/base/number.h"
#include "node/base/text.h"
#include "node/base/typed_value.h"
#include "node/options/config_options.h"

namespace sf::options {

using Setter = decltype(ConfigOption::set);

template <class T, class Owner = Config>
using Member = T Owner::*;

template <class T>
Result<T> ParseNumber(const std::string& text, T low, T high) {
  const auto value = ToNumber<T>(text);
  if (!value || !(*value >= low && *value <= high)) {
    return Fail(Code::kInvalid, "'{}' is not a {}number from {} to {}", text,
                std::is_integral_v<T> ? "whole " : "", low, high);
  }
  return *value;
}

/// Reads a size in units of `unit` bytes, or with its own unit: 2048, 2G. The member gets the
/// number of units, or the bytes if `scale` is `unit`.
template <class T>
Setter Size(Member<T> member, T low, T high, std::uint64_t unit, std::uint64_t scale = 1) {
  return [=](Config& config, const std::string& text) -> Result<void> {
    const auto size = ToSize(text, unit);
    config.*member = TRY(ParseNumber<T>(size ? std::to_string(*size) : text, low, high)) * scale;
    return {};
  };
}

template <class T>
Setter Number(Member<T> member, std::type_identity_t<T> low, std::type_identity_t<T> high,
              std::type_identity_t<T> scale = 1) {
  return [=](Config& config, const std::string& text) -> Result<void> {
    config.*member = TRY(ParseNumber<T>(text, low, high)) * scale;
    return {};
  };
}

template <class T>
Setter Choice(Member<T> member, std::vector<std::pair<std::string, T>> choices) {
  return [=](Config& config, const std::string& text) -> Result<void> {
    std::string known;
    for (const auto& [name, value] : choices) {
      if (name == Lowered(text)) {
        config.*member = value;
        return {};
      }
      known += (known.empty() ? "" : ", ") + name;
    }
    return Fail(Code::kInvalid, "'{}' is not one of {}", text, known);
  };
}

Setter Seconds(Member<std::chrono::seconds> member, int low, int high);
Setter Switch(Member<bool> member);

/// Checks the format of `text`. The error describes the format.
using Check = Result<void> (*)(const std::string& text);

Result<void> IsName(const std::string& text);
Result<void> IsIpv4(const std::string& text);
Result<void> IsAddress(const std::string& text);
Result<void> IsAbsolutePath(const std::string& text);
Result<void> IsAbsolutePathOrEmpty(const std::string& text);
Result<void> IsInterfaceOrEmpty(const std::string& text);
Result<void> IsNotEmpty(const std::string& text);
Result<void> IsIpv4OrEmpty(const std::string& text);

template <class T>
Setter Text(Member<T> member, Check check) {
  return [=](Config& config, const std::string& text) -> Result<void> {
    TRY(check(text));
    config.*member = text;
    return {};
  };
}

}  // namespace sf::options

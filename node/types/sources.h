// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "node/base/result.h"
#include "node/types/field.h"

namespace sf {

/// Only clients in these netblocks, of either family, may use a published port or a floating
/// address. An empty list admits all.
using Sources = std::vector<std::string>;
inline constexpr std::size_t kMaxSources = 64;

/// Describe the field `from` of a request.
inline constexpr FieldRules kSourcesRules = {
    .about =
        "Only these addresses and netblocks may connect, up to 64; all: anybody. Default: "
        "unchanged, or else all",
    .omitted_if_unset = true};
using SourcesShape = DescribedAs<std::variant<std::vector<std::string>, std::string>>;

/// Reads "all", or addresses and netblocks in a list or with commas, and puts them in order.
/// Returns nothing for null, which leaves the sources unchanged. kInvalid blames `field`.
Result<std::optional<Sources>> ParseSources(const nlohmann::json& given, const std::string& field);

/// Returns "all", or the netblocks with commas.
std::string SourcesInWords(const Sources& sources);

}  // namespace sf

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "node/base/check.h"
#include "node/base/result.h"
#include "node/types/field.h"

namespace sf {

/// The clients that may use a published port or a floating address: all, or those in some netblocks
/// of either family. It has no default, so that nothing admits all by omission.
class Sources {
 public:
  static Sources All() { return Sources(std::vector<std::string>()); }
  static Sources Only(std::vector<std::string> netblocks) {
    SF_CHECK(!netblocks.empty());
    return Sources(std::move(netblocks));
  }

  bool is_all() const { return netblocks_.empty(); }
  /// Empty for All().
  const std::vector<std::string>& netblocks() const { return netblocks_; }
  /// Only for reading and writing the API and stored records, where an empty list means all.
  std::vector<std::string>& encoded() { return netblocks_; }

  bool operator==(const Sources&) const = default;

 private:
  explicit Sources(std::vector<std::string>&& netblocks) : netblocks_(std::move(netblocks)) {}

  std::vector<std::string> netblocks_;
};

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

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string_view>

namespace sf {

// A type of the API lists each of its fields once, in a function beside the type:
//
//     void ListApiFields(Port& port, auto field) {
//       field("port", port.number, {.about = "That others use", .least = 1, .most = 65535});
//     }
//
// The member's initialiser is the field's default. The parser and the writer of node/types/codec.h
// and the schemas of /openapi.json all follow from this list. The type's kSchema names its schema.

struct FieldRules {
  std::string_view about = {};
  bool required = false;  ///< A request must have it.
  /// The limits also hold for the numbers in a list.
  std::int64_t least = std::numeric_limits<std::int64_t>::min();
  std::int64_t most = std::numeric_limits<std::int64_t>::max();
  std::size_t most_entries = std::numeric_limits<std::size_t>::max();
  bool omitted_if_unset = false;     ///< Otherwise an unset value is written as null.
  bool keeps_empty_text = false;     ///< Otherwise "" counts as absent, as some clients mean it.
  std::string_view null_means = {};  ///< Otherwise null counts as absent.
  /// This is the type of a member that is plain JSON, in the notation of openapi.json.
  std::string_view shape = {};
};

template <class T>
concept ApiType = requires { T::kSchema; };

}  // namespace sf

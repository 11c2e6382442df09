// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string_view>
#include <type_traits>
#include <vector>

// A type of the API lists each of its fields once, in a function beside the type:
//
//     void ListApiFields(Port& port, auto field) {
//       field("port", port.number, {.about = "That others use", .least = 1, .most = 65535});
//     }
//
// The member's initialiser is the field's default. The reader and the writer of node/types/codec.h,
// the schemas of /openapi.json and the columns of sf all follow from this list.
//
// For /openapi.json, a type may have kSchema, the name of its schema, and kExample, in JSON. The
// example of an answer may leave out fields, which then have their defaults.
namespace sf {

struct FieldRules {
  std::string_view about = {};
  bool required = false;  ///< A request must have it.
  /// The limits also hold for the numbers in a list.
  std::int64_t least = std::numeric_limits<std::int64_t>::min();
  std::int64_t most = std::numeric_limits<std::int64_t>::max();
  std::size_t most_entries = std::numeric_limits<std::size_t>::max();
  std::span<const std::string_view> one_of = {};  ///< A text has one of these values.
  bool is_name = false;           ///< Blanks at its end are removed, as the database ignores them.
  bool omitted_if_unset = false;  ///< Otherwise an unset value is written as null.
  bool keeps_empty_text = false;  ///< Otherwise "" counts as absent, as some clients mean it.
  bool keeps_null = false;        ///< Otherwise null counts as absent.
  std::string_view null_means = {};  ///< Null counts as this text.
};

/// A member that must keep its spelling is plain JSON. This fourth argument of `field` names the
/// type that its schema shows.
template <class T>
struct DescribedAs {};

template <class T>
concept ApiType = requires(T& value) { ListApiFields(value, nullptr); };
template <class T>
concept OptionalValue = std::is_same_v<T, std::optional<typename T::value_type>>;
template <class T>
concept ListValue = std::is_same_v<T, std::vector<typename T::value_type>>;
template <class T>
concept MapValue = requires { typename T::mapped_type; };

}  // namespace sf

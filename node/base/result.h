// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <expected>
#include <string>
#include <type_traits>
#include <utility>

#include "node/base/id.h"

namespace sf {

/// What a caller can do about a failure. node/http/status.h converts it into an HTTP status.
enum class Code {
  kInvalid,       ///< The request itself is wrong; repeating it cannot help.            400
  kUnauthorized,  ///< The caller is unknown, or its credentials are not valid.          401
  kForbidden,     ///< The caller is known, but may not do this.                         403
  kNotFound,      ///< No such object, or this caller may not see it.                    404
  kNotReady,      ///< A valid request, but the object is still being created.           406
  kConflict,      ///< The object has changed, or another one has taken its place.       409
  kTooLarge,      ///< More bytes than a limit allows.                                   413
  kNoCapacity,    ///< No node, address or port is left for it.                          507
  kUnavailable,   ///< A part that is needed does not answer; the call may work later.   503
  kTimeout,       ///< A deadline passed.                                                504
  kCorrupt,       ///< Data from outside is not what it claims to be.                    500
  kInternal,      ///< A failure that no caller can act on.                              500
};

/// The cause of a failure, for clients of the API. node/types/error.h lists the values.
enum class Reason : std::uint8_t;
enum class Shortage : std::uint8_t;

/// A failure as a value. Callers branch on `code` or `reason`. `message` is for people, and names
/// the object and the cause.
struct Error {
  Code code = Code::kInternal;
  std::string message;
  Reason reason = {};              ///< unset: the general one for `code`
  std::string field = {};          ///< of the request, if one is at fault: "disk[0].bus"
  Shortage shortage = {};          ///< whether waiting for a resource can help
  bool outcome_unknown = false;    ///< The change may have been made, so a retry could repeat it.
  bool field_missing = false;      ///< The request lacks `field`.
  std::string other_field = {};    ///< `field` requires or excludes this one.
  std::string unknown_image = {};  ///< No image has this name.
};

template <class T>
using Result = std::expected<T, Error>;

template <class... Args>
std::unexpected<Error> Fail(Code code, fmt::format_string<Args...> format, Args&&... args) {
  return std::unexpected(Error{code, fmt::format(format, std::forward<Args>(args)...)});
}

inline std::unexpected<Error> WithUnknownOutcome(std::unexpected<Error> failure) {
  failure.error().outcome_unknown = true;
  return failure;
}

template <class T>
T Take(Result<T>&& result) {
  if constexpr (!std::is_void_v<T>) return *std::move(result);
}

}  // namespace sf

/// Formats an id as its text, so that messages can name their object.
template <class Tag>
struct fmt::formatter<sf::Id<Tag>> : fmt::formatter<std::string> {
  template <class Context>
  auto format(const sf::Id<Tag>& id, Context& context) const {
    return fmt::formatter<std::string>::format(id.value, context);
  }
};

/// The value of an expression; an error is returned from the enclosing function. Variadic, because
/// the expression may have commas. Numbered, because one TRY may be inside another.
#define TRY(...) SF_TRY(SF_TRY_NAME(try_result_, __COUNTER__), __VA_ARGS__)
#define SF_TRY_NAME(prefix, number) SF_TRY_JOIN(prefix, number)
#define SF_TRY_JOIN(prefix, number) prefix##number
#define SF_TRY(result, ...)                                         \
  __extension__({                                                   \
    auto result = (__VA_ARGS__);                                    \
    if (!result) return std::unexpected(std::move(result).error()); \
    ::sf::Take(std::move(result));                                  \
  })
#ifdef __cppcheck__  // It cannot parse statement expressions.
#undef TRY
#define TRY(...) (*(__VA_ARGS__))
#endif

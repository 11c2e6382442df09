// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <utility>

#include <variant>
#include "node/base/result.h"
#include "node/types/enum_names.h"
#include "node/types/field.h"
#include "node/types/metadata.h"

namespace sf {

/// This is the `reason` of an error in the API. Programs branch on these names, so a released name
/// never changes. docs/api.md explains each.
enum class Reason : std::uint8_t {
  kUnset,

  // Each status has a general reason.
  kInvalid,
  kUnauthorized,
  kForbidden,
  kNotFound,
  kMethodNotAllowed,
  kNotReady,
  kConflict,
  kTooLarge,
  kTooManyRequests,
  kInternal,
  kUnavailable,
  kTimeout,
  kNoRoom,

  // These say more than their status.
  kQuotaExceeded,
  kInError,
  kAgentNotReady,
  kNoMemberReady,
  kVerifying,
  kAddressInUse,
  kNameInUse,
  kUpgradeNeeded,
  kMustReplace,
  kMustPurge,
  kLocked,
  kDeviceBusy,
  kUnknownPath,
  kHasAdded,
};

constexpr auto NamesOf(Reason /*any*/) {
  return std::to_array<Named<Reason>>({{Reason::kInvalid, "invalid"},
                                       {Reason::kUnauthorized, "unauthorized"},
                                       {Reason::kForbidden, "forbidden"},
                                       {Reason::kNotFound, "not_found"},
                                       {Reason::kMethodNotAllowed, "method_not_allowed"},
                                       {Reason::kNotReady, "not_ready"},
                                       {Reason::kConflict, "conflict"},
                                       {Reason::kTooLarge, "too_large"},
                                       {Reason::kTooManyRequests, "too_many_requests"},
                                       {Reason::kInternal, "internal"},
                                       {Reason::kUnavailable, "unavailable"},
                                       {Reason::kTimeout, "timeout"},
                                       {Reason::kNoRoom, "no_room"},
                                       {Reason::kQuotaExceeded, "quota_exceeded"},
                                       {Reason::kInError, "in_error"},
                                       {Reason::kAgentNotReady, "agent_not_ready"},
                                       {Reason::kNoMemberReady, "no_member_ready"},
                                       {Reason::kVerifying, "verifying"},
                                       {Reason::kAddressInUse, "address_in_use"},
                                       {Reason::kNameInUse, "name_in_use"},
                                       {Reason::kUpgradeNeeded, "upgrade_needed"},
                                       {Reason::kMustReplace, "must_replace"},
                                       {Reason::kMustPurge, "must_purge"},
                                       {Reason::kLocked, "locked"},
                                       {Reason::kDeviceBusy, "device_busy"},
                                       {Reason::kUnknownPath, "unknown_path"},
                                       {Reason::kHasAdded, "has_added"}});
}

/// Names what a request lacks only because others hold it now.
enum class Shortage : std::uint8_t {
  kUnset,
  kQuota,
  kCapacity,
  kAddress,
  kDevice,
  kPermanent,  ///< The request would also fail if all other instances ended.
};

constexpr auto NamesOf(Shortage /*any*/) {
  return std::to_array<Named<Shortage>>({{Shortage::kQuota, "quota"},
                                         {Shortage::kCapacity, "capacity"},
                                         {Shortage::kAddress, "address"},
                                         {Shortage::kDevice, "device"},
                                         {Shortage::kPermanent, "permanent"}});
}

constexpr bool IsTemporary(Shortage shortage) {
  return shortage != Shortage::kUnset && shortage != Shortage::kPermanent;
}

struct ErrorView {
  static constexpr std::string_view kSchema = "Error";
  static constexpr std::string_view kExample =
      R"({"error": "instance web1 not found", "status": 404, "reason": "not_found"})";

  nlohmann::json error;
  int status = 0;
  Reason reason = Reason::kUnset;
  std::string field = {};
  Shortage shortage = Shortage::kUnset;
  bool field_missing = false;
  std::string other_field = {};
  std::string unknown_image = {};
};

void ListApiFields(ErrorView& view, auto field) {
  field("error", view.error, {.about = "The message; an object only where the endpoint says so"},
        DescribedAs<std::variant<std::string, JsonObject>>());
  field("status", view.status, {.about = "The HTTP status"});
  field("reason", view.reason,
        {.about = "A machine-readable code. Later releases may add reasons"});
  field("field", view.field,
        {.about = "The request field that caused the error, such as disk[0].bus",
         .omitted_if_unset = true});
  field("field_missing", view.field_missing,
        {.about = "Whether the request lacks that field", .omitted_if_unset = true});
  field("other_field", view.other_field,
        {.about = "A field that it requires or excludes", .omitted_if_unset = true});
  field("unknown_image", view.unknown_image,
        {.about = "The name of an image that was not found", .omitted_if_unset = true});
  field("shortage", view.shortage,
        {.about = "The resource that is currently exhausted, so that a retry may succeed; "
                  "permanent if waiting cannot help",
         .omitted_if_unset = true});
}

/// Returns the general reason of an HTTP status.
Reason ReasonOfStatus(int status);

/// Returns the body of an answer with this status. An error without a reason gets the general one.
nlohmann::json ErrorBody(int status, const Error& error);

/// Gives `failure` a reason that says more than its code: Because(kInError, Fail(…)).
inline std::unexpected<Error> Because(Reason reason, std::unexpected<Error> failure) {
  failure.error().reason = reason;
  return failure;
}

inline std::unexpected<Error> WithShortage(Shortage shortage, std::unexpected<Error> failure) {
  failure.error().shortage = shortage;
  return failure;
}

/// Marks in `failure` the field of the request that is at fault.
inline std::unexpected<Error> InField(std::string field, std::unexpected<Error> failure) {
  failure.error().field = std::move(field);
  return failure;
}

/// Returns kInvalid because of `field`. The message is the field's name, followed by the text.
template <class... Args>
std::unexpected<Error> WrongField(const std::string& field, fmt::format_string<Args...> format,
                                  Args&&... args) {
  return InField(field, Fail(Code::kInvalid, "{} {}", field,
                             fmt::format(format, std::forward<Args>(args)...)));
}

/// Returns "`field` is missing", followed by `more`.
std::unexpected<Error> MissingField(const std::string& field, std::string_view more = "");
/// Returns "`field` `relation` `other`", followed by `more`.
std::unexpected<Error> WrongPair(const std::string& field, std::string_view relation,
                                 const std::string& other, std::string_view more = "");

/// Returns `cause` as the fault of `field`. Its message becomes "field: message".
std::unexpected<Error> Blame(const std::string& field, Error cause);

}  // namespace sf

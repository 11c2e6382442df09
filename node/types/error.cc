// SPDX-License-Identifier: Apache-2.0
#include "node/types/error.h"

#include <nlohmann/json.hpp>
#include "node/base/fixed_texts.h"
#include "node/types/codec.h"

namespace sf {

Reason ReasonOfStatus(int status) {
  switch (status) {
    case 401: return Reason::kUnauthorized;
    case 403: return Reason::kForbidden;
    case 404: return Reason::kNotFound;
    case 405: return Reason::kMethodNotAllowed;
    case 406: return Reason::kNotReady;
    case 409: return Reason::kConflict;
    case 413:
    case 414:
    case 431: return Reason::kTooLarge;
    case 429: return Reason::kTooManyRequests;
    case 502:
    case 503: return Reason::kUnavailable;
    case 408:
    case 504: return Reason::kTimeout;
    case 507: return Reason::kNoRoom;
    default: return status < 500 ? Reason::kInvalid : Reason::kInternal;
  }
}

nlohmann::json ErrorBody(int status, const Error& error) {
  const Reason reason = error.reason == Reason::kUnset ? ReasonOfStatus(status) : error.reason;
  std::string message = error.message;
  if (status == 404 && !message.contains(kNotFoundText))
    message = fmt::format("{}: {}", kNotFoundText, message);
  return ToApi(ErrorView{message, status, reason, error.field, error.shortage, error.field_missing,
                         error.other_field, error.unknown_image});
}

std::unexpected<Error> MissingField(const std::string& field, std::string_view more) {
  auto failure = WrongField(field, "is missing{}", more);
  failure.error().field_missing = true;
  return failure;
}

std::unexpected<Error> WrongPair(const std::string& field, std::string_view relation,
                                 const std::string& other, std::string_view more) {
  auto failure = WrongField(field, "{} {}{}", relation, other, more);
  failure.error().other_field = other;
  return failure;
}

std::unexpected<Error> Blame(const std::string& field, Error cause) {
  cause.message = fmt::format("{}: {}", field, cause.message);
  return InField(field, std::unexpected(std::move(cause)));
}

}  // namespace sf

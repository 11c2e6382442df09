// SPDX-License-Identifier: Apache-2.0
#include "node/types/error.h"

#include <nlohmann/json.hpp>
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
  return ToApi(ErrorView{error.message, status, reason, error.field, error.shortage});
}

tl::unexpected<Error> Blame(const std::string& field, Error cause) {
  cause.message = fmt::format("{}: {}", field, cause.message);
  return InField(field, tl::unexpected(std::move(cause)));
}

}  // namespace sf

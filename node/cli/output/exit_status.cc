// SPDX-License-Identifier: Apache-2.0
#include "node/cli/output/exit_status.h"

#include <cstdio>

#include "node/cli/output/output.h"

namespace sf::cli {

int ExitCodeOf(Code code) {
  switch (code) {
    case Code::kInvalid: return kExitUsage;
    case Code::kNotFound: return 3;
    case Code::kUnauthorized: return 4;
    case Code::kUnavailable: return 5;
    case Code::kNotReady: return 6;
    default: return kExitFailed;
  }
}

int ReportError(const Error& error) {
  std::fprintf(stderr, "sf: %s\n", Printable(error.message).c_str());
  return ExitCodeOf(error.code);
}

}  // namespace sf::cli

// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/confirmation.h"

#include <unistd.h>

#include "node/cli/output/terminal.h"

namespace sf::cli {

Parameter YesFlag() { return {"-y,--yes", "do not ask for confirmation", {}, Type::kSwitch}; }

bool MayAsk(const Arguments& given) { return !Has(given, "yes") && ::isatty(STDIN_FILENO) == 1; }

Result<void> ConfirmLoss(const Arguments& given, const std::string& loss) {
  if (loss.empty() || Has(given, "yes")) return {};
  if (MayAsk(given)) return Confirm(loss);
  return Fail(Code::kConflict, "nothing was changed; pass --yes to confirm: {}", loss);
}

Verb Confirmed(Confirmation confirmation, Verb verb) {
  verb.confirmation = confirmation;
  verb.parameters.push_back(YesFlag());
  return verb;
}

}  // namespace sf::cli

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/cli/args/verb.h"

namespace sf::cli {

Parameter YesFlag();

/// Whether a person is there to answer a question, and has not given YesFlag().
bool MayAsk(const Arguments& given);

/// Lets a command go on if `loss` is empty, or if --yes or a person confirms it. Otherwise, it
/// returns kConflict.
Result<void> ConfirmLoss(const Arguments& given, const std::string& loss);

/// Gives `verb` a confirmation, and the flag that answers it.
Verb Confirmed(Confirmation confirmation, Verb verb);

/// Serves as Confirmation::loss, if `kLoss` describes that of one target.
template <auto kLoss>
Result<std::string> LossOfEach(ApiClient& client, const std::vector<Target>& targets) {
  std::string all;
  for (const Target& target : targets) {
    const std::string loss = TRY(kLoss(client, target));
    all += (all.empty() || loss.empty() ? "" : " ") + loss;
  }
  return all;
}

}  // namespace sf::cli

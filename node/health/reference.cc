// SPDX-License-Identifier: Apache-2.0
#include "node/health/reference.h"

#include <fmt/format.h>

#include "node/health/conditions.h"

namespace sf::health {

std::string ConditionsAsMarkdown() {
  std::string text;
  for (const Condition* const condition : Conditions()) {
    text += fmt::format("\n### {}\n\n{}{}\n\n**What to do:** {}\n", condition->name,
                        condition->is_notice ? "*Notice.* " : "", condition->meaning,
                        condition->remedy);
    if (!condition->user_remedy.empty() && condition->user_remedy != kTellAdministrator)
      text += fmt::format("\n**For tenants:** {}\n", condition->user_remedy);
  }
  return text;
}

}  // namespace sf::health

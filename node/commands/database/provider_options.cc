// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/provider_options.h"

#include <algorithm>

#include "node/base/text.h"
#include "node/daemon/replica_service.h"

namespace sf {

std::string MergeProviderOptions(const std::string& printed) {
  std::string effective;
  for (const std::string& line : SplitAt(printed, '\n')) {
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos) continue;
    std::string name = Lowered(line.substr(0, equals));
    std::ranges::replace(name, '_', '-');
    // MariaDB also accepts a unique prefix of a name.
    if (name.starts_with("--wsrep-provider-o") || name.starts_with("--loose-wsrep-provider-o"))
      effective = line.substr(equals + 1);
  }
  effective.erase(effective.find_last_not_of("; \t") + 1);
  // Of two values for one key, Galera uses the later.
  return effective + (effective.empty() ? "" : ";") + kRequiredGaleraOptions;
}

}  // namespace sf

// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/quota_flags.h"

#include "node/base/number.h"

namespace sf::cli {

std::vector<Parameter> WithQuotaFlags(std::vector<Parameter> parameters) {
  parameters.insert(
      parameters.end(),
      {{"--cpus COUNT", "virtual CPUs of all its instances; none removes this or any other limit"},
       {"--memory SIZE", "in MB, or with a unit: 64G"},
       {"--disk SIZE", "disk space for instances, uploads and snapshots, in GB"},
       {"--instances COUNT", "number of instances"},
       {"--addresses COUNT", "floating and routed addresses"},
       {"--networks COUNT", "number of networks"}});
  return parameters;
}

Result<nlohmann::json> AmountsOf(const Arguments& given) {
  nlohmann::json amounts = nlohmann::json::object();
  for (const char* const resource :
       {"cpus", "memory", "disk", "instances", "addresses", "networks", "devices", "namespaces"}) {
    if (!Has(given, resource)) continue;
    const std::string& text = Text(given, resource);
    const std::string_view name = resource;
    if (text == "none") {
      amounts[resource] = nullptr;
    } else if (name == "memory" || name == "disk") {
      amounts[resource] = TRY(Size(resource, text, name == "disk" ? kGigabyte : kMegabyte));
    } else {
      amounts[resource] = TRY(WholeNumber(resource, text));
    }
  }
  return amounts;
}

}  // namespace sf::cli

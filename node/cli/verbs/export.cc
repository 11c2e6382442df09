// SPDX-License-Identifier: Apache-2.0
// sf export prints a namespace as a file.
#include <algorithm>

#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/lab/lab_deadline.h"
#include "node/cli/lab/lab_export.h"
#include "node/cli/lab/yaml_writer.h"
#include "node/cli/output/exit_status.h"
#include "node/cli/output/terminal.h"
#include "node/types/codec.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/networks.h"

namespace sf::cli {
namespace {

Result<void> KeepOnlyObjectsOf(const std::string& file, LabObjects& present) {
  const auto is_of_others = [&file](const auto& view) { return OwnerIn(view.metadata) != file; };
  std::erase_if(present.networks, is_of_others);
  std::erase_if(present.instances, is_of_others);
  std::erase_if(present.groups, is_of_others);
  if (present.networks.empty() && present.instances.empty() && present.groups.empty())
    return Fail(Code::kNotFound, "no objects in this namespace belong to a lab file named {}",
                file);
  return {};
}

void WarnOfLeavingNetworks(const LabObjects& present) {
  for (const auto& [uuid, name] : present.network_names) {
    if (!std::ranges::contains(present.networks, name, &NetworkView::name))
      Warn(fmt::format("network {} is being deleted; skipping it", name));
  }
}

/// A name may have any characters, but a comment cannot escape them.
std::string CommentOf(const std::string& text) {
  const std::string quoted = nlohmann::json(text).dump(-1, ' ', /*ensure_ascii=*/true);
  return "# " + quoted.substr(1, quoted.size() - 2) + "\n";
}

Result<Outcome> Export(ApiClient& client, const Arguments& given, Style style) {
  LabObjects present = TRY(ReadNamespace(client));
  if (client.is_read_only()) {
    return Fail(Code::kConflict,
                "cannot export with a read-only key: the file would lack the user data, so "
                "applying it would replace instances. Use a key with full rights");
  }
  WarnOfLeavingNetworks(present);
  if (Has(given, "name")) TRY(KeepOnlyObjectsOf(Text(given, "name"), present));
  std::map<std::string, std::vector<DnsEntry>> dns;
  for (const NetworkView& network : present.networks) {
    if (!network.provide_dns) continue;
    const auto records = TRY(client.Call(endpoints::kListDnsRecords, {network.uuid}));
    dns[network.uuid].assign(records.begin(), records.end());
  }
  ExportedLab exported = ToLab(present, dns, client.name_space());
  const LabDeadlines deadlines = DeadlinesIfKnown(client);
  if (const auto own = deadlines.find(exported.lab["name"].get<std::string>());
      own != deadlines.end())
    exported.lab["delete_after"] = ShortTime(own->second.delete_after_s);
  int status = 0;
  for (const std::string& omission : exported.omissions)
    status = ReportError({Code::kConflict, omission});
  if (style == Style::kJson) return Outcome{JsonText(exported.lab) + "\n", status};

  std::string text;
  for (const std::string& line : exported.owners) text += CommentOf(line);
  if (!text.empty())
    text += CommentOf("To manage these objects with this file, use sf apply --adopt.");
  return Outcome{text + ToYaml(InShortForms(exported.lab)), status};
}

}  // namespace

Verb ExportCommand() {
  Verb verb =
      MakeVerb("export", endpoints::kListInstances,
               "Print the namespace as a lab file for sf apply.", "export > lab.yaml", Nothing(),
               {{"[name]", "only objects that belong to the lab file with this name"}});
  verb.run = &Export;
  return verb;
}

}  // namespace sf::cli

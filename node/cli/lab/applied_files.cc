// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/applied_files.h"

#include <map>
#include <optional>
#include <vector>

#include "node/cli/lab/lab_deadline.h"
#include "node/cli/lab/lab_objects.h"

namespace sf::cli {
namespace {

struct AppliedFile {
  std::string name = {};
  std::int64_t networks = 0;
  std::int64_t instances = 0;
  std::int64_t groups = 0;
  std::optional<double> delete_at = {};
};

void ListApiFields(AppliedFile& file, auto field) {
  field("name", file.name, {});
  field("networks", file.networks, {});
  field("instances", file.instances, {});
  field("groups", file.groups, {});
  field("delete_at", file.delete_at, {});
}

std::map<std::string, AppliedFile> AppliedFilesIn(const LabObjects& present) {
  std::map<std::string, AppliedFile> files;
  const auto count = [&files](const auto& views, std::int64_t AppliedFile::* number) {
    for (const auto& view : views) {
      if (const nlohmann::json owner = OwnerIn(view.metadata); owner.is_string())
        ++(files[owner.get<std::string>()].*number);
    }
  };
  count(present.networks, &AppliedFile::networks);
  count(present.instances, &AppliedFile::instances);
  count(present.groups, &AppliedFile::groups);
  return files;
}

}  // namespace

Result<Outcome> ListAppliedFiles(ApiClient& client, Style style) {
  const auto files = AppliedFilesIn(TRY(ReadNamespace(client)));
  const LabDeadlines deadlines = DeadlinesIfKnown(client);
  std::vector<AppliedFile> listed;
  for (const auto& [name, file] : files) {
    listed.emplace_back(file).name = name;
    if (deadlines.contains(name)) listed.back().delete_at = deadlines.at(name).delete_at;
  }
  const View table = Table({{"NAME", &AppliedFile::name},
                            {"NETWORKS", &AppliedFile::networks},
                            {"INSTANCES", &AppliedFile::instances},
                            {"GROUPS", &AppliedFile::groups},
                            {"WILL BE DELETED", &AppliedFile::delete_at, Format::kTime}});
  return Outcome{Render(table, style, JsonText(ToApi(listed)))};
}

Result<bool> IsApplied(ApiClient& client, const std::string& name) {
  return AppliedFilesIn(TRY(ReadNamespace(client))).contains(name);
}

}  // namespace sf::cli

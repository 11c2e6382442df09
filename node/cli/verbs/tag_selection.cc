// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/tag_selection.h"

#include <fmt/format.h>

#include <cstdio>

#include "node/base/text.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/namespaces.h"

namespace sf::cli {
namespace {

Result<std::vector<InstanceView>> ListTagged(ApiClient& client, const std::string& tag,
                                             bool with_children) {
  const std::string own = client.name_space();
  auto query = In<InstanceQuery>(own);
  query.children = with_children;
  query.tag = tag;
  auto instances = TRY(client.Call(endpoints::kListInstances, {}, query));
  std::erase_if(instances, [&](const InstanceView& one) {
    const bool is_in_scope =
        one.name_space == own || (with_children && one.name_space.starts_with(own + "."));
    return !is_in_scope || IsEnding(one.state);
  });
  return instances;
}

/// Returns why `verb` leaves the instance out, or an empty text.
std::string_view ReasonToSkip(const Verb& verb, const InstanceView& instance) {
  if (instance.group_uuid) return "it is a member of a group";
  const bool needs_guest = verb.tag_selection == TagSelection::kPoweredOn;
  return needs_guest && instance.power_state == PowerState::kOff ? "it is off" : "";
}

}  // namespace

Verb WithTagSelection(Verb verb, TagSelection selection) {
  verb.tag_selection = selection;
  verb.parameters.push_back(
      {"--tag TAG",
       "instead of names: all instances of the namespace with this tag, except group "
       "members"});
  verb.parameters.push_back(
      {"--children", "with --tag: include the children of the namespace", {}, Type::kSwitch});
  return verb;
}

Result<std::vector<Target>> SelectByTag(ApiClient& client, const Verb& verb,
                                        const Arguments& given) {
  if (Has(given, "instance"))
    return Fail(Code::kInvalid, "specify either instances or --tag, not both");
  const std::string tag(Trimmed(Text(given, "tag")));
  const bool with_children = Has(given, "children");
  const auto tagged = TRY(ListTagged(client, tag, with_children));
  if (tagged.empty()) {
    const auto space = client.Call(endpoints::kGetNamespace, {client.name_space()});
    // A script may take "not found" for "nothing to do", which must not hide a mistyped namespace.
    if (!space && space.error().code == Code::kNotFound)
      return Fail(Code::kInvalid, "{}", space.error().message);
    const bool is_in_children = !with_children && !TRY(ListTagged(client, tag, true)).empty();
    return Fail(Code::kNotFound, "no instance in namespace {}{} has the tag '{}'{}",
                client.name_space(), with_children ? " or its children" : "", tag,
                is_in_children ? "; for those in its children, add --children" : "");
  }
  std::vector<Target> targets;
  for (const InstanceView& instance : tagged) {
    const std::string label = instance.name_space == client.name_space()
                                  ? instance.name
                                  : instance.name_space + "/" + instance.name;
    if (const std::string_view reason = ReasonToSkip(verb, instance); !reason.empty()) {
      fmt::print(stderr, "Skipping {}: {}\n", Printable(label), reason);
      continue;
    }
    targets.push_back({label, given});
    targets.back().given["instance"] = {instance.uuid};
  }
  client.ActIn("");  // A UUID needs no namespace, and may be that of a child's instance.
  return targets;
}

std::string LabelsOf(const std::vector<Target>& targets) {
  std::string labels;
  for (const Target& target : targets) labels += (labels.empty() ? "" : ", ") + target.label;
  return labels;
}

}  // namespace sf::cli

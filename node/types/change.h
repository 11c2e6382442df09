// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/enum_names.h"
#include "node/types/field.h"
#include "node/types/metadata.h"
#include "node/types/open_ports.h"

namespace sf {

enum class ObjectKind : std::uint8_t { kNetwork, kInstance, kGroup };

constexpr auto NamesOf(ObjectKind /*any*/) {
  return std::to_array<Named<ObjectKind>>({{ObjectKind::kNetwork, "network"},
                                           {ObjectKind::kInstance, "instance"},
                                           {ObjectKind::kGroup, "group"}});
}

enum class ChangeVerdict : std::uint8_t {
  kUnchanged,
  kInPlace,
  kReplace,
  kCreate,
  kDelete,
  kRestart
};

constexpr auto NamesOf(ChangeVerdict /*any*/) {
  return std::to_array<Named<ChangeVerdict>>({{ChangeVerdict::kUnchanged, "unchanged"},
                                              {ChangeVerdict::kInPlace, "in_place"},
                                              {ChangeVerdict::kReplace, "replace"},
                                              {ChangeVerdict::kCreate, "create"},
                                              {ChangeVerdict::kDelete, "delete"},
                                              {ChangeVerdict::kRestart, "restart"}});
}

/// Describes a field in which an object differs from a request.
struct Difference {
  static constexpr std::string_view kSchema = "Difference";
  static constexpr std::string_view kExample = R"({"field": "memory", "from": 1024, "to": 2048})";

  std::string field;
  nlohmann::json from;
  nlohmann::json to;
  bool in_place = false;
};

void ListApiFields(Difference& difference, auto field) {
  field("field", difference.field, {});
  field("from", difference.from, {});
  field("to", difference.to, {});
  field("in_place", difference.in_place,
        {.about = "Whether it can be changed without losing a disk"});
}

inline constexpr FieldRules kPurgeOfReplacement = {
    .about =
        "Erase the present disks instead of keeping them for an undo. Without it, a lack of "
        "space for both the old and the new disks is a 409",
    .omitted_if_unset = true};

/// This is the answer to a whole request for an object that exists.
struct ChangeView {
  static constexpr std::string_view kSchema = "Change";
  static constexpr std::string_view kExample =
      R"({"verdict": "replace", "uuid": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11",
          "loses_disks": true, "keeps_old_disks": true, "differences": [{"field": "memory",
          "from": 1024, "to": 2048}]})";

  ChangeVerdict verdict = ChangeVerdict::kUnchanged;
  std::string uuid = {};
  std::vector<Difference> differences = {};
  bool loses_disks = false;
  std::optional<bool> keeps_old_disks = {};
  std::int64_t undo_s = 0;
  bool restarts_guest = false;
  std::optional<std::string> node = {};
};

void ListApiFields(ChangeView& change, auto field) {
  field("verdict", change.verdict,
        {.about = "create and delete occur only in the response of /dry-run"});
  field("uuid", change.uuid,
        {.about = "The UUID of the object or of its replacement. A dry run allocates none"});
  field("differences", change.differences, {});
  field("loses_disks", change.loses_disks, {});
  field(
      "keeps_old_disks", change.keeps_old_disks,
      {.about = "If an instance with disks is replaced or deleted: whether they are kept, at least "
                "until its replacement has started",
       .omitted_if_unset = true});
  field("undo_seconds", change.undo_s,
        {.about = "How long the old disks are kept for an undo, unless their node needs the space",
         .omitted_if_unset = true});
  field("restarts_guest", change.restarts_guest,
        {.about = "For a restart: whether the guest runs. Otherwise it stays off",
         .omitted_if_unset = true});
  field("node", change.node,
        {.about = "For a restart: the node to which the instance moves, if it does",
         .omitted_if_unset = true});
}

/// Returns whether the change of a group gives all of its members a successor.
inline bool ReplacesMembers(const ChangeView& change) {
  return std::ranges::any_of(change.differences, [](const Difference& difference) {
    return !difference.in_place && difference.field.starts_with("instance.");
  });
}

/// Creates an object if it has no UUID, deletes it if it has no request, and else changes it.
struct DryRunStep {
  static constexpr std::string_view kSchema = "DryRunStep";
  static constexpr std::string_view kExample =
      R"({"kind": "instance", "request": {"name": "box", "image": "debian:13"}})";

  ObjectKind kind = ObjectKind::kInstance;
  std::optional<std::string> uuid = {};
  nlohmann::json request = {};
};

void ListApiFields(DryRunStep& step, auto field) {
  field("kind", step.kind, {.required = true});
  field("uuid", step.uuid,
        {.about = "The UUID of the object to change or delete; omit it to create one"});
  field("request", step.request,
        {.about = "The body of the POST or PUT; omit it to delete the object"},
        DescribedAs<std::optional<JsonObject>>());
}

struct StepOutcome : ChangeView {
  static constexpr std::string_view kSchema = "StepOutcome";
  static constexpr std::string_view kExample = R"({"verdict": "create"})";

  std::int64_t step = 0;
  std::vector<nlohmann::json> unpublish_first = {};
  std::vector<std::string> warnings = {};
};

void ListApiFields(StepOutcome& outcome, auto field) {
  field("step", outcome.step, {.about = "Its position in the request, from 0"});
  field("unpublish_first", outcome.unpublish_first,
        {.about = "If objects swap ports: the ports and ranges to unpublish before the first step"},
        DescribedAs<OpenPortList>());
  field("warnings", outcome.warnings, {.about = "The warnings that the real request would return"});
  ListApiFields(static_cast<ChangeView&>(outcome), field);
}

}  // namespace sf

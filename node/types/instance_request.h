// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/change.h"
#include "node/types/field.h"
#include "node/types/instance.h"
#include "node/types/metadata.h"
#include "node/types/scope.h"
#include "node/types/update.h"

namespace sf {

struct PlacementView {
  static constexpr std::string_view kSchema = "Placement";
  static constexpr std::string_view kExample =
      R"({"node": "n1", "filters": [{"filter": "state", "left_over": 1, "nodes": ["n1"]}],
          "left_out": [{"node": "n2", "filter": "cpus", "why": "0 of 32 cpus are free"}],
          "ranked": [{"node": "n1", "why": "91 % of its memory left", "affinity": 0,
          "images_cached": 1, "room_percent": 91}]})";

  std::string node = {};
  nlohmann::json filters = nlohmann::json::array();
  nlohmann::json left_out = nlohmann::json::array();
  nlohmann::json ranked = nlohmann::json::array();
};

void ListApiFields(PlacementView& view, auto field) {
  field("node", view.node, {});
  field("filters", view.filters, {}, DescribedAs<std::vector<JsonObject>>());
  field("left_out", view.left_out, {}, DescribedAs<std::vector<JsonObject>>());
  field("ranked", view.ranked, {.about = "Best first"}, DescribedAs<std::vector<JsonObject>>());
}

struct NewInstanceRequest : InstanceCreate {
  using DryRunAnswer = PlacementView;

  bool dry_run = false;
  bool password = false;
  bool unique_name = false;
};

void ListApiFields(NewInstanceRequest& request, auto field) {
  ListApiFields(static_cast<InstanceCreate&>(request), field);
  field("dry_run", request.dry_run,
        {.about = "Validate the request without creating anything. The response is a Placement"});
  field("password", request.password,
        {.about = "Generate a password, which cloud-init sets for the image's default user. It is "
                  "shown only in the response to this request"});
  field("unique_name", request.unique_name,
        {.about = "Return 409 if another instance has the name. A request with image always does"});
}

struct InstanceUpdate : Update<InstanceCreate> {
  static constexpr std::string_view kSchema = "InstanceUpdate";
};

/// An empty name or tag matches nothing, so that an unset variable in a script does not select all.
struct InstanceQuery : ListQuery {
  std::optional<std::string> name = {};
  std::optional<std::string> tag = {};
};

void ListApiFields(InstanceQuery& request, auto field) {
  ListApiFields(static_cast<ListQuery&>(request), field);
  field("name", request.name,
        {.about = "Only instances with this name", .is_name = true, .keeps_empty_text = true});
  field("tag", request.tag,
        {.about = "Only instances with this entry in the metadata tags", .keeps_empty_text = true});
}

struct InstanceRebuild {
  static constexpr std::string_view kExample = R"({"memory": 2048})";
  using DryRunAnswer = ChangeView;

  std::optional<std::string> image = {};
  std::optional<std::int64_t> cpus = {};
  std::optional<std::int64_t> memory = {};
  bool dry_run = false;
};

void ListApiFields(InstanceRebuild& request, auto field) {
  field("image", request.image, {.about = "A different base image for the first disk"});
  field("cpus", request.cpus, {.least = 1, .most = kMaxCpus});
  field("memory", request.memory, {.about = "MB", .least = 1, .most = kMaxMemoryMb});
  field("dry_run", request.dry_run,
        {.about = "Validate the request without changing anything. The response is a Change"});
}

struct DeadlineRequest {
  static constexpr std::string_view kExample = R"({"delete_after": 86400})";

  std::optional<std::int64_t> delete_after = {};
};

void ListApiFields(DeadlineRequest& request, auto field) {
  field("delete_after", request.delete_after,
        {.required = true, .least = 0, .most = kLongestLifetimeS, .keeps_null = true});
}

struct InterfaceAdd {
  static constexpr std::string_view kExample =
      R"({"network": {"network_uuid": "back", "address": "10.1.0.20"}})";

  InterfaceCreate network = {};
};

void ListApiFields(InterfaceAdd& request, auto field) {
  field("network", request.network, {.required = true});
}

struct ConsoleQuery {
  std::int64_t length = 10240;
  bool mark_boot = false;
};

void ListApiFields(ConsoleQuery& request, auto field) {
  field("length", request.length, {.about = "Number of bytes; -1 for all", .least = -1});
  field("mark_boot", request.mark_boot,
        {.about = "Insert a line for human readers where the present boot begins"});
}

struct TicketRequest {
  static constexpr std::string_view kExample = R"({"to": "tcp/22"})";

  std::string to = {};
  bool take = false;
};

void ListApiFields(TicketRequest& request, auto field) {
  field("to", request.to,
        {.about = "console, screen (VNC), or tcp/PORT; tcp/PORT@NETWORK if it has several networks",
         .required = true});
  field("take", request.take,
        {.about =
             "Take over the console from its current user. Without this, a 409 names that user"});
}

struct TicketView {
  static constexpr std::string_view kExample =
      R"({"path": "/streams/eyJhZGRyZXNz…", "expires_in": 30})";

  std::string path = {};
  std::int64_t expires_in = 0;
};

void ListApiFields(TicketView& view, auto field) {
  field("path", view.path, {});
  field("expires_in", view.expires_in, {.about = "In seconds"});
}

struct DryRunRequest {
  static constexpr std::string_view kExample =
      R"({"steps": [{"kind": "network", "request": {"name": "back", "netblock": "auto"}}]})";

  std::vector<DryRunStep> steps = {};
};

void ListApiFields(DryRunRequest& request, auto field) {
  field("steps", request.steps, {.required = true});
}

}  // namespace sf

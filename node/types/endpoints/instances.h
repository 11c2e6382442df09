// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/types/change.h"
#include "node/types/disk_snapshot.h"
#include "node/types/endpoints/any_object.h"
#include "node/types/endpoints/endpoint.h"
#include "node/types/instance_request.h"
#include "node/types/instance_view.h"
#include "node/types/interface.h"
#include "node/types/scope.h"
#include "node/types/tags.h"
#include "node/types/usage.h"

namespace sf::endpoints {

inline constexpr Endpoint<InstanceQuery, std::vector<InstanceView>> kListInstances = {
    {.id = "listInstances",
     .method = kGet,
     .path = "/instances",
     .summary = "List your instances",
     .is_scoped = true,
     .has_etag = true}};

inline constexpr Endpoint<NewInstanceRequest, InstanceView> kCreateInstance = {
    {.id = "createInstance",
     .method = kPost,
     .path = "/instances",
     .summary = "Create an instance. It is placed on a node, which then builds it. Send an "
                "Idempotency-Key header to retry the request safely.",
     .repeat = Repeat::kWithKey,
     .is_scoped = true,
     .errors = {404, 406, 409, 507},
     .can_wait = true}};

inline constexpr Endpoint<DeleteAllInstancesRequest, std::vector<std::string>> kDeleteAllInstances =
    {{.id = "deleteAllInstances",
      .method = kDelete,
      .path = "/instances",
      .summary = "Delete all instances of a namespace; returns their UUIDs",
      .is_scoped = true,
      .example = R"(["0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11"])"}};

inline constexpr Endpoint<Scope, InstanceView> kGetInstance = {
    {.id = "getInstance",
     .method = kGet,
     .path = "/instances/{ref}",
     .summary = "Get an instance. A deleted one can be read by its UUID for an hour.",
     .can_wait = true}};

inline constexpr Endpoint<InstanceDelete, InstanceView> kDeleteInstance = {
    {.id = "deleteInstance",
     .method = kDelete,
     .path = "/instances/{ref}",
     .summary =
         "Delete an instance and its addresses. Its disks are kept for an undo until undo_until.",
     .can_wait = true}};

inline constexpr Endpoint<DeadlineRequest, InstanceView> kSetDeleteAfter = {
    {.id = "setDeleteAfter",
     .method = kPost,
     .path = "/instances/{ref}/deleteafter",
     .summary =
         "Schedule an instance for deletion this many seconds from now; null cancels the schedule",
     .errors = {406, 409}}};

inline constexpr Endpoint<TagChange, Tags> kChangeTags = {
    {.id = "changeTags",
     .method = kPost,
     .path = "/instances/{ref}/tags",
     .summary = "Add and remove tags in one step, and keep the others; returns all its tags. They "
                "are the metadata entry tags. 404 if it lacks a tag to remove.",
     .repeat = Repeat::kSafe,
     .errors = {409},
     .example = R"(["web", "lesson4"])"}};

inline constexpr Endpoint<Empty, void> kRenewLease = {
    {.id = "renewLease",
     .method = kPost,
     .path = "/instances/{ref}/lease",
     .summary = "Renew the lease of an instance for 90 s. Time counts only while the database is "
                "writable.",
     .repeat = Repeat::kSafe,
     .errors = {409}}};

inline constexpr Endpoint<InstanceUpdate, ChangeView> kUpdateInstance = {
    {.id = "updateInstance",
     .method = kPut,
     .path = "/instances/{ref}",
     .summary = "Update an instance to match a complete request: in place if possible, otherwise "
                "by replacing it. Omitted fields get their defaults; addresses, MAC addresses and "
                "unspecified open ports are kept. With wait, the node retries in place of a 406.",
     .errors = {406, 409, 507},
     .can_wait = true}};

inline constexpr Endpoint<InstanceSet, ChangeView> kSetInstance = {
    {.id = "setInstance",
     .method = kPost,
     .path = "/instances/{ref}/set",
     .summary = "Resize, move or rename an instance, and keep its disks. The cluster shuts the "
                "guest down, and starts it again under a new UUID. The field restart of the "
                "instance shows the progress.",
     .errors = {406, 409, 507}}};

inline constexpr Endpoint<InstanceRebuild, InstanceView> kRebuildInstance = {
    {.id = "rebuildInstance",
     .method = kPost,
     .path = "/instances/{ref}/rebuild",
     .summary = "Replace an instance with one that has fresh disks and a new UUID, but the same "
                "name and interfaces. Images and capacity are checked first: 406 while an image is "
                "being fetched or inspected.",
     .errors = {406, 409, 507},
     .can_wait = true}};

inline constexpr Endpoint<Empty, std::vector<InterfaceView>> kListInstanceInterfaces = {
    {.id = "listInstanceInterfaces",
     .method = kGet,
     .path = "/instances/{ref}/interfaces",
     .summary = "List the interfaces of an instance, in order"}};

inline constexpr Endpoint<InterfaceAdd, InterfaceView> kAddInterface = {
    {.id = "addInterface",
     .method = kPost,
     .path = "/instances/{ref}/interfaces",
     .summary = "Add an interface to an existing instance. Its state is initial until the node has "
                "attached it.",
     .errors = {406, 409, 507}}};

inline constexpr Endpoint<ConsoleQuery, Bytes> kGetConsoleLog = {
    {.id = "getConsoleLog",
     .method = kGet,
     .path = "/instances/{ref}/consoledata",
     .summary = "Get the end of the serial console log; served by the instance's node",
     .media_type = "text/plain"}};

inline constexpr Endpoint<Empty, void> kClearConsoleLog = {
    {.id = "clearConsoleLog",
     .method = kDelete,
     .path = "/instances/{ref}/consoledata",
     .summary = "Clear the serial console log"}};

inline constexpr Endpoint<Empty, std::vector<SnapshotView>> kListSnapshots = {
    {.id = "listSnapshots",
     .method = kGet,
     .path = "/instances/{ref}/snapshot",
     .summary = "For the original's clients: list the unnamed snapshots of an instance, oldest "
                "first. Failed ones are listed for an hour."}};

inline constexpr Endpoint<SnapshotRequest, std::map<std::string, AskedSnapshot>> kTakeSnapshot = {
    {.id = "takeSnapshot",
     .method = kPost,
     .path = "/instances/{ref}/snapshot",
     .summary = "For the original's clients: take an unnamed snapshot of one disk or of all, and "
                "return the pending ones by device. It cannot be restored, and displaces the "
                "oldest beyond max_versions. Prefer …/named-snapshots.",
     .errors = {406, 409, 507}}};

inline constexpr Endpoint<Empty, Bytes> kGetViewerFile = {
    {.id = "getViewerFile",
     .method = kGet,
     .path = "/instances/{ref}/vdiconsolehelper",
     .summary = "Get a virt-viewer file that opens the screen. It is valid for five minutes, or "
                "until the next one is created. Served by the instance's node.",
     .access = Access::kControl,
     .errors = {406, 409},
     .media_type = "application/x-virt-viewer",
     .latency = Latency::kGuest}};

inline constexpr Endpoint<TicketRequest, TicketView> kCreateTicket = {
    {.id = "createTicket",
     .method = kPost,
     .path = "/instances/{ref}/ticket",
     .summary = "Request a byte stream to the instance. Returns a single-use path that is valid "
                "for 30 s: open it as a WebSocket on any node. A close frame with a code other "
                "than 1000 contains the reason.",
     .repeat = Repeat::kSafe,
     .form = Form::kRead,
     .errors = {406, 409}}};

inline constexpr Endpoint<Empty, Bytes> kOpenStream = {
    {.id = "openStream",
     .method = kGet,
     .path = "/streams/{ticket}",
     .summary = "Open a stream that was requested with POST /instances/{ref}/ticket. Requires "
                "WebSocket, but no token.",
     .access = Access::kPublic,
     .errors = {401, 409, 426, 503},
     .media_type = "text/plain",
     .latency = Latency::kGuest}};

inline constexpr Endpoint<ListScope, std::vector<PresentUsageView>> kListInstanceUsage = {
    {.id = "listInstanceUsage",
     .method = kGet,
     .path = "/usage",
     .summary = "Get the latest usage of your running instances on all nodes, busiest first",
     .is_scoped = true}};

inline constexpr Endpoint<Empty, UsageView> kGetInstanceUsage = {
    {.id = "getInstanceUsage",
     .method = kGet,
     .path = "/instances/{ref}/usage",
     .summary = "Get CPU, memory, disk and network usage for the last hour, sampled every 20 s; "
                "served by the instance's node"}};

inline constexpr Endpoint<Empty, std::string> kTakeScreenshot = {
    {.id = "takeScreenshot",
     .method = kGet,
     .path = "/instances/{ref}/screenshot",
     .summary = "Take a screenshot; returns the UUID of a blob with a PNG. The last three are "
                "kept, as versions of an artifact.",
     .access = Access::kControl,
     .errors = {406, 409},
     .example = R"("55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03")",
     .latency = Latency::kGuest}};

inline constexpr Endpoint<Empty, void> kRebootInstance = {
    {.id = "rebootInstance",
     .method = kPost,
     .path = "/instances/{ref}/rebootsoft",
     .summary = "Ask the operating system to reboot. The node repeats the request every 10 s until "
                "the guest obeys, for at most five minutes.",
     .errors = {406, 409},
     .latency = Latency::kGuest}};

inline constexpr Endpoint<Empty, void> kResetInstance = {{.id = "resetInstance",
                                                          .method = kPost,
                                                          .path = "/instances/{ref}/reboothard",
                                                          .summary = "Hard-reset the instance",
                                                          .errors = {406, 409},
                                                          .latency = Latency::kGuest}};

inline constexpr Endpoint<Empty, void> kPowerOffInstance = {
    {.id = "powerOffInstance",
     .method = kPost,
     .path = "/instances/{ref}/poweroff",
     .summary = "Power off the instance without shutting down its operating system. With wait, the "
                "response is the instance.",
     .errors = {406, 409},
     .can_wait = true,
     .latency = Latency::kGuest}};

inline constexpr Endpoint<Empty, void> kShutDownInstance = {
    {.id = "shutDownInstance",
     .method = kPost,
     .path = "/instances/{ref}/poweroffsoft",
     .summary = "Ask the operating system to shut down. power_state becomes off when it has done "
                "so. The node repeats the request every 10 s, for at most five minutes or until "
                "the next power request. With wait, the response is the instance.",
     .errors = {406, 409},
     .can_wait = true,
     .latency = Latency::kGuest}};

inline constexpr Endpoint<Empty, void> kPowerOnInstance = {
    {.id = "powerOnInstance",
     .method = kPost,
     .path = "/instances/{ref}/poweron",
     .summary = "Power on the instance. In a namespace with stop_after, this claims its CPUs and "
                "memory, and sets a new stop time, even if it is already running.",
     .errors = {406, 409, 507},
     .latency = Latency::kGuest}};

inline constexpr Endpoint<Empty, void> kPauseInstance = {{.id = "pauseInstance",
                                                          .method = kPost,
                                                          .path = "/instances/{ref}/pause",
                                                          .summary = "Pause the instance",
                                                          .errors = {406, 409},
                                                          .latency = Latency::kGuest}};

inline constexpr Endpoint<Empty, void> kUnpauseInstance = {{.id = "unpauseInstance",
                                                            .method = kPost,
                                                            .path = "/instances/{ref}/unpause",
                                                            .summary = "Resume the instance",
                                                            .errors = {406, 409},
                                                            .latency = Latency::kGuest}};

inline constexpr auto kListInstanceEvents = EventsAt("/instances/{ref}/events");
inline constexpr auto kInstanceMetadata = MetadataAt("/instances/{ref}/metadata/{key}");

}  // namespace sf::endpoints

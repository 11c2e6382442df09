// SPDX-License-Identifier: Apache-2.0
#include "node/types/action.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "node/types/event.h"

namespace sf {
namespace {

using nlohmann::json;
using enum Action;

constexpr auto kActions = std::to_array<ActionSpec>({
    {kInstancePlaced, "instance.placed", "instance placed on {node}: {reason}"},
    {kInstanceCreated, "instance.created", "instance created"},
    {kInstanceRestored, "instance.restored", "instance restored from snapshot {snapshot}"},
    {kInstanceCloned, "instance.cloned", "instance cloned from snapshot {snapshot} of {instance}"},
    {kInstanceRebuilt, "instance.rebuilt", "instance rebuilt as {successor}"},
    {kRestartRequested, "restart.requested", "restart requested for {purpose}"},
    {kRestartCompleted, "restart.completed",
     "instance {instance} replaced with its disks, for {purpose}"},
    {kRestartFailed, "restart.failed", "restart failed: {error}"},
    {kInstanceContinued, "instance.continued", "instance continues as {successor}"},
    {kInstanceFailed, "instance.failed", "instance failed: {error}"},
    {kInstanceBlocked, "instance.blocked", "{reason}"},
    {kInstanceRecovered, "instance.recovered", "its node is back"},
    {kInstanceDeadlineSet, "instance.deadline_set", "instance stays for {seconds} s"},
    {kInstanceDeadlineRemoved, "instance.deadline_removed",
     "instance stays until somebody deletes it"},
    {kInstanceExpired, "instance.expired", "instance deleted because its time is over"},
    {kInstanceLeaseExpired, "instance.lease_expired",
     "instance deleted because nobody renewed its lease"},
    {kInstanceDeletionRequested, "instance.deletion_requested", "instance deletion requested"},
    {kInstanceDeletionDelayed, "instance.deletion_delayed",
     "instance paused; it ends when its snapshot is done"},
    {kInstanceDeleted, "instance.deleted",
     "instance deleted[node? with node {node}][reason?: {reason}]"},
    {kInstanceAbandoned, "instance.abandoned", "its deadline was restored, so its disks are kept"},
    {kInstanceWarning, "instance.warning", "warning: {warning}"},
    {kInstanceCertificatesOutdated, "instance.certificates_outdated", "{problem}; {advice}"},
    {kInstanceUserDataChecked, "instance.user_data_checked", "user data: {note}"},
    {kInstanceSshKeyRemoved, "instance.ssh_key_removed", "SSH key removed from the settings"},

    {kPowerOn, "power.on", "poweron"},
    {kPowerOff, "power.off", "poweroff"},
    {kPowerShutdown, "power.shutdown", "poweroffsoft"},
    {kPowerReboot, "power.reboot", "rebootsoft"},
    {kPowerReset, "power.reset", "reboothard"},
    {kPowerPause, "power.pause", "pause"},
    {kPowerUnpause, "power.unpause", "unpause"},
    {kPowerOffCompleted, "power.off_completed", "instance switched off, as had been asked for"},
    {kPowerRestarted, "power.restarted", "instance started again after its domain had ended"},
    {kPowerResumed, "power.resumed", "instance resumed, because its node has room again"},
    {kPowerRequestIgnored, "power.request_ignored",
     "the guest has ignored the request to {request}; the node gave up"},
    {kStopTimeReached, "stop_time.reached",
     "instance asked to shut down, because its stop time has come"},
    {kStopTimeEnforced, "stop_time.enforced",
     "instance will be powered off, because it has not shut down in time"},
    {kStopTimePostponed, "stop_time.postponed",
     "stop time postponed, because the node or the database was down"},
    {kGuestKilled, "guest.killed",
     "instance killed by the kernel of node {node}, for lack of memory"},
    {kGuestPanicked, "guest.panicked", "the guest's console shows a kernel panic"},

    {kAgentRequested, "agent.requested",
     "agent operation requested[purpose? for {purpose}][program?: {program}]"},
    {kAgentCompleted, "agent.completed", "agent operation complete[new_password?: new password]"},
    {kAgentFailed, "agent.failed", "agent operation failed: {error}"},
    {kScreenOpened, "screen.opened", "screen opened"},
    {kStreamOpened, "stream.opened", "{target} opened by {user}"},
    {kStreamClosed, "stream.closed", "{target} closed after {seconds} s"},

    {kSnapshotRequested, "snapshot.requested", "snapshot[snapshot? {snapshot}] requested"},
    {kSnapshotTaken, "snapshot.taken", "snapshot taken of all disks"},
    {kSnapshotDiskTaken, "snapshot.disk_taken", "snapshot taken of {device}"},
    {kSnapshotStored, "snapshot.stored", "snapshot taken of instance {instance}"},
    {kSnapshotUnflushed, "snapshot.unflushed", "the snapshot may lack the last writes: {error}"},
    {kSnapshotFailed, "snapshot.failed", "snapshot of {device} failed: {error}"},
    {kSnapshotDeleted, "snapshot.deleted",
     "snapshot {snapshot} deleted[keep?, because the schedule keeps {keep}]"},
    {kSnapshotDisplaced, "snapshot.displaced", "oldest snapshot: {reason}", "prune"},
    {kScheduleSet, "schedule.set", "snapshots scheduled every {every} s, keeping {keep}"},
    {kScheduleRemoved, "schedule.removed", "snapshot schedule ended"},
    {kScheduleRefused, "schedule.refused", "scheduled snapshot refused: {error}"},
    {kUndoRequested, "undo.requested", "the instance gets the kept disks of {instance}"},
    {kUndoUnflushed, "undo.unflushed", "the disks for an undo may lack the last writes: {error}"},
    {kUndoWithdrawn, "undo.withdrawn",
     "the kept disks[name? {name}] can no longer be restored, because {reason}", "prune"},

    {kDisksKept, "disks.kept",
     "its disks are kept on node {node}[name? as {name}], so the deletion can be undone"},
    {kDisksSetAside, "disks.set_aside",
     "the disks of {name} were set aside in lost-found, because {reason}"},
    {kDisksPutBack, "disks.put_back", "the disks of {name} were put back from lost-found"},
    {kDisksDamaged, "disks.damaged",
     "the backing file of its disk is damaged; the guest may have read wrong data"},
    {kDisksRepaired, "disks.repaired",
     "the backing file of its disk was repaired; a running guest gets it after a stop and a start"},
    {kFileSetAside, "file.set_aside",
     "the file of {name} was set aside in lost-found, because {reason}"},
    {kFilePutBack, "file.put_back", "the file of {name} was put back from lost-found"},
    {kFileDamaged, "file.damaged", "the file {path} is damaged"},
    {kFileRepaired, "file.repaired", "the file {path} was repaired"},

    {kGroupCreated, "group.created", "group created"},
    {kGroupChanged, "group.changed", "group changed"},
    {kGroupScaled, "group.scaled", "group scaled from {from} to {to}"},
    {kGroupRolled, "group.rolled", "group rolled: all members will be replaced"},
    {kGroupPortAdopted, "group.port_adopted",
     "port {port} is the health check, because members answer there"},
    {kGroupBlocked, "group.blocked", "{reason}"},
    {kGroupCompleted, "group.completed", "group complete"},
    {kGroupDeleted, "group.deleted", "group deleted"},
    {kMemberTaken, "member.taken", "instance taken out of its group, where it was called {name}"},
    {kMemberTakenAgain, "member.taken_again",
     "instance taken out of its group again, because the database had lost that"},
    {kMemberRemoved, "member.removed",
     "instance deleted[reason?: {reason}][with_group? with its group]"},
    {kMemberLost, "member.lost", "instance ended: its node {node} is lost"},
    {kMemberAbandoned, "member.abandoned", "its group goes on without it"},

    {kInterfaceAdded, "interface.added", "interface {interface} added"},
    {kInterfacePlugged, "interface.plugged", "interface {interface} plugged in"},
    {kInterfaceFailed, "interface.failed", "interface {interface}: {error}"},
    {kFloatingAdded, "floating.added", "interface {interface} floats as {address}"},
    {kFloatingPortsSet, "floating.ports_set", "open ports of {address}: {ports}"},
    {kFloatingSourcesSet, "floating.sources_set", "sources of {address}: {sources}"},
    {kFloatingRemoved, "floating.removed", "interface {interface} no longer floats as {address}"},
    {kPortPublished, "port.published",
     "port {to} was published as [public?the public port ]{port}[sources? for {sources}]"},
    {kPortSourcesSet, "port.sources_set", "sources of port {port}: {sources}"},
    {kPortUnpublished, "port.unpublished", "port {port} is published no longer"},

    {kNetworkCreated, "network.created", "network created"},
    {kNetworkLanSet, "network.lan_set",
     "range set to {range}, router to {router}, name server to {dns_server}"},
    {kNetworkWarning, "network.warning", "warning: {warning}"},
    {kNetworkKept, "network.kept",
     "network outlives its lab file, because an instance outside the file uses it"},
    {kNetworkDeletionRequested, "network.deletion_requested",
     "network deletion waits for its last interface"},
    {kNetworkDeletionCancelled, "network.deletion_cancelled", "network deletion taken back"},
    {kNetworkDeleted, "network.deleted", "network deleted"},
    {kRouteAdded, "route.added", "{address} is routed to it"},
    {kRouteRemoved, "route.removed", "{address} is routed to it no longer"},
    {kDnsEnabled, "dns.enabled", "DNS switched on"},
    {kDnsRecordSet, "dns.record_set", "DNS record {name} set to {address}"},
    {kDnsRecordDeleted, "dns.record_deleted", "DNS record {name} deleted"},
    {kReachSet, "reach.set", "reach set: {reach}"},
    {kReachDefaultSet, "reach.default_set", "default reach set: {reach}"},
    {kReachRefused, "reach.refused", "names refused: {refused_names}", "status"},
    {kReachOverflowed, "reach.overflowed",
     "{name} has more addresses than can be kept, so new ones are closed; list its netblocks "
     "instead",
     "status"},

    {kFetchRequested, "fetch.requested", "fetch requested"},
    {kFetchProgressed, "fetch.progressed", "fetching", "status"},
    {kFetchCopying, "fetch.copying", "copying from node {node}", "status"},
    {kFetchCompleted, "fetch.completed", "{note}"},
    {kFetchFailed, "fetch.failed", "fetch failed: {error}"},
    {kArtifactUploaded, "artifact.uploaded", "uploaded as {name}"},
    {kArtifactDownloaded, "artifact.downloaded", "blob {blob_uuid} downloaded"},
    {kArtifactShared, "artifact.shared", "shared[with_children? with children]", "mutate"},
    {kArtifactUnshared, "artifact.unshared", "no longer shared[with_children? with children]",
     "mutate"},
    {kArtifactDeleted, "artifact.deleted", "artifact deleted"},
    {kArtifactSuspect, "artifact.suspect", "blob {blob_uuid} may hold another namespace's data"},
    {kLabelSet, "label.set", "label set"},
    {kScreenshotTaken, "screenshot.taken", "screenshot taken"},
    {kVersionLimitSet, "version.limit_set", "at most {count} versions are kept", "mutate"},
    {kVersionDeleted, "version.deleted", "version {index} deleted"},
    {kVersionDisplaced, "version.displaced", "{reason}", "prune"},
    {kMetadataSet, "metadata.set", "[blob_uuid?blob {blob_uuid}: ]metadata {key} set", "mutate"},
    {kMetadataDeleted, "metadata.deleted", "[blob_uuid?blob {blob_uuid}: ]metadata {key} deleted",
     "mutate"},

    {kNamespaceCreated, "namespace.created",
     "namespace created[key?, with the key {key}][parent?, as a child of {parent}]"},
    {kNamespaceDeleted, "namespace.deleted", "namespace deleted"},
    {kChildCreated, "child.created", "child {child} created"},
    {kChildDeleted, "child.deleted", "child {child} deleted"},
    {kLimitsSet, "limits.set", "limits set: {limits}"},
    {kLimitsRemoved, "limits.removed", "limits removed"},
    {kBudgetSet, "budget.set", "budget set: {budget}"},
    {kBudgetRemoved, "budget.removed", "budget removed"},
    {kStopAfterSet, "stop_after.set", "stop-after set: {seconds} s"},
    {kStopAfterRemoved, "stop_after.removed", "stop-after removed"},
    {kPublicPortsGranted, "public_ports.granted", "public ports granted: {ports}"},
    {kLabDeadlineSet, "lab.deadline_set", "lab file {name} stays for {seconds} s"},
    {kLabDeadlineRemoved, "lab.deadline_removed", "lab file {name} no longer has a deadline"},
    {kLabExpired, "lab.expired", "lab file {name} deleted because its time is over"},

    {kKeyAdded, "key.added", "key {key} added[read_only?, read-only][expires_at?, expiring]"},
    {kKeyReplaced, "key.replaced",
     "key {key} replaced[read_only?, read-only][expires_at?, expiring]"},
    {kKeyDeleted, "key.deleted", "key {key} deleted"},
    {kTrustAdded, "trust.added", "trust in namespace {trusted} added"},
    {kTrustRemoved, "trust.removed", "trust in namespace {trusted} removed"},
    {kLoginSucceeded, "login.succeeded", "logged in with {method}"},
    {kLoginFailed, "login.failed", "failed logins: {count}, the last from {address}"},
    {kPersonLinked, "person.linked", "{email} linked to an account at {issuer}"},
    {kPersonRemoved, "person.removed", "{email} removed"},
    {kSsoSet, "sso.set", "single sign-on set to {issuer}"},
    {kSsoRemoved, "sso.removed", "single sign-on removed"},

    {kNodeStarted, "node.started", "node started", "status"},
    {kNodeDrained, "node.drained", "node drained", "status"},
    {kNodeUndrained, "node.undrained", "node undrained", "status"},
    {kNodeStopping, "node.stopping", "node stopping", "status"},
    {kNodeStopped, "node.stopped", "node stopped", "status"},
    {kNodeLost, "node.lost", "{reason}", "status"},
    {kNodeDeleted, "node.deleted", "node deleted", "status"},
    {kNodeResources, "node.resources", "resources", "resources"},
});

static_assert(kActions.back().action == kNodeResources &&
                  std::ranges::all_of(kActions,
                                      [](const ActionSpec& row) {
                                        return &row - kActions.data() ==
                                               static_cast<int>(row.action);
                                      }),
              "each action needs one row, in the order of the enum");

std::string InWords(const json& value) {
  if (value.is_string()) return value;
  if (!value.is_array()) return value.dump();
  std::string list;
  for (const json& entry : value) list += (list.empty() ? "" : ", ") + InWords(entry);
  return list;
}

bool IsSet(const json& value) {
  return !value.empty() && value != false && value != 0 && value != json("");
}

std::string FillIn(std::string_view text, const json& extra) {
  const auto field = [&extra](std::string_view name) {
    return extra.value(std::string(name), json());
  };
  std::string filled;
  for (std::size_t at = 0; (at = text.find_first_of("{[")) != std::string_view::npos;) {
    const std::size_t end = text.find(text[at] == '{' ? '}' : ']', at);
    const std::string_view inner = text.substr(at + 1, end - at - 1);
    filled += text.substr(0, at);
    if (text[at] == '{') {
      filled += InWords(field(inner));
    } else if (const std::size_t mark = inner.find('?'); IsSet(field(inner.substr(0, mark)))) {
      filled += FillIn(inner.substr(mark + 1), extra);
    }
    text.remove_prefix(end + 1);
  }
  return filled.append(text);
}

}  // namespace

std::string_view AboutActions() {
  static const std::string about = [] {
    std::string text =
        "What happened; null in events from before release 0.7.0. Later releases may add actions. "
        "In the messages, {name} is a field of `extra`, and [name?text] is optional.\n";
    for (const ActionSpec& row : kActions)
      text.append("\n* `").append(row.name).append("`: ").append(row.text);
    return text;
  }();
  return about;
}

std::span<const ActionSpec> AllActions() { return kActions; }

const ActionSpec& SpecOf(Action action) { return kActions.at(static_cast<std::size_t>(action)); }

std::string MessageOf(Action action, const json& extra) {
  return FillIn(SpecOf(action).text, extra);
}

}  // namespace sf

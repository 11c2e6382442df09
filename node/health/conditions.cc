// SPDX-License-Identifier: Apache-2.0
#include "node/health/conditions.h"

#include <algorithm>

namespace sf::health {
namespace {

constexpr const Condition* kConditions[] = {
    // Nodes and the database
    &kNodeDown,
    &kNodeSilent,
    &kUncleanStarts,
    &kClockWrong,
    &kExpiryPaused,
    &kDatabaseAway,
    &kDatabaseRestarts,
    &kReplicaWaits,
    &kReplicaDesynced,
    &kDatabaseCopyMissing,
    &kReplicaDegraded,
    &kTooFewReplicas,
    &kDatabaseFar,
    // Networks
    &kNoNetworkServices,
    &kTwoNetworkServices,
    &kAddressConflict,
    &kMeshBroken,
    &kMeshLosesFrames,
    &kPacketLoss,
    &kLanBridgeMissing,
    &kLanFiltered,
    &kPublicPortClosed,
    &kNoIpv6,
    &kIpv4Only,
    &kFlowTableFull,
    &kCannotServeNetworks,
    &kNetworksNotServed,
    &kDnsmasqRestarts,
    // Instances
    &kVirtlogdHung,
    &kNothingReconciled,
    &kCannotBuild,
    &kNoProgress,
    &kInstancesInError,
    &kGroupIncomplete,
    // Files, capacity and backups
    &kFilesDamaged,
    &kBlobsOutOfReach,
    &kBlobsLackCopies,
    &kNearlyFull,
    &kDiskReserve,
    &kSystemDiskFull,
    &kFilesSetAside,
    &kSnapshotsLate,
    &kBackupMissing,
    &kBackupLate,
    &kBackupDamaged,
    &kBackupNearlyFull,
    &kOffsiteCopyFails,
    &kNoBackup,
    &kBackupOld,
    // The host and its daemon
    &kGuestsEmulated,
    &kCertificateExpires,
    &kNotificationsFail,
    &kNoNotifications,
    &kHeartbeatPaused,
    &kRotationUnfinished,
    &kApiErrors,
    &kApiSlow,
    &kOutOfDescriptors,
    &kDiskUnwritable,
    &kJobStalled,
    &kOverloaded,
    &kDiskSlow,
    &kFewFloatingAddresses,
    &kImageServerBlocked,
    &kReachNotChosen,
    &kRestartDue,
    &kRebootDue,
};

}  // namespace

std::span<const Condition* const> Conditions() { return kConditions; }

const Condition* FindCondition(std::string_view name) {
  const auto* const found = std::ranges::find(kConditions, name, &Condition::name);
  return found == std::end(kConditions) ? nullptr : *found;
}

}  // namespace sf::health

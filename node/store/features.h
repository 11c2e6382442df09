// SPDX-License-Identifier: Apache-2.0
// This table says which feature needs which step of the schema on all nodes. An older node would
// ignore it, so NodeStore::CheckAllKnow() refuses the feature until then.
#pragma once

namespace sf::store {

/// Limits, lesser keys, ends of instances, and published and open ports.
inline constexpr int kSharingSchema = 20;
inline constexpr int kGroupSchema = 21;
/// Nodes follow a database that has moved.
inline constexpr int kMoveSchema = 22;
/// Thin snapshots.
inline constexpr int kThinSchema = 23;
/// Nodes set files without a row aside.
inline constexpr int kLostFoundSchema = 25;
/// Short names of images.
inline constexpr int kShortNameSchema = 27;
/// Leases, spare disk space and rebuilds.
inline constexpr int kLeaseSchema = 28;
/// Lists of what networks reach, and any_address.
inline constexpr int kReachSchema = 31;
/// TLS to the database, and the encrypted mesh.
inline constexpr int kEncryptionSchema = 31;
/// Dry runs of rebuilds, lists of tags in an affinity, disks from sf://artifact, and the side
/// channel sf-agent2.
inline constexpr int kChangeSchema = 32;
/// The fields agent and hyperv of an instance.
inline constexpr int kLoginSchema = 34;
/// Nodes answer public ports, and close their copy of the database.
inline constexpr int kPublicSchema = 35;
/// Nodes give the password of an instance to its guest and its successor.
inline constexpr int kPasswordSchema = 36;
/// PCI devices, their limit, and the field windows.
inline constexpr int kDeviceSchema = 36;
/// Named snapshots, restores and undos.
inline constexpr int kRestoreSchema = 38;
/// The network node keeps its role through a restart.
inline constexpr int kRestartSchema = 39;
/// Nodes take new secrets while they run.
inline constexpr int kRotationSchema = 39;
/// Networks with IPv6, and IPv6 netblocks in the lists of what networks reach.
inline constexpr int kIpv6Schema = 39;
/// Nodes verify their replicas on request. Those of older nodes count without that.
inline constexpr int kVerifySchema = 40;
/// Networks on a LAN.
inline constexpr int kLanSchema = 43;
/// Nodes build a restored instance without starting it.
inline constexpr int kStoppedRestoreSchema = 44;
/// Nodes read compressed events, and expect no replicas of the files of agent operations.
inline constexpr int kCompactSchema = 45;
/// Nodes run agent operations with inline files, input and time limits.
inline constexpr int kInlineSchema = 46;
/// Networks on a LAN with any_address.
inline constexpr int kLanAnyAddressSchema = 47;
/// Namespaces with a budget and children.
inline constexpr int kDelegationSchema = 48;
/// Isolated networks, the sources of ports and floating addresses, and internet in a reach.
inline constexpr int kIsolationSchema = 49;
/// Nodes stop instances on time, and claim the capacity for a start.
inline constexpr int kStopAfterSchema = 50;

}  // namespace sf::store

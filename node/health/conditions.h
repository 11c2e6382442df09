// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

#include "node/health/condition.h"
#include "node/types/replicas.h"

namespace sf::health {

/// Returns all conditions, in the order in which the status lists them.
std::span<const Condition* const> Conditions();

/// Returns null for an unknown name, as from a node of a newer release.
const Condition* FindCondition(std::string_view name);

inline constexpr std::string_view kTellAdministrator = "Contact an administrator if this persists.";

inline constexpr Condition kNodeDown{
    .name = "NodeDown",
    .remedy =
        "Check `journalctl -u sf-node` on the node, and start or restart the service. If the node "
        "is gone for good, run `sf node delete`.",
    .has_metric = false};

inline constexpr Condition kNodeSilent{.name = "NodeSilent",
                                       .remedy =
                                           "Start the machine or sf-node, or fix the network. If "
                                           "the node is gone for good, run `sf node delete`.",
                                       .user_remedy = kTellAdministrator,
                                       .has_metric = false};

inline constexpr Condition kDatabaseCopyMissing{
    .name = "DatabaseCopyMissing",
    .remedy =
        "Check `journalctl -u sf-database` on that node. Start the machine if it is off. If the "
        "replica hangs on a healthy disk, run `sudo systemctl restart sf-database`. If the machine "
        "is gone for good, run `sudo sf-node database add` on another one.",
    .is_cluster_wide = true};

inline constexpr Condition kReplicaDegraded{
    .name = "ReplicaDegraded",
    .remedy =
        "See `journalctl -u sf-database` there. If it lacks disk space, delete instances or files "
        "until `df` shows enough available. The replica recovers once the cause is fixed."};

inline constexpr Condition kTooFewReplicas{.name = "TooFewReplicas",
                                           .remedy = kHowToAddReplica,
                                           .is_notice = true,
                                           .is_cluster_wide = true};

inline constexpr Condition kDatabaseFar{
    .name = "DatabaseFar",
    .remedy =
        "Unless the machines are overloaded, the cause is network latency. Keep them within 50 ms "
        "of each other and of the database."};

inline constexpr Condition kNoNetworkServices{
    .name = "NoNetworkServices",
    .remedy = "Start the database if it is down. Otherwise start Docker on a node.",
    .user_remedy = kTellAdministrator,
    .has_metric = false};

inline constexpr Condition kTwoNetworkServices{
    .name = "TwoNetworkServices",
    .remedy =
        "Fix the network between the nodes; `sf-node members` shows which peers each node sees.",
    .has_metric = false};

inline constexpr Condition kMeshBroken{
    .name = "MeshBroken",
    .remedy =
        "Guests on these nodes cannot reach each other. Run `sudo sf-node check` on both, and make "
        "sure that the WireGuard port is open.",
    .has_metric = false};

inline constexpr Condition kLanBridgeMissing{
    .name = "LanBridgeMissing",
    .remedy =
        "Create the bridge there, or bring it up: see docs/lan.md. The guests reconnect "
        "automatically."};

inline constexpr Condition kLanFiltered{.name = "LanFiltered",
                                        .remedy =
                                            "Run `sudo sysctl net.bridge.bridge-nf-call-iptables=0 "
                                            "net.bridge.bridge-nf-call-ip6tables=0` there, and "
                                            "persist these settings in /etc/sysctl.d."};

inline constexpr Condition kPublicPortClosed{
    .name = "PublicPortClosed",
    .remedy =
        "The port still works on the other nodes. Stop the program that uses it (see `ss -tulpn`), "
        "or publish another port."};

inline constexpr Condition kNoIpv6{.name = "NoIpv6",
                                   .remedy =
                                       "Guests still have outbound IPv4. Give each node an IPv6 "
                                       "address and a default route on NODE_EGRESS_NIC.",
                                   .user_remedy = kTellAdministrator};

inline constexpr Condition kIpv4Only{
    .name = "Ipv4Only",
    .remedy =
        "Outbound traffic of their guests is IPv4 only. For IPv6, give each node an IPv6 address "
        "and a default route on NODE_EGRESS_NIC.",
    .user_remedy = "Outbound traffic of your guests is IPv4 only.",
    .is_notice = true,
    .is_cluster_wide = true,
    .tenant_can_cause = true};

inline constexpr Condition kFlowTableFull{
    .name = "FlowTableFull",
    .remedy =
        "New connections will soon be dropped. Raise net.netfilter.nf_conntrack_max there, "
        "or lower GUEST_FLOWS."};

inline constexpr Condition kCannotServeNetworks{
    .name = "CannotServeNetworks",
    .remedy =
        "If `sudo docker ps` fails there, restart Docker. For other causes, run `sudo sf-node "
        "check`."};

inline constexpr Condition kNetworksNotServed{
    .name = "NetworksNotServed",
    .remedy =
        "For details, see `docker logs` of the shakenfist-services-… container on that node."};

inline constexpr Condition kDnsmasqRestarts{
    .name = "DnsmasqRestarts",
    .remedy =
        "See `docker logs` of the shakenfist-services-… container on that node. Check your copy of "
        "dnsmasq.conf."};

inline constexpr Condition kNothingReconciled{
    .name = "NothingReconciled",
    .remedy =
        "Start or restart libvirtd there; `journalctl -u sf-node` shows what is not responding."};

inline constexpr Condition kCannotBuild{
    .name = "CannotBuild",
    .remedy =
        "Other nodes are preferred for new instances. Fix what the error names: free or repair "
        "the disk, install the missing part of QEMU, or run `sudo systemctl restart libvirtd` if "
        "libvirt is not responding. `sudo sf-node check` repeats the self-test. The node recovers "
        "automatically.",
    .user_remedy = kTellAdministrator};

inline constexpr Condition kNoProgress{
    .name = "NoProgress",
    .remedy =
        "The node keeps retrying. If the error mentions libvirt, run `sudo systemctl restart "
        "libvirtd` there; guests keep running. If one instance stays stuck, its QEMU is hung: stop "
        "it with `sf instance poweroff`, or with `sudo virsh destroy` there if it is being "
        "deleted. For other errors, see `journalctl -u sf-node`.",
    .user_remedy = kTellAdministrator};

inline constexpr Condition kInstancesInError{.name = "InstancesInError",
                                             .remedy =
                                                 "Instances on a lost node recover when the node "
                                                 "returns. Start, rebuild or delete the others.",
                                             .has_metric = false,
                                             .tenant_can_cause = true};

inline constexpr Condition kGroupIncomplete{
    .name = "GroupIncomplete",
    .remedy =
        "The cluster keeps retrying. If quota or capacity has run out, free or add some. To revert "
        "a bad change, run `sf group undo`.",
    .has_metric = false,
    .tenant_can_cause = true};

inline constexpr Condition kSnapshotsLate{
    .name = "SnapshotsLate",
    .remedy =
        "The nodes keep retrying. If quota or disk space has run out, free or add some. `sf "
        "instance show` has the last error.",
    .user_remedy =
        "The node keeps retrying. If your quota has run out, delete snapshots or keep fewer. To "
        "retry now, set the schedule again.",
    .is_cluster_wide = true};

inline constexpr Condition kFilesDamaged{
    .name = "FilesDamaged",
    .remedy =
        "`sudo sf-node verify` on that node lists them all. Start a node with a good replica, "
        "upload the same file, restore a backup, or salvage them: see docs/backups.md."};

inline constexpr Condition kBlobsOutOfReach{
    .name = "BlobsOutOfReach",
    .remedy =
        "Bring back a node that has them; `sf blob show` lists the nodes. `sf artifact list` shows "
        "the files that no node has.",
    .user_remedy = "Upload the same file again, ask an administrator for a backup, or delete it."};

inline constexpr Condition kBlobsLackCopies{
    .name = "BlobsLackCopies",
    .remedy = "Start, undrain or add a node with disk space. `sf node locks` shows the transfers."};

inline constexpr Condition kNearlyFull{
    .name = "NearlyFull",
    .remedy = "New instances will soon be refused. Delete some, or add capacity.",
    .has_metric = false};

inline constexpr Condition kDiskReserve{
    .name = "DiskReserve",
    .remedy =
        "Free disk space there, or delete instances. Instances are paused when the disk is full."};

inline constexpr Condition kSystemDiskFull{
    .name = "SystemDiskFull",
    .remedy =
        "Delete files there, such as old logs; see `df -h` and `df -i`. No instance can start when "
        "that disk is full."};

inline constexpr Condition kFilesSetAside{
    .name = "FilesSetAside",
    .remedy =
        "They stay until you delete them. To list, export or delete them, run `sudo sf-node "
        "lost-found` on that node.",
    .can_wait_a_day = true};

inline constexpr Condition kExpiryPaused{
    .name = "ExpiryPaused",
    .remedy =
        "Check `date` on all nodes and on the database server. Deadlines, undos, uploads, events "
        "and backups expire again when the pause ends, so move any deadline that a wrong clock has "
        "set.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kUncleanStarts{
    .name = "UncleanStarts",
    .remedy =
        "`journalctl -u sf-node` there shows a crash, and `journalctl --list-boots` a power cut. "
        "Once you know the cause, `sudo systemctl restart sf-node` resets the count."};

inline constexpr Condition kAddressConflict{
    .name = "AddressConflict",
    .remedy =
        "Switch off that host, or release the addresses. Run a recovery drill on another network "
        "segment, and give each cluster on a segment its own FLOATING_NETWORK."};

inline constexpr Condition kBackupMissing{
    .name = "BackupMissing",
    .remedy = "`journalctl -u sf-node` on that node shows why the daily backup failed."};

inline constexpr Condition kBackupLate{
    .name = "BackupLate",
    .remedy =
        "Check `journalctl -u sf-backup` on the backup node. If that node is gone, run `sudo "
        "sf-node backup --to DIR --daily` on another.",
    .is_cluster_wide = true};

inline constexpr Condition kBackupDamaged{
    .name = "BackupDamaged",
    .remedy =
        "`journalctl -u sf-backup` there lists the files. Check the disk, replace or delete the "
        "files, and run `sudo systemctl start sf-backup`.",
    .is_cluster_wide = true};

inline constexpr Condition kBackupNearlyFull{
    .name = "BackupNearlyFull",
    .remedy = "Free or add disk space, or lower --keep-days. The next run checks again.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kBackupOld{
    .name = "BackupOld",
    .remedy = "Run `sudo sf-node backup --to DIR --daily` to back up now and every night.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kFewFloatingAddresses{
    .name = "FewFloatingAddresses",
    .remedy =
        "Set FLOATING_NETWORK to a larger netblock that contains the current one, and restart "
        "sf-node.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kReachNotChosen{
    .name = "ReachNotChosen",
    .remedy =
        "Run `sf namespace reach NAME internet` for each, with the netblocks that it needs, or "
        "choose `all`. The list is updated once a minute.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kImageServerBlocked{
    .name = "ImageServerBlocked",
    .remedy =
        "New instances and group members cannot use these images. Add the addresses to the list of "
        "`sf namespace reach`, or to IMAGE_ALLOW on all nodes. The list is updated once a minute.",
    .is_notice = true,
    .is_cluster_wide = true,
    .tenant_can_cause = true};

inline constexpr Condition kGuestsEmulated{
    .name = "GuestsEmulated",
    .remedy =
        "Run `sudo sf-node check` there to see why. To accept emulation, set VIRT_TYPE=qemu."};

inline constexpr Condition kCertificateExpires{
    .name = "CertificateExpires",
    .remedy =
        "Renew it; the files are reloaded within a minute. For the cluster's own CA, run `sudo "
        "sf-node rotate-secrets --authority`."};

inline constexpr Condition kNotificationsFail{
    .name = "NotificationsFail",
    .remedy =
        "The nodes keep retrying. Run `sudo sf-node notify --test` there, and fix the server or "
        "the settings."};

inline constexpr Condition kRotationUnfinished{
    .name = "RotationUnfinished",
    .remedy =
        "Start all nodes, and rerun `sudo sf-node rotate-secrets` unless it is still running.",
    .has_metric = false};

inline constexpr Condition kApiErrors{
    .name = "ApiErrors",
    .remedy =
        "See `journalctl -u sf-node` there for internal errors. A 503 response says what is down."};

inline constexpr Condition kApiSlow{.name = "ApiSlow",
                                    .remedy = "Check the load on the node and on the database."};

inline constexpr Condition kJobStalled{
    .name = "JobStalled",
    .remedy =
        "Fix the cause shown by `journalctl -u sf-node` there; the node retries. If none is shown, "
        "run `sudo systemctl restart sf-node`."};

inline constexpr Condition kRestartDue{
    .name = "RestartDue",
    .remedy =
        "`sf-upgrade --restart NODE` restarts the services, one node at a time. Instances "
        "keep running.",
    .is_notice = true};

inline constexpr Condition kRebootDue{
    .name = "RebootDue",
    .remedy =
        "On a machine outside the cluster, `sf-upgrade --reboot NODE` drains and reboots "
        "one node at a time.",
    .is_notice = true};

// These come last, because they refer to their symptoms.

inline constexpr Condition kClockWrong{
    .name = "ClockWrong",
    .remedy =
        "Nodes refuse each other's requests if their clocks differ by 10 s. Install chrony or "
        "systemd-timesyncd there, and make sure that it reaches a time server: `timedatectl` shows "
        "whether the clock is synchronized.",
    .has_metric = false,
    .hides = {&kApiErrors},
    .hides_on_all_nodes = true};

inline constexpr Condition kDatabaseAway{
    .name = "DatabaseAway",
    .remedy =
        "Instances keep running. Start the database: `sudo systemctl "
        "start sf-database` on each machine with a replica, unless you have an external server. "
        "If its disk is full, free some space. `sudo sf-node database` shows the replicas.",
    .user_remedy = kTellAdministrator,
    .hides = {&kApiErrors, &kApiSlow, &kCannotServeNetworks}};

inline constexpr Condition kReplicaDesynced{
    .name = "ReplicaDesynced",
    .remedy =
        "The other replicas do not wait for this one, and it rejoins when its disk is fast again. "
        "If `sf instance usage` shows a guest that keeps the disk busy, stop it or set GUEST_IOPS. "
        "Otherwise, look for disk errors in `dmesg` there.",
    .hides = {&kReplicaDegraded}};

inline constexpr Condition kReplicaWaits{
    .name = "ReplicaWaits",
    .remedy =
        "Start all machines that have a replica, because any of them may have the last changes. If "
        "one is gone for good, run `sudo sf-node database recover`.",
    .explains = {&kReplicaDegraded}};

inline constexpr Condition kMeshLosesFrames{
    .name = "MeshLosesFrames",
    .remedy =
        "Guests on these nodes lose packets. If only small probes pass, repair the link, or give "
        "all nodes the MTU that it carries: `sudo ip link set NIC mtu MTU`. Otherwise, `sudo "
        "sf-node check` on both finds blocked ports.",
    .hides = {&kApiSlow, &kDatabaseFar}};

inline constexpr Condition kPacketLoss{
    .name = "PacketLoss",
    .remedy =
        "Check the cable, the NIC and the switch port there; see `ip -s link`. Until it is fixed, "
        "requests may be slow on all nodes.",
    .has_metric = false,
    .hides = {&kApiSlow, &kDatabaseFar},
    .hides_on_all_nodes = true};

inline constexpr Condition kVirtlogdHung{
    .name = "VirtlogdHung",
    .remedy =
        "Run `sudo systemctl restart virtlogd` there. Guests keep running, but their console "
        "output is not recorded until they are stopped and started.",
    .hides = {&kCannotBuild, &kNoProgress, &kNothingReconciled}};

inline constexpr Condition kOverloaded{
    .name = "Overloaded",
    .remedy =
        "Guests and requests are slow there. `sf instance usage` and `top` show what is "
        "busy. Stop some instances, or add a node.",
    .user_remedy =
        "Your instances on this node run and boot slowly. Stop those that you do not need, or "
        "contact an administrator.",
    .is_notice = true,
    .tenant_can_cause = true,
    .explains = {&kApiSlow}};

inline constexpr Condition kDiskSlow{
    .name = "DiskSlow",
    .remedy =
        "`sf instance usage` shows which guest keeps the disk busy, and GUEST_IOPS limits "
        "guests. If none does, look for disk errors in `dmesg` there.",
    .user_remedy =
        "Your instances on this node are slow. Contact an administrator if this persists.",
    .is_notice = true,
    .may_explain = {&kBackupMissing, &kCannotServeNetworks, &kJobStalled, &kNetworksNotServed,
                    &kNoProgress, &kNothingReconciled},
    .hint = "the slow disk may be the cause"};

inline constexpr Condition kDiskUnwritable{
    .name = "DiskUnwritable",
    .remedy =
        "The disk of STORAGE_PATH there is full, read-only or hung; see `df` and `dmesg`. "
        "Free space or repair it, or run `sf node drain`.",
    .explains = {&kBackupMissing, &kDiskSlow, &kJobStalled},
    .hides = {&kCannotBuild, &kNoProgress}};

inline constexpr Condition kOutOfDescriptors{
    .name = "OutOfDescriptors",
    .remedy =
        "Run `sudo systemctl restart sf-node` there; instances keep running. If this recurs, raise "
        "the service's LimitNOFILE.",
    .explains = {&kBackupMissing, &kCannotBuild, &kCannotServeNetworks, &kDiskUnwritable,
                 &kJobStalled},
    .may_explain = {&kDatabaseAway, &kNetworksNotServed, &kNoProgress, &kNothingReconciled},
    .hint = "the open file limit may be the cause"};

}  // namespace sf::health

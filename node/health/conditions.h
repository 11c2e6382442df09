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

inline constexpr std::string_view kTellAdministrator = "Tell an administrator if it lasts.";

inline constexpr Condition kNodeDown{
    .name = "NodeDown",
    .remedy =
        "Look at `journalctl -u sf-node` there, and start or restart it. If it is gone for "
        "good: `sf node delete`.",
    .has_metric = false};

inline constexpr Condition kNodeSilent{
    .name = "NodeSilent",
    .remedy =
        "Start the machine or its daemon, or fix the network. If it is gone for good: `sf "
        "node delete`.",
    .user_remedy = kTellAdministrator,
    .has_metric = false};

inline constexpr Condition kDatabaseAway{
    .name = "DatabaseAway",
    .remedy =
        "Instances keep running. Start the database, or free disk space for it; `sudo sf-node "
        "database` shows its replicas.",
    .user_remedy = kTellAdministrator};

inline constexpr Condition kDatabaseCopyMissing{
    .name = "DatabaseCopyMissing",
    .remedy =
        "`journalctl -u sf-database` there says why. Start the machine if it is off. If the "
        "replica hangs on a good disk: `sudo systemctl restart sf-database`. If the machine is "
        "gone for good, run `sudo sf-node database add` on another one.",
    .is_cluster_wide = true};

inline constexpr Condition kReplicaDegraded{
    .name = "ReplicaDegraded",
    .remedy =
        "If it lacks space, delete instances or files until `df` shows enough available. For other "
        "causes, see `journalctl -u sf-database` there. The replica returns when the cause ends."};

inline constexpr Condition kTooFewReplicas{.name = "TooFewReplicas",
                                           .remedy = kHowToAddReplica,
                                           .is_notice = true,
                                           .is_cluster_wide = true};

inline constexpr Condition kDatabaseFar{
    .name = "DatabaseFar",
    .remedy =
        "The cause is the distance between the machines, unless they are overloaded. Keep "
        "them within 50 ms of each other and of the database."};

inline constexpr Condition kNoNetworkServices{
    .name = "NoNetworkServices",
    .remedy = "Start the database if it is down. Otherwise start Docker on a node.",
    .user_remedy = kTellAdministrator,
    .has_metric = false};

inline constexpr Condition kTwoNetworkServices{
    .name = "TwoNetworkServices",
    .remedy = "Fix the network between the nodes; `sf-node members` shows whom each one sees.",
    .has_metric = false};

inline constexpr Condition kMeshBroken{
    .name = "MeshBroken",
    .remedy =
        "Guests on these nodes cannot reach each other. Run `sudo sf-node check` on both: "
        "is the port of WireGuard open?",
    .has_metric = false};

inline constexpr Condition kMeshLosesFrames{
    .name = "MeshLosesFrames",
    .remedy =
        "Guests on these nodes lose packets. Run `sudo sf-node check` on both: it names "
        "closed ports, and compares the MTUs."};

inline constexpr Condition kPacketLoss{
    .name = "PacketLoss",
    .remedy =
        "Check the cable, the NIC and the switch port there; see `ip -s link`. Until then, "
        "requests may be slow on all nodes.",
    .has_metric = false};

inline constexpr Condition kLanBridgeMissing{
    .name = "LanBridgeMissing",
    .remedy =
        "Create the bridge there, or set it up: see docs/lan.md. The guests rejoin it by "
        "themselves."};

inline constexpr Condition kLanFiltered{
    .name = "LanFiltered",
    .remedy =
        "Run `sudo sysctl net.bridge.bridge-nf-call-iptables=0 "
        "net.bridge.bridge-nf-call-ip6tables=0` there, and keep these settings in /etc/sysctl.d."};

inline constexpr Condition kPublicPortClosed{
    .name = "PublicPortClosed",
    .remedy =
        "The other nodes still answer. Stop the program there (`ss -tulpn` names it), or "
        "publish another port."};

inline constexpr Condition kNoIpv6{
    .name = "NoIpv6",
    .remedy =
        "Guests still get out by IPv4. Give each node an IPv6 address and a default route "
        "on NODE_EGRESS_NIC.",
    .user_remedy = kTellAdministrator};

inline constexpr Condition kIpv4Only{
    .name = "Ipv4Only",
    .remedy =
        "Their guests get out only by IPv4. To change that, give each node an IPv6 address and a "
        "default route on NODE_EGRESS_NIC.",
    .user_remedy = "Your guests get out only by IPv4.",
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
        "If `sudo docker ps` fails there, restart Docker. `sudo sf-node check` names other "
        "causes."};

inline constexpr Condition kNetworksNotServed{
    .name = "NetworksNotServed",
    .remedy = "`docker logs` of the container shakenfist-services-… there says which, and why."};

inline constexpr Condition kDnsmasqRestarts{
    .name = "DnsmasqRestarts",
    .remedy =
        "`docker logs` of the container shakenfist-services-… there says why. Check your "
        "copy of dnsmasq.conf."};

inline constexpr Condition kNothingReconciled{
    .name = "NothingReconciled",
    .remedy =
        "Start or restart libvirtd there; `journalctl -u sf-node` says what does not answer."};

inline constexpr Condition kCannotBuild{
    .name = "CannotBuild",
    .remedy =
        "Other nodes get new instances first. Free or repair the disk there, or run `sudo "
        "systemctl restart libvirtd` if libvirt does not answer. `sudo sf-node check` repeats the "
        "self-test. The node returns by itself.",
    .user_remedy = kTellAdministrator};

inline constexpr Condition kNoProgress{
    .name = "NoProgress",
    .remedy =
        "The node keeps trying. If the error names libvirt, run `sudo systemctl restart "
        "libvirtd` there; guests keep running. If one instance stays stuck, its QEMU hangs: "
        "`sf instance poweroff` ends it, or `sudo virsh destroy` there if it is being "
        "deleted. For other errors, see `journalctl -u sf-node`.",
    .user_remedy = kTellAdministrator};

inline constexpr Condition kInstancesInError{
    .name = "InstancesInError",
    .remedy = "Instances of a lost node return with it. Start, rebuild or delete the others.",
    .has_metric = false,
    .tenant_can_cause = true};

inline constexpr Condition kGroupIncomplete{
    .name = "GroupIncomplete",
    .remedy =
        "The cluster tries again. If quota or capacity is short, free or add some. After "
        "a wrong change: `sf group undo`.",
    .has_metric = false,
    .tenant_can_cause = true};

inline constexpr Condition kFilesDamaged{
    .name = "FilesDamaged",
    .remedy =
        "`sudo sf-node verify` on that node names them all. Start a node with a good replica, "
        "upload the same file, restore a backup, or salvage them: see docs/integrity.md."};

inline constexpr Condition kBlobsOutOfReach{
    .name = "BlobsOutOfReach",
    .remedy =
        "Bring back a node that has them; `sf blob show` names the nodes. `sf artifact "
        "list` names the files that no node has.",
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
    .remedy = "Free disk space there, or delete instances. They stop when the disk is full."};

inline constexpr Condition kSystemDiskFull{
    .name = "SystemDiskFull",
    .remedy =
        "Delete files there, such as old logs; see `df -h` and `df -i`. No instance can start when "
        "that disk is full."};

inline constexpr Condition kFilesSetAside{
    .name = "FilesSetAside",
    .remedy =
        "They are deleted after seven days. `sudo sf-node lost-found` there lists, exports "
        "and deletes them.",
    .can_wait_a_day = true};

inline constexpr Condition kBackupMissing{
    .name = "BackupMissing",
    .remedy = "`journalctl -u sf-node` there says why the daily backup failed."};

inline constexpr Condition kBackupLate{
    .name = "BackupLate",
    .remedy =
        "`journalctl -u sf-backup` on its node says why. If that node is gone, run `sudo "
        "sf-node backup --to DIR --daily` on another.",
    .is_cluster_wide = true};

inline constexpr Condition kBackupDamaged{
    .name = "BackupDamaged",
    .remedy =
        "`journalctl -u sf-backup` there names them. Check the disk, replace or delete them, and "
        "run `sudo systemctl start sf-backup`.",
    .is_cluster_wide = true};

inline constexpr Condition kBackupNearlyFull{
    .name = "BackupNearlyFull",
    .remedy = "Free or add disk space, or lower --keep-days. The next run checks again.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kBackupOld{
    .name = "BackupOld",
    .remedy = "`sudo sf-node backup --to DIR --daily` makes one now, and each night.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kFewFloatingAddresses{
    .name = "FewFloatingAddresses",
    .remedy =
        "Set FLOATING_NETWORK to a wider block that contains the present one, and restart sf-node.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kGuestsEmulated{
    .name = "GuestsEmulated",
    .remedy = "`sudo sf-node check` there says why. Set VIRT_TYPE=qemu if you accept it."};

inline constexpr Condition kCertificateExpires{
    .name = "CertificateExpires",
    .remedy =
        "Renew it; the files are read within a minute. For the cluster's own CA, run "
        "`sudo sf-node rotate-secrets --authority`."};

inline constexpr Condition kNotificationsFail{
    .name = "NotificationsFail",
    .remedy =
        "The nodes keep trying. Run `sudo sf-node notify --test` there, and fix the server or the "
        "settings."};

inline constexpr Condition kRotationUnfinished{
    .name = "RotationUnfinished",
    .remedy = "Start all nodes, and repeat `sudo sf-node rotate-secrets`, unless it still runs.",
    .has_metric = false};

inline constexpr Condition kApiErrors{
    .name = "ApiErrors",
    .remedy = "`journalctl -u sf-node` there has each internal error; a 503 names what is down."};

inline constexpr Condition kApiSlow{
    .name = "ApiSlow", .remedy = "Look at the load of the node, and at that of the database."};

inline constexpr Condition kJobStalled{
    .name = "JobStalled",
    .remedy =
        "Fix the cause that `journalctl -u sf-node` there names; the node retries. If it "
        "names none, run `sudo systemctl restart sf-node`."};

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

inline constexpr Condition kOverloaded{
    .name = "Overloaded",
    .remedy =
        "Guests and requests are slow there. `sf instance usage` and `top` show what is "
        "busy. Stop some instances, or add a node.",
    .user_remedy =
        "Your instances on this node are slow, also to boot. Stop those that you do "
        "not need, or tell an administrator.",
    .is_notice = true,
    .tenant_can_cause = true,
    .explains = {&kApiSlow}};

inline constexpr Condition kDiskSlow{
    .name = "DiskSlow",
    .remedy =
        "`sf instance usage` shows which guest keeps the disk busy, and GUEST_IOPS limits "
        "guests. If none does, look for disk errors in `dmesg` there.",
    .user_remedy = "Your instances on this node are slow. Tell an administrator if it lasts.",
    .is_notice = true,
    .may_explain = {&kBackupMissing, &kCannotServeNetworks, &kJobStalled, &kNetworksNotServed,
                    &kNoProgress, &kNothingReconciled},
    .hint = "its slow disk may be the cause"};

inline constexpr Condition kDiskUnwritable{
    .name = "DiskUnwritable",
    .remedy =
        "The disk of STORAGE_PATH there is full, read-only or hung; see `df` and `dmesg`. "
        "Free space or repair it, or run `sf node drain`.",
    .explains = {&kBackupMissing, &kDiskSlow, &kJobStalled}};

inline constexpr Condition kOutOfDescriptors{
    .name = "OutOfDescriptors",
    .remedy =
        "Run `sudo systemctl restart sf-node` there; instances keep running. If it returns, "
        "raise LimitNOFILE of that service.",
    .explains = {&kBackupMissing, &kCannotBuild, &kCannotServeNetworks, &kDiskUnwritable,
                 &kJobStalled},
    .may_explain = {&kDatabaseAway, &kNetworksNotServed, &kNoProgress, &kNothingReconciled},
    .hint = "its limit of open files may be the cause"};

}  // namespace sf::health

// SPDX-License-Identifier: Apache-2.0
// Conditions of a node's machine, and of the links between nodes.
#pragma once

#include "node/health/condition.h"
#include "node/health/conditions/daemon.h"
#include "node/health/conditions/database.h"
#include "node/health/conditions/files.h"
#include "node/health/conditions/instances.h"
#include "node/health/conditions/networks.h"

namespace sf::health {

inline constexpr Condition kNodeDown{
    .name = "NodeDown",
    .meaning =
        "The node's daemon was stopped, or its API does not respond although the other nodes hear "
        "from it. Its instances and networks keep running, but requests for their consoles and "
        "power get a 503 that names the node.",
    .remedy =
        "Check `sudo journalctl -u sf-node` on the node, and start or restart the service. If the "
        "node is gone for good, run `sf node recover NODE`, which restores its instances "
        "elsewhere, and then `sf node delete NODE`.",
    .has_metric = false};

inline constexpr Condition kNodeSilent{
    .name = "NodeSilent",
    .meaning =
        "The other nodes [do not hear from the node](failures.md#nodes): its daemon has died, its "
        "machine is off, or the network has failed. It gets no new instances, and rejoins "
        "automatically. If only the daemon has died, its instances and networks keep running. "
        "After `NODE_LOST_GRACE`, the node is lost, and its instances are [in "
        "error](#instancesinerror).",
    .remedy =
        "Start the machine or sf-node, or fix the network. If the node is gone for good, run `sf "
        "node recover NODE`, which restores its instances elsewhere, and then `sf node delete "
        "NODE`.",
    .user_remedy = kTellAdministrator,
    .has_metric = false};

inline constexpr Condition kUncleanStarts{
    .name = "UncleanStarts",
    .meaning =
        "Within a day, the daemon has started three times without a clean stop before. Its "
        "instances keep running, or restart with the machine.",
    .remedy =
        "`sudo journalctl -u sf-node` there shows a crash, and `sudo journalctl --list-boots` a "
        "power cut. Once you know the cause, `sudo systemctl restart sf-node` resets the count."};

inline constexpr Condition kClockWrong{
    .name = "ClockWrong",
    .meaning =
        "The node's clock differs from the others' by over 4 s. Of two nodes, both are named. From "
        "10 s, requests and copies between it and the others fail. Timeouts and leases do not "
        "depend on the nodes' clocks, and the node needs no restart once its clock is right.",
    .remedy =
        "Nodes refuse each other's requests if their clocks differ by 10 s. Install chrony or "
        "systemd-timesyncd there, and make sure that it reaches a time server: `timedatectl` shows "
        "whether the clock is synchronized.",
    .has_metric = false,
    .hides = {&kApiErrors},
    .hides_on_all_nodes = true};

inline constexpr Condition kExpiryPaused{
    .name = "ExpiryPaused",
    .meaning =
        "A clock is or was far off, has jumped ahead, or the cluster was down for over a day. So "
        "[nothing is deleted for its age](failures.md#wrong-clocks). Correct the clock within a "
        "day.",
    .remedy =
        "Check `date` on all nodes and on the database server. Deadlines, undos, uploads, events "
        "and backups expire again when the pause ends, so move any deadline that a wrong clock has "
        "set.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kMeshLosesFrames{
    .name = "MeshLosesFrames",
    .meaning =
        "Three probes of the mesh between two nodes got no response. If their guests lose all "
        "packets, that points to a firewall. If they lose only large ones, the MTU of "
        "`NODE_MESH_NIC` is above that of the path. Every 2 s, each node probes another one, in "
        "rotation, and a new or changed node at once.",
    .remedy =
        "Guests on these nodes lose packets. If only small probes pass, repair the link, or give "
        "all nodes the MTU that it carries: `sudo ip link set NIC mtu MTU`. Otherwise, `sudo "
        "sf-node check` on both finds blocked ports.",
    .hides = {&kApiSlow, &kDatabaseFar}};

inline constexpr Condition kPacketLoss{
    .name = "PacketLoss",
    .meaning =
        "A link loses some of its packets, so the guests' connections are slow. If the node has a "
        "database replica, changes are slow or fail on all nodes, until you repair the link or "
        "[stop that replica](database.md#a-link-that-drops-packets). After a lost frame, a node "
        "probes that peer every second, until 40 probes in a row succeed. Five separate losses "
        "before then raise this problem. It names the node that all lossy pairs share, or else "
        "both ends of each.",
    .remedy =
        "Check the cable, the NIC and the switch port there; see `ip -s link`. Until it is fixed, "
        "requests may be slow on all nodes.",
    .has_metric = false,
    .hides = {&kApiSlow, &kDatabaseFar},
    .hides_on_all_nodes = true};

inline constexpr Condition kOverloaded{
    .name = "Overloaded",
    .meaning =
        "For a minute, the load was above four per CPU, or the daemon waited for a CPU a tenth of "
        "the time. The node keeps its duties.",
    .remedy =
        "Guests and requests are slow there. `sf instance usage` and `top` show what is busy. Stop "
        "some instances, or add a node.",
    .user_remedy =
        "Your instances on this node run and boot slowly. Stop those that you do not need, or "
        "contact an administrator.",
    .is_notice = true,
    .tenant_can_cause = true,
    .explains = {&kApiSlow}};

inline constexpr Condition kDiskSlow{
    .name = "DiskSlow",
    .meaning =
        "For a minute, small writes to `STORAGE_PATH` took over 0.25 s with `fsync`, so the node's "
        "guests are slow. The node tries one every 20 s, and keeps its duties. If no guest is the "
        "cause, replace the disk.",
    .remedy =
        "`sf instance usage` shows which guest keeps the disk busy, and GUEST_IOPS limits guests. "
        "If none does, look for disk errors in `sudo dmesg` there.",
    .user_remedy =
        "Your instances on this node are slow. Contact an administrator if this persists.",
    .is_notice = true,
    .may_explain = {&kBackupMissing, &kCannotServeNetworks, &kJobStalled, &kNetworksNotServed,
                    &kNoProgress, &kNothingReconciled},
    .hint = "the slow disk may be the cause"};

inline constexpr Condition kDiskUnwritable{
    .name = "DiskUnwritable",
    .meaning =
        "The node cannot write to `STORAGE_PATH`. Its guests may pause, or get I/O errors. The "
        "other nodes [take over its duties](failures.md#sick-nodes). Repair it before you drain "
        "it: it cannot finish a deletion, so a group would stop a member there, and wait for the "
        "disk before it creates the next.",
    .remedy =
        "The disk of STORAGE_PATH there is full, read-only or hung; see `df` and `sudo dmesg`. "
        "Free space or repair it. Meanwhile, `sf group set GROUP --keep COUNT` adds members on "
        "other nodes.",
    .explains = {&kBackupMissing, &kDiskSlow, &kJobStalled},
    .hides = {&kCannotBuild, &kNoProgress}};

inline constexpr Condition kOutOfDescriptors{
    .name = "OutOfDescriptors",
    .meaning =
        "The daemon has hardly any file descriptors left. With none left, it cannot accept a "
        "request, so the status has [NodeDown](#nodedown) instead, and systemd's watchdog may "
        "restart it. Each time it runs out again, it may get new instances for a few seconds, "
        "which then wait.",
    .remedy =
        "Run `sudo systemctl restart sf-node` there; instances keep running. If this recurs, raise "
        "the service's LimitNOFILE.",
    .explains = {&kBackupMissing, &kCannotBuild, &kCannotServeNetworks, &kDiskUnwritable,
                 &kJobStalled},
    .may_explain = {&kDatabaseAway, &kNetworksNotServed, &kNoProgress, &kNothingReconciled},
    .hint = "the open file limit may be the cause"};

}  // namespace sf::health

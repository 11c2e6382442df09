// SPDX-License-Identifier: Apache-2.0
// Conditions of the database and its replicas.
#pragma once

#include "node/health/condition.h"
#include "node/health/conditions/daemon.h"
#include "node/health/conditions/networks.h"
#include "node/types/replicas.h"

namespace sf::health {

inline constexpr Condition kDatabaseCopyMissing{
    .name = "DatabaseCopyMissing",
    .meaning =
        "A replica is down or behind. When a host dies, changes wait a few seconds for the next "
        "one. The loss of another replica may stop all changes.",
    .remedy =
        "Check `sudo journalctl -u sf-database` on that node. Start the machine if it is off. If "
        "the replica hangs on a healthy disk, run `sudo systemctl kill -s KILL sf-database`, and "
        "systemd starts it again. If the machine is gone for good, run `sudo sf-node database add` "
        "on another one.",
    .is_cluster_wide = true};

inline constexpr Condition kReplicaDegraded{
    .name = "ReplicaDegraded",
    .meaning =
        "The replica's disk is full or slow, or it cannot catch up with the others. With a full "
        "disk, one of three replicas [stops](database.md#a-replica-on-a-bad-disk), and the others "
        "continue. It waits for space, and retries at intervals of up to three minutes.",
    .remedy =
        "See `sudo journalctl -u sf-database` there. If it lacks disk space, delete instances or "
        "files until `df` shows enough available. The replica recovers once the cause is fixed."};

inline constexpr Condition kTooFewReplicas{
    .name = "TooFewReplicas",
    .meaning =
        "A node with a replica has left, and a node without one could replace it. Users notice "
        "nothing, but the next failure may stop all changes.",
    .remedy = kHowToAddReplica,
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kDatabaseFar{
    .name = "DatabaseFar",
    .meaning =
        "A round trip to the database takes over 50 ms, or "
        "[distance](database.md#how-far-apart-nodes-may-be) makes requests slow. The status shows "
        "the round-trip time.",
    .remedy =
        "Unless the machines are overloaded, the cause is network latency. Keep them within 50 ms "
        "of each other and of the database."};

inline constexpr Condition kDatabaseAway{
    .name = "DatabaseAway",
    .meaning =
        "The database is down, or accepts no writes, as when its disk is full. Reads come from a "
        "[cache](database.md#when-the-database-is-down). Changes get a 503, with the database's "
        "message if it has one, and none is partly applied. The status names the machines whose "
        "disks are full.",
    .remedy =
        "Instances keep running. Start the database, and free some space if its disk is full. "
        "Unless you have an external server, run `sudo systemctl start sf-database` on each "
        "machine with a replica; `sudo sf-node database` shows them.",
    .user_remedy = kTellAdministrator,
    .hides = {&kApiErrors, &kApiSlow, &kCannotServeNetworks}};

inline constexpr Condition kDatabaseRestarts{
    .name = "DatabaseRestarts",
    .meaning =
        "A database server has restarted more than three times within a day. Each time, changes "
        "wait or get a 503. The problem ends when the server has stayed up for two minutes, and "
        "returns with its next restart.",
    .remedy =
        "Unless you have restarted it yourself, look for a crash in `journalctl -u sf-database` "
        "there, or in the log of your external server. `dmesg` shows if it ran out of memory.",
    .is_cluster_wide = true};

inline constexpr Condition kReplicaDesynced{
    .name = "ReplicaDesynced",
    .meaning =
        "The disk under a replica is very slow. Changes were slow or got a 503 for up to a minute, "
        "and then the replica was [desynced](database.md#a-replica-on-a-bad-disk). That needs two "
        "other replicas that are ready. Without them, changes stay slow on all nodes.",
    .remedy =
        "The other replicas do not wait for this one, and it rejoins when its disk is fast again. "
        "If `sf instance usage` shows a guest that keeps the disk busy, stop it or set GUEST_IOPS. "
        "Otherwise, look for disk errors in `sudo dmesg` there.",
    .hides = {&kReplicaDegraded}};

inline constexpr Condition kReplicaWaits{
    .name = "ReplicaWaits",
    .meaning =
        "All machines with a replica were down at once, as after a power cut. The database stays "
        "[unavailable](#databaseaway) until they are back, and then starts by itself, unless [one "
        "does not return](database.md#replicas).",
    .remedy =
        "Start all machines that have a replica, because any of them may have the last changes. If "
        "one is gone for good, run `sudo sf-node database recover`.",
    .explains = {&kReplicaDegraded}};

}  // namespace sf::health

// SPDX-License-Identifier: Apache-2.0
// Conditions of the daemon, its API and its secrets.
#pragma once

#include "node/health/condition.h"

namespace sf::health {

inline constexpr Condition kCertificateExpires{
    .name = "CertificateExpires",
    .meaning =
        "A certificate or its CA expires within 14 days. When a node's has expired, requests that "
        "must be forwarded to that node get a 503 that says why. Its instances keep running, and "
        "`sf-node members` and `sf --local` work there until you [replace "
        "it](https.md#renewing-a-certificate).",
    .remedy =
        "Renew it; the files are reloaded within a minute. For the cluster's own CA, run `sudo "
        "sf-node rotate-secrets --authority`."};

inline constexpr Condition kNotificationsFail{
    .name = "NotificationsFail",
    .meaning =
        "The node cannot deliver a notification, so the next node tries. If all targets fail, [the "
        "heartbeat pauses](operating.md#what-is-sent).",
    .remedy =
        "The nodes keep retrying. Run `sudo sf-node notify --test` there, and fix the server or "
        "the settings."};

inline constexpr Condition kNoNotifications{
    .name = "NoNotifications",
    .meaning =
        "The cluster has no target for its [notifications](operating.md#notifications), so you "
        "learn of a problem only when you look.",
    .remedy =
        "Run `sudo sf-node notify --webhook URL`, or see its --help for mail. If you need none, as "
        "with Prometheus, run `sudo sf-node notify --off`.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kHeartbeatPaused{
    .name = "HeartbeatPaused",
    .meaning =
        "A [recovery](backups.md#disaster-recovery) pauses the heartbeat, so that a drill cannot "
        "hide an outage of the real cluster from your monitor.",
    .remedy =
        "Run `sudo sf-node notify --heartbeat resume`. In a drill, run `sudo sf-node notify --off` "
        "instead.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kRotationUnfinished{
    .name = "RotationUnfinished",
    .meaning =
        "A [rotation of the secrets](https.md#new-secrets) is running, or was interrupted. The "
        "cluster works, but the old secrets do, too. No machine can join.",
    .remedy =
        "Start all nodes, and rerun `sudo sf-node rotate-secrets` unless it is still running.",
    .has_metric = false};

inline constexpr Condition kApiErrors{
    .name = "ApiErrors",
    .meaning =
        "Over 5 % of the requests have failed, both in the last five minutes and in the last "
        "minute. Requests that wait for a guest, or for a member of a group, count only if they "
        "end in an internal error.",
    .remedy =
        "See `sudo journalctl -u sf-node` there for internal errors. A 503 response says what is "
        "down."};

inline constexpr Condition kApiSlow{
    .name = "ApiSlow",
    .meaning =
        "Over 5 % of the requests took longer than a second, both in the last five minutes and in "
        "the last minute. Requests that wait for a guest, or for a member of a group, do not "
        "count.",
    .remedy = "Check the load on the node and on the database."};

inline constexpr Condition kJobStalled{
    .name = "JobStalled",
    .meaning =
        "A periodic job has kept failing, or has hung, for 75 s. The node retries a failed job at "
        "least once a minute, and the first success clears the problem. The status has the job's "
        "last error, but `/healthz` leaves it out, because it may name a tenant's object.",
    .remedy =
        "Fix the cause shown by `sudo journalctl -u sf-node` there; the node retries. If none is "
        "shown, run `sudo systemctl restart sf-node`."};

inline constexpr Condition kRestartDue{
    .name = "RestartDue",
    .meaning =
        "An [update](upgrades.md#security-updates) is installed, but a service still uses the old "
        "file. Users notice nothing.",
    .remedy =
        "`sf-upgrade --restart NODE` restarts the services, one node at a time. Instances keep "
        "running.",
    .is_notice = true};

inline constexpr Condition kRebootDue{
    .name = "RebootDue",
    .meaning =
        "An [update](upgrades.md#security-updates) is installed that takes effect only after a "
        "reboot, such as a new kernel. Users notice nothing.",
    .remedy =
        "On a machine outside the cluster, `sf-upgrade --reboot NODE` drains and reboots one node "
        "at a time.",
    .is_notice = true};

}  // namespace sf::health

// SPDX-License-Identifier: Apache-2.0
// Conditions of instances and groups.
#pragma once

#include "node/health/condition.h"

namespace sf::health {

inline constexpr Condition kNothingReconciled{
    .name = "NothingReconciled",
    .meaning =
        "libvirtd has stopped or hangs. The node's instances keep running, but cannot be changed. "
        "Networks and reads work. A power request gets a 503 after 15 s, and may still take "
        "effect.",
    .remedy =
        "Run `sudo systemctl restart libvirtd` there; guests keep running. `sudo journalctl -u "
        "sf-node` shows what is not responding."};

inline constexpr Condition kCannotBuild{
    .name = "CannotBuild",
    .meaning =
        "The node fails at building instances, or at its [self-test](#sf-node-check), as when its "
        "system disk is read-only. It ranks last for new instances, and other nodes download the "
        "images. Instances that are already placed on it fail or wait.",
    .remedy =
        "Other nodes are preferred for new instances. Fix what the error names: free or repair the "
        "disk, install the missing part of QEMU, or run `sudo systemctl restart libvirtd` if "
        "libvirt is not responding. `sudo sf-node check` repeats the self-test. The node recovers "
        "automatically.",
    .user_remedy = kTellAdministrator};

inline constexpr Condition kNoProgress{
    .name = "NoProgress",
    .meaning =
        "Work on an instance or an image has made no progress for 75 s. The status, an event and "
        "`error_message` show the last error, also to the owner. A download or a snapshot has no "
        "time limit while it makes progress. It fails if it stalls for `IMAGE_STALL_TIMEOUT` or "
        "300 s.",
    .remedy =
        "The node keeps retrying. If the error mentions libvirt, run `sudo systemctl restart "
        "libvirtd` there; guests keep running. If one instance stays stuck, its QEMU is hung: stop "
        "it with `sf instance poweroff INSTANCE`. If it is being deleted, find its domain with "
        "`sudo virsh list` there, and run `sudo virsh destroy DOMAIN`. For other errors, see `sudo "
        "journalctl -u sf-node`.",
    .user_remedy = kTellAdministrator};

inline constexpr Condition kInstancesInError{
    .name = "InstancesInError",
    .meaning =
        "These instances have an `error_message`.\n\n"
        "If their node is lost, they are in `error`, and can be neither started nor rebuilt. A "
        "deletion waits for the node. They are not moved, but members of [groups](groups.md) are "
        "replaced elsewhere. When the node returns, the error clears, and they are started again. "
        "Otherwise, [recover them](operating.md#recovering-a-lost-node), [remove the "
        "node](operating.md#removing-a-node) with `--force` if any remain, and [replace its "
        "database replica](database.md#replicas).\n\n"
        "If a node cannot start an instance again, the instance stays `created` and off, and the "
        "node retries every 10 s. It is in `error` only if a disk is gone or damaged, or if its "
        "group can replace it.",
    .remedy =
        "If its node is lost, an instance recovers when the node returns. If the machine is off "
        "for good, `sf node recover NODE` restores all its instances on other nodes, and `sf "
        "instance restore INSTANCE` restores one. For other errors, fix the cause and run `sf "
        "instance start INSTANCE`, or rebuild or delete the instance.",
    .has_metric = false,
    .tenant_can_cause = true};

inline constexpr Condition kGroupIncomplete{
    .name = "GroupIncomplete",
    .meaning =
        "A member of the group cannot be created, and `sf group show` says why. The other members "
        "stay. Each further attempt waits longer, up to a minute.",
    .remedy =
        "The cluster keeps retrying. If quota or capacity has run out, free or add some. To revert "
        "a bad change, run `sf group undo GROUP`.",
    .has_metric = false,
    .tenant_can_cause = true};

inline constexpr Condition kNearlyFull{
    .name = "NearlyFull",
    .meaning =
        "Instances have reserved over 90 % of the CPUs, the memory or the disk space of the nodes "
        "that are up and not drained. A request that does not fit gets a 507.",
    .remedy = "New instances will soon be refused. Delete some, or add capacity.",
    .has_metric = false};

inline constexpr Condition kGuestsEmulated{
    .name = "GuestsEmulated",
    .meaning =
        "KVM does not work, so guests are emulated and slow, and `sf node list` says `qemu`. The "
        "node retries KVM at increasing intervals. The quickstart accepts emulation.",
    .remedy =
        "Run `sudo sf-node check` there to see why. To accept emulation, set VIRT_TYPE=qemu and "
        "restart sf-node."};

inline constexpr Condition kVirtlogdHung{
    .name = "VirtlogdHung",
    .meaning =
        "No instance can start on the node. The status names virtlogd within a minute after a "
        "start has failed, or else after the hourly self-test.",
    .remedy =
        "Run `sudo systemctl restart virtlogd` there. Guests keep running, but their console "
        "output is not recorded until they are stopped and started.",
    .hides = {&kCannotBuild, &kNoProgress, &kNothingReconciled}};

}  // namespace sf::health

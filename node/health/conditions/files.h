// SPDX-License-Identifier: Apache-2.0
// Conditions of disk space, images, snapshots and backups.
#pragma once

#include "node/health/condition.h"

namespace sf::health {

inline constexpr Condition kSnapshotsLate{
    .name = "SnapshotsLate",
    .meaning =
        "A scheduled snapshot has failed twice in a row, has failed while its series is empty, or "
        "is a whole period late. The earlier snapshots stay, and the node "
        "[retries](#sf-instance-snapshot). Each owner sees her own instances, and the operator one "
        "problem for all.",
    .remedy =
        "The nodes keep retrying. If quota or disk space has run out, free or add some. `sf "
        "instance show INSTANCE` has the last error. To retry now, set the schedule again.",
    .user_remedy =
        "The node keeps retrying. If your quota has run out, delete snapshots or images. To "
        "retry now, set the schedule again.",
    .is_cluster_wide = true};

inline constexpr Condition kFilesDamaged{
    .name = "FilesDamaged",
    .meaning =
        "A stored file is damaged, and its node cannot [repair it](backups.md#damaged-files). "
        "Check the disk. Without a good replica, the file is missing until you [restore or salvage "
        "it](backups.md#if-no-good-replica-is-left).",
    .remedy =
        "`sudo sf-node verify` on that node lists them all. Start a node with a good replica, "
        "upload the same file, restore a backup, or salvage them: see docs/backups.md."};

inline constexpr Condition kBlobsOutOfReach{
    .name = "BlobsOutOfReach",
    .meaning =
        "All nodes that have an upload or a snapshot are down, or no replica of it is good. "
        "Reading it gets a 503, and instances that need it are in `error`. Both name the nodes.",
    .remedy =
        "Bring back the nodes that are down. For a namespace, `sf --namespace NAME image list` "
        "marks the images that no node has, and `sf --namespace NAME image show IMAGE` lists the "
        "nodes of one.",
    .user_remedy = "Upload the same file again, ask an administrator for a backup, or delete it."};

inline constexpr Condition kBlobsLackCopies{
    .name = "BlobsLackCopies",
    .meaning =
        "`BLOB_COPIES` nodes keep each upload and snapshot. When one of them is lost or deleted, "
        "another node fetches the file, but none has done so for two minutes.",
    .remedy =
        "Start or add a node with disk space, or run `sf node undrain NODE` for a drained one."};

inline constexpr Condition kDiskReserve{
    .name = "DiskReserve",
    .meaning =
        "The disk of `STORAGE_PATH` has less than `DISK_RESERVE` left. When it runs low, the node "
        "deletes unused cached images, least recently used first, then blobs that enough other "
        "nodes have, and then the disks that it keeps for an undo. It refuses a "
        "request that would leave less than the reserve.",
    .remedy =
        "Free disk space there, or delete instances. Instances are paused when the disk is full."};

inline constexpr Condition kSystemDiskFull{
    .name = "SystemDiskFull",
    .meaning =
        "`/`, `/var` or `/var/log` has less than 5 % left, and less than 1 GB or 10,000 inodes. "
        "When it is full, the next instance there fails, and later ones go elsewhere.",
    .remedy =
        "Delete files there, such as old logs; see `df -h` and `df -i`. No instance can start when "
        "that disk is full."};

inline constexpr Condition kFilesSetAside{
    .name = "FilesSetAside",
    .meaning =
        "The node keeps disks or files in [lost-found](instances.md#lost-and-found), as when the "
        "database has no record of them. It has stopped their guests.",
    .remedy =
        "They stay until you delete them. To list, export or delete them, run `sudo sf-node "
        "lost-found` on that node.",
    .can_wait_a_day = true};

inline constexpr Condition kBackupMissing{
    .name = "BackupMissing",
    .meaning =
        "Each machine with a replica backs up the database daily, but this one has no backup from "
        "today.",
    .remedy = "`sudo journalctl -u sf-node` on that node shows why the daily backup failed."};

inline constexpr Condition kBackupLate{
    .name = "BackupLate",
    .meaning =
        "There has been no complete [daily backup](backups.md#daily-backups) for two days. Every "
        "node reports this.",
    .remedy =
        "Check `sudo journalctl -u sf-backup` on the backup node. If that node is gone, run `sudo "
        "sf-node backup --to DIR --daily` on another.",
    .is_cluster_wide = true};

inline constexpr Condition kBackupDamaged{
    .name = "BackupDamaged",
    .meaning =
        "The daily backup has damaged files that it cannot replace, because the cluster no longer "
        "has them.",
    .remedy =
        "`sudo journalctl -u sf-backup` there lists the files. Check the disk, replace or delete "
        "the files, and run `sudo systemctl start sf-backup`.",
    .is_cluster_wide = true};

inline constexpr Condition kBackupNearlyFull{
    .name = "BackupNearlyFull",
    .meaning =
        "The disk of the daily backup is over 90 % full. A run that lacks space deletes expired "
        "backups first.",
    .remedy =
        "Free or add disk space; the next run checks again. To keep fewer backups, run `sudo "
        "sf-node backup --to DIR --daily --keep-days DAYS` there.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kOffsiteCopyFails{
    .name = "OffsiteCopyFails",
    .meaning =
        "The script for the [off-site copy](backups.md#an-off-site-copy) has failed in its last "
        "run, has not succeeded for two days, or is gone.",
    .remedy =
        "`journalctl -u sf-backup` on the backup node shows why. Fix that, and run `sudo systemctl "
        "start sf-backup` there.",
    .is_cluster_wide = true};

inline constexpr Condition kNoBackup{
    .name = "NoBackup",
    .meaning =
        "Nobody has [saved the cluster](backups.md#saving-a-cluster) or scheduled a backup. If its "
        "machines are lost, so are all images and snapshots.",
    .remedy =
        "Run `sudo sf-node backup --to DIR --daily`. If this cluster needs no backup, run `sudo "
        "sf-node backup --off`.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kBackupOld{
    .name = "BackupOld",
    .meaning = "There is no daily backup, and the last manual one is 30 days old.",
    .remedy =
        "Run `sudo sf-node backup --to DIR --daily` to back up now and every night. Without "
        "systemd, leave out --daily.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kImageServerBlocked{
    .name = "ImageServerBlocked",
    .meaning =
        "A group or a fetched image uses a server outside its namespace's reach. The status has "
        "the addresses that each namespace needs. [Allow the "
        "server](images.md#allowed-image-servers), or delete the image or the group.",
    .remedy =
        "New instances and group members cannot use these images. Add the addresses to the present "
        "list with `sf namespace reach NAME LIST`, or to IMAGE_ALLOW on all nodes. The list is "
        "updated once a minute.",
    .is_notice = true,
    .is_cluster_wide = true,
    .tenant_can_cause = true};

}  // namespace sf::health

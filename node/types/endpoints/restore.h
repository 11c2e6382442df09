// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/types/endpoints/endpoint.h"
#include "node/types/instance_view.h"
#include "node/types/kept_disks.h"
#include "node/types/restore.h"

namespace sf::endpoints {

inline constexpr Endpoint<Empty, std::vector<NamedSnapshotView>> kListNamedSnapshots = {
    {.id = "listNamedSnapshots",
     .method = kGet,
     .path = "/instances/{ref}/named-snapshots",
     .summary = "List the named snapshots of an instance across all its rebuilds, oldest first",
     .can_wait = true}};

inline constexpr Endpoint<NamedSnapshotCreate, NamedSnapshotView> kTakeNamedSnapshot = {
    {.id = "takeNamedSnapshot",
     .method = kPost,
     .path = "/instances/{ref}/named-snapshots",
     .summary = "Take a snapshot of all disks, the UEFI variables and the TPM. It is kept until it "
                "is deleted.",
     .errors = {406, 409, 507},
     .can_wait = true}};

inline constexpr Endpoint<Empty, SnapshotDeletionView> kDeleteNamedSnapshot = {
    {.id = "deleteNamedSnapshot",
     .method = kDelete,
     .path = "/instances/{ref}/named-snapshots/{snapshot}",
     .summary = "Delete a named snapshot. An instance that was restored from it keeps its disks."}};

inline constexpr Endpoint<Empty, SnapshotDeletionView> kDeleteSnapshotByUuid = {
    {.id = "deleteSnapshot",
     .method = kDelete,
     .path = "/named-snapshots/{uuid}",
     .summary = "Delete the snapshot with this artifact_uuid, even if its instance was deleted"}};

inline constexpr Endpoint<SnapshotScheduleRequest, InstanceView> kScheduleSnapshots = {
    {.id = "scheduleSnapshots",
     .method = kPut,
     .path = "/instances/{ref}/snapshot-schedule",
     .summary = "Set, change or end the schedule of named snapshots. The first one is due at once. "
                "Members of groups and instances with a lease have none.",
     .repeat = Repeat::kSafe,
     .errors = {406, 409}}};

inline constexpr Endpoint<InstanceRestore, InstanceView> kRestoreInstance = {
    {.id = "restoreInstance",
     .method = kPost,
     .path = "/instances/{ref}/restore",
     .summary = "Replace an instance with one that has the disks of a named snapshot and a new "
                "UUID. 406 while the snapshot is in progress, or is being verified.",
     .errors = {406, 409, 507},
     .can_wait = true}};

inline constexpr Endpoint<NamedSnapshotQuery, std::vector<NamedSnapshotView>> kFindNamedSnapshots =
    {{.id = "findNamedSnapshots",
      .method = kGet,
      .path = "/named-snapshots",
      .summary =
          "List the named snapshots of all instances, including deleted instances, oldest first",
      .is_scoped = true,
      .errors = {404}}};

inline constexpr Endpoint<SnapshotRestore, InstanceView> kRestoreSnapshot = {
    {.id = "restoreSnapshot",
     .method = kPost,
     .path = "/named-snapshots/{uuid}/restore",
     .summary = "Restore the guest from the snapshot with this artifact_uuid, even if the guest "
                "was deleted. Warnings list what is not restored.",
     .errors = {406, 409, 507},
     .can_wait = true}};

inline constexpr Endpoint<SnapshotClone, InstanceView> kCloneSnapshot = {
    {.id = "cloneSnapshot",
     .method = kPost,
     .path = "/named-snapshots/{uuid}/clone",
     .summary = "Create a new guest with all disks of the snapshot with this artifact_uuid",
     .repeat = Repeat::kWithKey,
     .errors = {406, 409, 507},
     .can_wait = true}};

inline constexpr Endpoint<InstanceUndo, InstanceView> kUndoRebuild = {
    {.id = "undoRebuild",
     .method = kPost,
     .path = "/instances/{ref}/undo",
     .summary = "Restore the newest kept disks of an instance, even if it was deleted, with their "
                "settings and a new UUID. The present disks are kept, so a second request undoes "
                "the first.",
     .errors = {406, 409, 507},
     .can_wait = true}};

inline constexpr Endpoint<KeptDisksQuery, std::vector<KeptDisksView>> kListKeptDisks = {
    {.id = "listKeptDisks",
     .method = kGet,
     .path = "/kept-disks",
     .summary = "List the disks that are kept after a deletion or a replacement, oldest first",
     .is_scoped = true}};

inline constexpr Endpoint<Empty, void> kDeleteKeptDisks = {
    {.id = "deleteKeptDisks",
     .method = kDelete,
     .path = "/kept-disks/{uuid}",
     .summary = "Erase kept disks before their time is over",
     .errors = {409}}};

inline constexpr Endpoint<LabDeletion, void> kRecordLabDeletion = {
    {.id = "recordLabDeletion",
     .method = kPost,
     .path = "/deleted-labs",
     .summary = "Set lab_deleted in the kept disks of a lab file, so that sf apply starts that lab "
                "afresh. The disks stay.",
     .repeat = Repeat::kSafe,
     .errors = {404}}};

inline constexpr Endpoint<KeptDisksRestore, InstanceView> kRestoreKeptDisks = {
    {.id = "restoreKeptDisks",
     .method = kPost,
     .path = "/kept-disks/{uuid}/restore",
     .summary = "Give kept disks back to their instance, or create it again if it was deleted. "
                "Nothing is copied, so they leave the list. Warnings list what is not restored.",
     .errors = {406, 409, 507},
     .can_wait = true}};

inline constexpr Endpoint<SnapshotClone, InstanceView> kCloneKeptDisks = {
    {.id = "cloneKeptDisks",
     .method = kPost,
     .path = "/kept-disks/{uuid}/clone",
     .summary = "Create a new guest with a copy of kept disks, on the node that has them",
     .repeat = Repeat::kWithKey,
     .errors = {406, 409, 507},
     .can_wait = true}};

}  // namespace sf::endpoints

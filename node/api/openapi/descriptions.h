// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <string_view>

#include "node/types/endpoints/agent.h"
#include "node/types/endpoints/groups.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/interfaces.h"
#include "node/types/endpoints/namespaces.h"
#include "node/types/endpoints/networks.h"
#include "node/types/endpoints/restore.h"
#include "node/types/endpoints/service.h"

namespace sf::api::openapi {

/// The rules of one endpoint that are too long for its summary. Only /openapi.json needs them.
struct Description {
  std::string_view id;
  std::string_view text;
};

inline constexpr std::string_view kAboutRepeatedReplacement =
    "Refer to the instance by its UUID, so that a repeated request is refused.";

inline constexpr auto kDescriptions = std::to_array<Description>({
    {endpoints::kCreateInstance.id,
     "A request with `image` has the defaults of `sf instance create`, but adds no SSH key. Its "
     "`disk` lists further disks, and `\"network\": []` means no network. The cluster stores and "
     "shows the long form.\n\n"
     "If you repeat the request with the same `Idempotency-Key`, any node returns the first "
     "instance, until an hour after its deletion. The same key with a different body returns 409. "
     "These keys are scoped to the namespace, and also work for a clone."},
    {endpoints::kListInstances.id, "A list by `tag` has no `ETag`."},
    {endpoints::kGetInstance.id,
     "A deleted instance, interface, network or artifact keeps its metadata only if that is at "
     "most 4 KiB."},
    {endpoints::kUpdateInstance.id,
     "Send the request, not the response of a GET, which has other fields and is refused. A name "
     "cannot be changed.\n\n"
     "These change in place: `metadata`, `delete_after`, `snapshots`, `lease`, `float`, `ports`, "
     "`open_ports`, `from`, a further interface, another name of the same image file, and a "
     "`placed_on` that names the current node. A new `lease`, or a `delete_after` of less than a "
     "minute, could soon delete the disks, so it needs `replace`. A deadline from "
     "`POST …/deleteafter` stays, with a warning, unless the request has a new `delete_after`, or "
     "0.\n\n"
     "A dry run may fetch an image. To see the `differences` of a replacement, send `replace` with "
     "it.\n\n"
     "With `wait`, the response comes when the images are checked and the change is accepted, or "
     "is a 406 after the timeout. Then read the instance with `wait`."},
    {endpoints::kSetInstance.id,
     "The response comes at once. After the verdict `restart`, poll the instance until its field "
     "`restart` is gone, or has the `state` `failed`. The instance then has a new `uuid`, but "
     "those in its `former_uuids` still find it."},
    {endpoints::kRebuildInstance.id, kAboutRepeatedReplacement},
    {endpoints::kRestoreInstance.id, kAboutRepeatedReplacement},
    {endpoints::kUndoRebuild.id, kAboutRepeatedReplacement},
    {endpoints::kShutDownInstance.id, "If `wait` ends before the guest is off, send it again."},
    {endpoints::kRunInGuest.id,
     "It returns 400 unless `agent_state` begins with `ready`. With `wait`, an agent that is not "
     "ready in time gives the error `agent_not_ready`, and no operation is created.\n\n"
     "No response returns `stdin`, and the database erases it when the operation begins or fails. "
     "`output_open` means that a background process may have written more. If the agent does not "
     "confirm a timeout within 10 s, the operation ends without a `return-code`. "
     "`GET /blobs/{uuid}/data` returns a blob of the result."},
    {endpoints::kWriteGuestFile.id,
     "The database erases the content when the operation begins or fails. For a larger file, "
     "upload an artifact, and pass its blob to `…/agent/put`."},
    {endpoints::kReadGuestFile.id, "Each file counts as at least 4 KiB."},
    {endpoints::kTrySteps.id,
     "If a step lacks capacity, an address or a port, it is tried again after a step that frees "
     "it. The members of a group must fit, too. The response is a 406 while an image is being "
     "fetched."},
    {endpoints::kUnpublishInstancePort.id,
     "To close a range, name both ends: `…/ports/60000-61000`."},
    {endpoints::kFloatInterface.id,
     "Without `ports`, a new address has all ports open, as the original's clients expect."},
    {endpoints::kUpdateNetwork.id,
     "The instances of a replaced network stay in the old one. Send a PUT for each to move it."},
    {endpoints::kGetGroup.id,
     "`wait` ends when the group is `complete`. A `problem` does not end it, because the cluster "
     "keeps trying."},
    {endpoints::kDownloadBlob.id,
     "`If-Range` is supported.\n\n"
     "The blob of a snapshot's disk may not be a standalone file. If it has `is_difference`, also "
     "download the blob in its `depends_on`, save that under its UUID in the same directory, and "
     "merge them with `qemu-img convert`."},
    {endpoints::kAddImage.id,
     "If the file is refused, its upload stays until you delete it, or for a day."},
    {endpoints::kInvite.id,
     "Do not repeat the request: a second one for a namespace needs a new `key_name` or `email`, "
     "or `replace`."},
    {endpoints::kCleanNamespace.id,
     "Repeat the request until `instances` is empty; with `with_namespace`, until "
     "`namespace_deleted` is true."},
    {endpoints::kListEvents.id,
     "With `after`, the oldest event comes first, and all filters work. Without `wait`, ask again "
     "at once while `more` is true. You get each event that is committed after your first request "
     "exactly once, though not always in the order of `id` and `timestamp`. Any node takes the "
     "cursor, and it does not expire, but you miss the events that were deleted meanwhile. After "
     "the restore of a backup, events from the minutes before that backup may come again, and the "
     "IDs of lost events are reused."},
});

}  // namespace sf::api::openapi

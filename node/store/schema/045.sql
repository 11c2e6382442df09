-- SPDX-License-Identifier: Apache-2.0
-- These keys let statements skip deleted rows, and those of other namespaces.
ALTER TABLE instances ADD KEY by_owner (namespace, state, group_uuid), ADD KEY by_disks_from (disks_from);
ALTER TABLE artifacts ADD KEY by_owner (namespace, live), ADD KEY by_sharing (live, shared, namespace);
ALTER TABLE agent_operations ADD KEY by_owner (namespace);
ALTER TABLE blob_locations ADD KEY by_request (node, verify_asked_us);
ALTER TABLE events ADD KEY by_type_alone (type, id), ADD KEY by_namespace_type (namespace, namespace_born, type, id);

-- The operation's namespace and the blob's size, so that a quota check reads only this key. They
-- are NULL in rows of older releases, until the reaper fills them in.
ALTER TABLE agent_operation_blobs
  ADD COLUMN namespace VARCHAR(63) NULL DEFAULT NULL,
  ADD COLUMN bytes     BIGINT NULL DEFAULT NULL;
ALTER TABLE agent_operation_blobs ADD KEY by_owner (namespace, blob_uuid, bytes);

-- A large `extra`, in the format of COMPRESS(). That column then has only the scalar members.
ALTER TABLE events ADD COLUMN compressed_extra MEDIUMBLOB NULL DEFAULT NULL;

-- SPDX-License-Identifier: Apache-2.0
-- Whether a stored file can become a disk (see Inspection in node/model/artifact.h), and the node that finds that out.
ALTER TABLE blobs
  ADD COLUMN inspection       VARCHAR(16) NOT NULL DEFAULT 'pending',
  ADD COLUMN inspection_error TEXT NULL DEFAULT NULL,
  ADD COLUMN inspect_node     VARCHAR(63) NOT NULL DEFAULT '',
  ADD KEY by_inspect_node (inspect_node);

-- When a user asked for a fresh answer of the source, in microseconds; 0 once it has answered.
ALTER TABLE artifacts ADD COLUMN refresh_asked_us BIGINT NOT NULL DEFAULT 0;

-- The snapshot failed after the end of its instance, whose disks must therefore be set aside.
ALTER TABLE snapshots ADD COLUMN keeps_disks BOOLEAN NOT NULL DEFAULT FALSE;

-- The bytes for which an upload has room in the quota of a namespace.
ALTER TABLE uploads
  ADD COLUMN counts_for    VARCHAR(63) NOT NULL DEFAULT '',
  ADD COLUMN claimed_bytes BIGINT      NOT NULL DEFAULT 0;

ALTER TABLE instances ADD COLUMN pause_wanted BOOLEAN NOT NULL DEFAULT FALSE;

-- The images that the owner has written with their full names, with blanks between them.
ALTER TABLE instance_groups ADD COLUMN named_in_full TEXT NULL DEFAULT NULL;

-- The room that the disks of a namespace take in the lost-found of a node.
CREATE TABLE lost_disks (
  node      VARCHAR(63) NOT NULL,
  namespace VARCHAR(63) NOT NULL,
  bytes     BIGINT      NOT NULL,
  PRIMARY KEY (node, namespace)
);

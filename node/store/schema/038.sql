-- SPDX-License-Identifier: Apache-2.0
-- A named snapshot is an artifact. lineage: the first instance in its row of replacements. instance_record: the instance at
-- that moment, as in picture.json. parts: the UUID of the blob of each device, as JSON.
-- It has no foreign key, because `sf-node restore` of all releases drops the tables in the order of their names.
CREATE TABLE named_snapshots (
  artifact_uuid   CHAR(36)    NOT NULL PRIMARY KEY,
  lineage         CHAR(36)    NOT NULL,
  name            VARCHAR(63) NOT NULL,
  instance_record LONGTEXT    NOT NULL,
  parts           TEXT        NOT NULL,
  KEY by_lineage (lineage)
);
ALTER TABLE snapshots ADD COLUMN is_named BOOLEAN NOT NULL DEFAULT FALSE;

-- undo_*: the predecessor that an undo would bring back. disks_from: the instance whose disks an undo has given to this one.
-- last_interfaces: those that it had when it was replaced, as JSON.
ALTER TABLE instances
  ADD COLUMN undo_uuid       CHAR(36)    NOT NULL DEFAULT '',
  ADD COLUMN undo_node       VARCHAR(63) NOT NULL DEFAULT '',
  ADD COLUMN undo_until      DOUBLE      NOT NULL DEFAULT 0,
  ADD COLUMN disks_from      CHAR(36)    NOT NULL DEFAULT '',
  ADD COLUMN last_interfaces MEDIUMTEXT  NULL DEFAULT NULL,
  ADD COLUMN power_ons       BIGINT      NOT NULL DEFAULT 0,
  ADD KEY by_undo (undo_uuid);

-- The option UNDO_TIME of a node.
ALTER TABLE nodes ADD COLUMN undo_seconds BIGINT NOT NULL DEFAULT 0;

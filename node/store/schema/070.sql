-- SPDX-License-Identifier: Apache-2.0
-- These repeat two fields of instance_record, so that an index finds the snapshots of a deleted instance. Release 0.7.0 leaves
-- them empty.
ALTER TABLE named_snapshots
  ADD COLUMN instance_name VARCHAR(63) NOT NULL DEFAULT '',
  ADD COLUMN instance_uuid CHAR(36)    NOT NULL DEFAULT '',
  ADD KEY by_instance_name (instance_name),
  ADD KEY by_instance_uuid (instance_uuid);

ALTER TABLE snapshots ADD KEY by_artifact (artifact_uuid);

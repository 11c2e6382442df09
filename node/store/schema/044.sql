-- SPDX-License-Identifier: Apache-2.0
-- Of a snapshot's file: false if the guest ran, and did not flush its file systems.
ALTER TABLE blobs ADD COLUMN flushed BOOLEAN NULL DEFAULT NULL;

-- The last reported progress of one of its disks between two nodes.
ALTER TABLE named_snapshots
  ADD COLUMN transfer_bytes       BIGINT NOT NULL DEFAULT 0,
  ADD COLUMN transfer_total_bytes BIGINT NOT NULL DEFAULT 0;

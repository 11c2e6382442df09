-- SPDX-License-Identifier: Apache-2.0
-- When the node was last asked to reread its replica, and which of these requests it has last fulfilled.
ALTER TABLE blob_locations
  ADD COLUMN verify_asked_us BIGINT NOT NULL DEFAULT 0,
  ADD COLUMN verify_done_us  BIGINT NOT NULL DEFAULT 0;

-- When a client last got bytes of a replica that then proved to be damaged.
ALTER TABLE blobs ADD COLUMN bad_download_at DOUBLE NOT NULL DEFAULT 0;

-- Whether the disk under its replica of the database takes writes.
ALTER TABLE nodes ADD COLUMN replica_has_space BOOLEAN NOT NULL DEFAULT FALSE;

-- SPDX-License-Identifier: Apache-2.0
-- A SnapshotSchedule as JSON; NULL: the instance has none.
ALTER TABLE instances ADD COLUMN snapshot_schedule TEXT NULL DEFAULT NULL;

-- position: orders a lineage, because a clock may be wrong. scheduled_for: the instance whose schedule has taken it.
-- series: 'counted' or 'extra' while later snapshots can displace it.
ALTER TABLE named_snapshots
  ADD COLUMN position      BIGINT      NOT NULL DEFAULT 0,
  ADD COLUMN scheduled_for CHAR(36)    NOT NULL DEFAULT '',
  ADD COLUMN series        VARCHAR(16) NOT NULL DEFAULT '';

-- Its base in blob_bases is an earlier snapshot of the same disk, and counts for the quota.
ALTER TABLE blobs ADD COLUMN is_difference BOOLEAN NOT NULL DEFAULT FALSE;

-- At delete_at, the objects of the lab file with this name are deleted. The key has the name's SHA-256, because the server
-- would ignore blanks at the end of a text.
CREATE TABLE lab_deadlines (
  namespace    VARCHAR(63)  NOT NULL,
  name_hash    CHAR(64)     NOT NULL,
  name         VARCHAR(255) NOT NULL,
  delete_after BIGINT       NOT NULL,
  delete_at    DOUBLE       NOT NULL,
  PRIMARY KEY (namespace, name_hash),
  FOREIGN KEY (namespace) REFERENCES namespaces (name) ON DELETE CASCADE
);

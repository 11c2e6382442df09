-- SPDX-License-Identifier: Apache-2.0
-- A transaction raises lock_count to lock a row on all hosts of a Galera cluster: see row_lock.h.
ALTER TABLE artifacts       ADD COLUMN lock_count BIGINT NOT NULL DEFAULT 0;
ALTER TABLE blobs           ADD COLUMN lock_count BIGINT NOT NULL DEFAULT 0;
ALTER TABLE instance_groups ADD COLUMN lock_count BIGINT NOT NULL DEFAULT 0;
ALTER TABLE instances       ADD COLUMN lock_count BIGINT NOT NULL DEFAULT 0;
ALTER TABLE interfaces      ADD COLUMN lock_count BIGINT NOT NULL DEFAULT 0;
ALTER TABLE networks        ADD COLUMN lock_count BIGINT NOT NULL DEFAULT 0;

-- The same for the names of instances, by their hash.
CREATE TABLE name_locks (
  bucket     INT    NOT NULL PRIMARY KEY,
  lock_count BIGINT NOT NULL
);

-- The defaults are those of the namespaces that earlier releases have created, or still create during an upgrade.
ALTER TABLE namespaces
  ADD COLUMN lock_count            BIGINT  NOT NULL DEFAULT 0,
  ADD COLUMN has_default_quota     BOOLEAN NOT NULL DEFAULT FALSE,
  ADD COLUMN nested_virtualization BOOLEAN NOT NULL DEFAULT TRUE;

-- public_subnets: of its IPv4 addresses, with spaces between them. NULL until it starts with a release that knows this step.
ALTER TABLE nodes
  ADD COLUMN lock_count     BIGINT     NOT NULL DEFAULT 0,
  ADD COLUMN public_subnets MEDIUMTEXT NULL DEFAULT NULL;

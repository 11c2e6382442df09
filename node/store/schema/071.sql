-- SPDX-License-Identifier: Apache-2.0
-- restart: the resize or move that is under way, or the last one if it has failed, as JSON.
ALTER TABLE instances ADD COLUMN restart MEDIUMTEXT DEFAULT NULL;
-- What the successor of an instance needs besides what that instance has. The row exists from the request for a restart until
-- the replacement. cpus, memory_mb, disk_gb and devices are those on `node`, and the columns quota_* those in the namespace.
-- name is empty unless it changes. New addresses are rows of `addresses`, whose owner is the instance.
CREATE TABLE reservations (
  instance_uuid   CHAR(36)    NOT NULL PRIMARY KEY,
  namespace       VARCHAR(63) NOT NULL,
  name            VARCHAR(63) NOT NULL,
  node            VARCHAR(63) NOT NULL,
  cpus            BIGINT      NOT NULL,
  memory_mb       BIGINT      NOT NULL,
  disk_gb         BIGINT      NOT NULL,
  devices         MEDIUMTEXT  DEFAULT NULL,
  quota_cpus      BIGINT      NOT NULL,
  quota_memory_mb BIGINT      NOT NULL,
  quota_disk_gb   BIGINT      NOT NULL,
  quota_devices   BIGINT      NOT NULL,
  KEY by_name (namespace, name),
  KEY by_node (node)
);

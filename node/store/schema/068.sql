-- SPDX-License-Identifier: Apache-2.0
-- What outlasts the instances that replace each other: see node/model/lineage.h. uuid: that of the first one. instance_uuid:
-- the newest one. snapshot_schedule and last_interfaces are JSON. has_copies: see node/store/instances/lineage_copies.h.
CREATE TABLE lineages (
  uuid              CHAR(36)   NOT NULL PRIMARY KEY,
  instance_uuid     CHAR(36)   NOT NULL,
  snapshot_schedule TEXT       NOT NULL,
  last_interfaces   MEDIUMTEXT NOT NULL,
  has_copies        BOOLEAN    NOT NULL,
  lock_count        BIGINT     NOT NULL DEFAULT 0,
  KEY by_instance (instance_uuid)
);

-- SPDX-License-Identifier: Apache-2.0
-- The disks of the deleted or replaced instance `uuid`, which `node` keeps. The row of that instance stays for as long, and has
-- their settings. position: orders the rows of a namespace, because a clock may be wrong. lived: seconds for which they were used.
-- lab_deleted: the lab file that owned the instance has since been deleted as a whole.
CREATE TABLE kept_disks (
  uuid        CHAR(36)    NOT NULL PRIMARY KEY,
  namespace   VARCHAR(63) NOT NULL,
  node        VARCHAR(63) NOT NULL,
  lineage     CHAR(36)    NOT NULL,
  name        VARCHAR(63) NOT NULL,
  position    BIGINT      NOT NULL,
  lived       DOUBLE      NOT NULL,
  kept_at     DOUBLE      NOT NULL,
  kept_until  DOUBLE      NOT NULL,
  lock_count  BIGINT      NOT NULL DEFAULT 0,
  lab_deleted BOOLEAN     NOT NULL DEFAULT FALSE,
  KEY by_namespace (namespace, node),
  KEY by_node (node, kept_until),
  KEY by_lineage (lineage),
  FOREIGN KEY (namespace) REFERENCES namespaces (name) ON DELETE CASCADE
);

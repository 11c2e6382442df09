-- SPDX-License-Identifier: Apache-2.0
-- A namespace with rows here can have children. The resource 'namespaces' is their number.
CREATE TABLE namespace_budgets (
  namespace VARCHAR(63) NOT NULL,
  resource  VARCHAR(16) NOT NULL,
  most      BIGINT      NOT NULL,
  PRIMARY KEY (namespace, resource),
  FOREIGN KEY (namespace) REFERENCES namespaces (name) ON DELETE CASCADE
);

-- The foreign keys end the relation even if an older release replaces either namespace by a namesake.
CREATE TABLE namespace_children (
  namespace VARCHAR(63) NOT NULL PRIMARY KEY,
  parent    VARCHAR(63) NOT NULL,
  KEY by_parent (parent),
  FOREIGN KEY (namespace) REFERENCES namespaces (name) ON DELETE CASCADE,
  FOREIGN KEY (parent) REFERENCES namespaces (name) ON DELETE CASCADE
);

-- Older releases show an artifact with `shared` to everybody, so this is a column of its own.
ALTER TABLE artifacts ADD COLUMN shared_with_children BOOLEAN NOT NULL DEFAULT FALSE;

-- One row for each secret that a key has had, and for each trust. A row outlives its key or trust while others refer to it.
--   id          the nonce of the key, or the grant_id of the trust
--   first_id    the nonce of the key's first secret
--   by_id       the nonce of the key that has set it
--   through_id  the trust that allowed that key to do so
-- Times are seconds since the epoch; 0: never.
CREATE TABLE grants (
  id           CHAR(32)     NOT NULL PRIMARY KEY,
  first_id     CHAR(32)     NOT NULL,
  namespace    VARCHAR(63)  NOT NULL,
  by_id        CHAR(32)     NOT NULL DEFAULT '',
  through_id   CHAR(32)     NOT NULL DEFAULT '',
  by_namespace VARCHAR(63)  NOT NULL DEFAULT '',
  by_key       VARCHAR(127) NOT NULL DEFAULT '',
  last_used_at BIGINT       NOT NULL DEFAULT 0,
  ended_at     BIGINT       NOT NULL DEFAULT 0,
  KEY by_first (first_id),
  KEY by_owner (namespace),
  KEY by_grantor (by_id),
  KEY by_trust (through_id),
  KEY by_end (ended_at)
);
ALTER TABLE namespace_trust ADD COLUMN grant_id CHAR(32) NOT NULL DEFAULT '';

-- SPDX-License-Identifier: Apache-2.0
-- The SSH keys that a person has added. digest: of `data`, the key's base64. lineage: the instance to whose agent she has sent it,
-- or '' if she has put it into settings.
CREATE TABLE added_ssh_keys (
  email    VARCHAR(63)  NOT NULL,
  digest   CHAR(32)     NOT NULL,
  lineage  CHAR(36)     NOT NULL,
  name     VARCHAR(255) NOT NULL,
  data     TEXT         NOT NULL,
  added_at BIGINT       NOT NULL,
  PRIMARY KEY (email, digest, lineage),
  KEY by_lineage (lineage)
);

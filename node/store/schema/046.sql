-- SPDX-License-Identifier: Apache-2.0
-- A file to write or a command's standard input, in base64. It is NULL once the operation has begun
-- or ended.
ALTER TABLE agent_operations ADD COLUMN input MEDIUMTEXT NULL DEFAULT NULL;

-- Small files that operations have read from guests, in base64. `bytes` counts for the namespace's
-- limit.
CREATE TABLE agent_inline_files (
  operation_uuid CHAR(36)    NOT NULL PRIMARY KEY,
  namespace      VARCHAR(63) NOT NULL,
  bytes          BIGINT      NOT NULL,
  expires_at     DOUBLE      NOT NULL,
  content        MEDIUMTEXT  NOT NULL,
  KEY by_owner (namespace, expires_at, bytes),
  KEY by_expiry (expires_at)
);

ALTER TABLE blob_metadata ADD KEY by_owner (namespace);

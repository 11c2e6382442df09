-- SPDX-License-Identifier: Apache-2.0
-- The run of sf apply that may change a namespace. Its row stays after its time, until another run takes its place.
CREATE TABLE apply_locks (
  namespace  VARCHAR(63) NOT NULL PRIMARY KEY,
  holder     CHAR(36)    NOT NULL,
  expires_at DOUBLE      NOT NULL,
  FOREIGN KEY (namespace) REFERENCES namespaces (name) ON DELETE CASCADE
);

-- SPDX-License-Identifier: Apache-2.0
-- The storage directories that have registered, each with its last node. A directory is refused
-- while that node is deleted, and `refused` keeps it so when another directory takes the name.
-- `id` is the content of the file storage_id: a UUID, or the node's name in a directory of 0.6.0.
CREATE TABLE node_storage (
  id      VARCHAR(63) NOT NULL PRIMARY KEY,
  node    VARCHAR(63) NOT NULL,
  refused BOOLEAN     NOT NULL DEFAULT FALSE
);

-- SPDX-License-Identifier: Apache-2.0
-- The PCI devices that a node offers and that an instance has, as JSON, and the room for an instance's locked memory.
ALTER TABLE nodes ADD COLUMN hardware MEDIUMTEXT NULL DEFAULT NULL;
ALTER TABLE instances
  ADD COLUMN devices             MEDIUMTEXT NULL DEFAULT NULL,
  ADD COLUMN memory_surcharge_mb BIGINT NOT NULL DEFAULT 0;

-- SPDX-License-Identifier: Apache-2.0
-- Nodes that know this step also understand the entry @internet in the columns `reach`.
ALTER TABLE networks ADD COLUMN isolated BOOLEAN NOT NULL DEFAULT FALSE;

-- `floating_from`: the netblocks that may connect to the floating address, with spaces; empty: all.
-- `published_from`: the ports with their sources. It counts only while `published` has a "|".
ALTER TABLE interfaces
  ADD COLUMN floating_from  TEXT       NULL DEFAULT NULL,
  ADD COLUMN published_from MEDIUMTEXT NULL DEFAULT NULL;
ALTER TABLE instance_groups ADD COLUMN published_from MEDIUMTEXT NULL DEFAULT NULL;

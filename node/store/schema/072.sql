-- SPDX-License-Identifier: Apache-2.0
-- lineage repeats what follows from the spec, so that an index finds the instances that have replaced each other. Release 0.7.0
-- leaves it empty.
ALTER TABLE instances
  ADD COLUMN lineage CHAR(36) NOT NULL DEFAULT '',
  ADD KEY by_lineage (lineage, namespace),
  ADD KEY by_awaited_node (waits_for_node);

ALTER TABLE kept_disks ADD KEY by_position (namespace, position);

ALTER TABLE artifacts ADD KEY by_sharing_and_type (live, shared, namespace, type);

ALTER TABLE namespace_keys
  ADD KEY by_name (name),
  ADD KEY by_node (made_on);

ALTER TABLE lesser_keys ADD KEY by_name (name);

ALTER TABLE grants ADD KEY by_key_name (by_key);

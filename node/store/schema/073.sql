-- SPDX-License-Identifier: Apache-2.0
-- Converts what releases up to 0.7.0 stored in other places, and what 0.8.0 also wrote there. No table changes. Daemons of
-- 0.8.0 may be running, so each statement leaves the rows alone that are right already.
UPDATE instances SET lineage = IF(JSON_UNQUOTE(JSON_EXTRACT(spec, '$.lineage')) LIKE '%-%', JSON_UNQUOTE(JSON_EXTRACT(spec, '$.lineage')), uuid)
WHERE lineage = '';

-- The schedule of an instance was in its own row.
INSERT INTO lineages (uuid, instance_uuid, snapshot_schedule, last_interfaces, has_copies)
SELECT i.lineage, i.uuid, COALESCE(i.snapshot_schedule, ''), '[]', FALSE
FROM instances i
WHERE i.state <> 'deleted'
  AND NOT EXISTS (SELECT 1 FROM lineages l WHERE l.uuid = i.lineage AND l.instance_uuid = i.uuid
                  AND (NOT l.has_copies OR l.snapshot_schedule = COALESCE(i.snapshot_schedule, '')))
  AND NOT EXISTS (SELECT 1 FROM instances o WHERE i.state = 'delete-wait' AND o.lineage = i.lineage
                  AND o.state NOT IN ('delete-wait', 'deleted'))
ON DUPLICATE KEY UPDATE instance_uuid = VALUES(instance_uuid), snapshot_schedule = VALUES(snapshot_schedule), last_interfaces = '[]',
                        has_copies = FALSE;

-- A deleted instance had its schedule in each snapshot, and its last ports too if the record has the key has_last_ways_in. 0.8.0
-- gave that key the value "lineage". With any other value, 0.7.0 may have closed a port since, so the newest snapshot wins.
INSERT INTO lineages (uuid, instance_uuid, snapshot_schedule, last_interfaces, has_copies)
SELECT n.lineage, JSON_UNQUOTE(JSON_EXTRACT(n.instance_record, '$.uuid')),
       IF(JSON_TYPE(JSON_EXTRACT(n.instance_record, '$.snapshots')) = 'OBJECT', JSON_EXTRACT(n.instance_record, '$.snapshots'), ''),
       IF(JSON_EXTRACT(n.instance_record, '$.has_last_ways_in') IS NULL, '[]', JSON_EXTRACT(n.instance_record, '$.interfaces')), FALSE
FROM named_snapshots n
WHERE IF(JSON_VALID(n.instance_record), JSON_EXTRACT(n.instance_record, '$.uuid') IS NOT NULL, FALSE)
  AND NOT EXISTS (SELECT 1 FROM lineages l WHERE l.uuid = n.lineage AND NOT l.has_copies)
  AND NOT EXISTS (SELECT 1 FROM instances i WHERE i.lineage = n.lineage AND i.state <> 'deleted')
  AND (NOT EXISTS (SELECT 1 FROM lineages l WHERE l.uuid = n.lineage)
       OR EXISTS (SELECT 1 FROM named_snapshots o WHERE o.lineage = n.lineage AND IF(JSON_VALID(o.instance_record),
                  NOT JSON_UNQUOTE(JSON_EXTRACT(o.instance_record, '$.has_last_ways_in')) <=> 'lineage', FALSE)))
ORDER BY n.position
ON DUPLICATE KEY UPDATE snapshot_schedule = VALUES(snapshot_schedule), last_interfaces = VALUES(last_interfaces);

-- Without a snapshot, nothing tells whether 0.7.0 has closed a port.
UPDATE lineages l
SET l.last_interfaces = IF(EXISTS (SELECT 1 FROM named_snapshots n WHERE n.lineage = l.uuid AND JSON_VALID(n.instance_record)),
                           l.last_interfaces, '[]'),
    l.has_copies = FALSE
WHERE l.has_copies;

-- 0.7.0 left a row of kept_disks behind when it restored those disks, or erased them on its node.
DELETE k FROM kept_disks k JOIN nodes n ON n.name = k.node
WHERE EXISTS (SELECT 1 FROM instances h WHERE h.disks_from = k.uuid AND JSON_EXTRACT(h.spec, '$.guest_id') IS NOT NULL
              AND h.state <> 'deleted' AND h.power_state <> 'initial')
   OR (n.knows_schema < 69 AND NOT EXISTS (SELECT 1 FROM instances o WHERE (o.undo_uuid = k.uuid OR o.disks_from = k.uuid)
                                           AND o.state NOT IN ('delete-wait', 'deleted')));

-- It offered the disks of one predecessor in undo_uuid, and marked an expired instance with keeps_disks. If the node has removed
-- that instance already, the disks are in lost-found, and the node adds their row.
INSERT INTO kept_disks (uuid, namespace, node, lineage, name, position, lived, kept_at, kept_until)
SELECT i.uuid, i.namespace, i.node, i.lineage,
       CONCAT(IF(e.is_expired, 'deleted', 'replaced'), DATE_FORMAT(TIMESTAMP('1970-01-01') + INTERVAL FLOOR(e.ended_at) SECOND, '-%Y%m%d-%H%i%S')),
       (SELECT COALESCE(MAX(k.position), 0) FROM kept_disks k WHERE k.namespace = i.namespace)
         + ROW_NUMBER() OVER (PARTITION BY i.namespace ORDER BY e.ended_at),
       e.ended_at - IF(JSON_EXTRACT(i.spec, '$.guest_id') IS NULL OR i.first_created_at = 0, i.created_at, i.first_created_at),
       e.ended_at, IF(e.is_expired, UNIX_TIMESTAMP(NOW(6)) + n.undo_seconds, e.undo_until)
FROM (SELECT undo_uuid AS uuid, FALSE AS is_expired, created_at AS ended_at, undo_until FROM instances
      WHERE undo_uuid <> '' AND state NOT IN ('delete-wait', 'deleted')
      UNION ALL SELECT uuid, TRUE, updated_at, 0 FROM instances WHERE state = 'delete-wait' AND keeps_disks) e
JOIN instances i ON i.uuid = e.uuid
JOIN namespaces s ON s.name = i.namespace AND s.state = 'created'
JOIN nodes n ON n.name = i.node AND n.state <> 'deleted'
WHERE NOT EXISTS (SELECT 1 FROM kept_disks k WHERE k.uuid = i.uuid)
ON DUPLICATE KEY UPDATE kept_until = GREATEST(kept_disks.kept_until, VALUES(kept_until));

REPLACE INTO tombstones (object, ended_at)
SELECT i.uuid, UNIX_TIMESTAMP(NOW(6)) FROM instances i JOIN kept_disks k ON k.uuid = i.uuid WHERE i.keeps_disks;

UPDATE instances i JOIN kept_disks k ON k.uuid = i.uuid SET i.keeps_disks = FALSE, i.undo_until = k.kept_until WHERE i.keeps_disks;

-- An early release replaced a read-only or expiring key by adding a full one of the same name.
DELETE l FROM lesser_keys l JOIN namespace_keys k ON k.namespace = l.namespace AND k.name = l.name;

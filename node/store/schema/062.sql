-- SPDX-License-Identifier: Apache-2.0
-- A backup has yet to copy the blob until then; see deleted_blobs.h.
ALTER TABLE blobs ADD COLUMN backup_until_us BIGINT NOT NULL DEFAULT 0;

-- created_at: 0 for earlier releases. is_given: a user has supplied the file, whatever the artifact's URL claims.
ALTER TABLE artifact_versions
  ADD COLUMN created_at DOUBLE  NOT NULL DEFAULT 0,
  ADD COLUMN is_given   TINYINT NOT NULL DEFAULT 0;

-- Up to 0.7.0, a checksum in a URL found any cached file, and a thin file gave access to its bases. These events list the versions
-- that may have come about in that way. `sf image add` keeps no artifact of its source, but notes it as the blob's origin.
INSERT INTO events (object_type, object, timestamp, action, type, node, message, extra, namespace, namespace_born, name)
SELECT 'artifact', o.uuid, UNIX_TIMESTAMP(NOW(6)), 'artifact.suspect', 'audit', '',
       CONCAT('blob ', o.blob_uuid, ' may hold another namespace''s data'), JSON_OBJECT('blob_uuid', o.blob_uuid),
       n.name, n.born, LEFT(SUBSTRING_INDEX(SUBSTRING_INDEX(o.source_url, '?', 1), '/', -1), 255)
FROM (SELECT DISTINCT a.uuid, a.namespace, a.type, a.source_url, v.blob_uuid,
             IF(a.source_url LIKE 'http%', a.source_url, JSON_UNQUOTE(JSON_EXTRACT(m.metadata, '$.origin'))) AS origin
      FROM artifacts a JOIN artifact_versions v ON v.artifact_uuid = a.uuid
      LEFT JOIN blob_metadata m ON m.blob_uuid = v.blob_uuid AND m.namespace = a.namespace
      WHERE a.live = 1 AND a.type <> 'snapshot') o
JOIN namespaces n ON n.name = o.namespace
WHERE (o.origin LIKE 'http%#sha%' AND NOT EXISTS (
         SELECT 1 FROM image_sources s
         WHERE s.blob_uuid = o.blob_uuid AND s.url_hash = CONVERT(SHA2(SUBSTRING_INDEX(o.origin, '#', 1), 256) USING ascii) COLLATE ascii_bin))
   OR (o.blob_uuid IN (SELECT blob_uuid FROM blob_bases) AND (
         o.type <> 'label' OR o.origin LIKE 'file %' OR o.origin LIKE 'http%' OR EXISTS (
           SELECT 1 FROM artifact_versions v JOIN artifacts a ON a.uuid = v.artifact_uuid
           WHERE v.blob_uuid = o.blob_uuid AND a.namespace <> o.namespace)));

-- From now on, a URL with a checksum has a row of its own. It keeps a pinned image usable after its server has replaced the file.
INSERT INTO image_sources (url_hash, blob_uuid, checked_at, route)
SELECT a.url_hash, b.uuid, s.checked_at, s.route
FROM artifacts a JOIN artifact_versions v ON v.artifact_uuid = a.uuid
JOIN blobs b ON b.uuid = v.blob_uuid AND NOT b.stored
JOIN image_sources s ON s.url_hash = CONVERT(SHA2(SUBSTRING_INDEX(a.source_url, '#', 1), 256) USING ascii) COLLATE ascii_bin AND s.blob_uuid <> ''
WHERE a.live = 1 AND a.source_url LIKE 'http%#sha%' AND SUBSTRING_INDEX(a.source_url, '=', -1) IN (b.sha256, b.sha512)
ON DUPLICATE KEY UPDATE blob_uuid = VALUES(blob_uuid);

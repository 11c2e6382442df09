-- SPDX-License-Identifier: Apache-2.0
-- These are for CPUs, memory and floating addresses what has_default_quota is for disks. Existing namespaces get none.
ALTER TABLE namespaces
  ADD COLUMN has_default_cpus      BOOLEAN NOT NULL DEFAULT FALSE,
  ADD COLUMN has_default_memory    BOOLEAN NOT NULL DEFAULT FALSE,
  ADD COLUMN has_default_addresses BOOLEAN NOT NULL DEFAULT FALSE;

-- The serial console is a Unix socket, so its row in `ports` is only a reservation.
ALTER TABLE instances ADD COLUMN has_console_socket BOOLEAN NOT NULL DEFAULT FALSE;

-- Each node caches which images are shared.
ALTER TABLE artifacts ADD KEY by_sharing_with_children (live, shared_with_children);

-- Converts the builds up to 0.8.0 into disks that are not cleaned, because they have passwords and SSH keys.
UPDATE blobs b JOIN blob_metadata m ON m.blob_uuid = b.uuid SET b.user_data_of = m.namespace
WHERE b.user_data_of = '' AND b.stored AND IF(JSON_VALID(m.metadata), JSON_UNQUOTE(JSON_EXTRACT(m.metadata, '$.build')) NOT LIKE '2-%'
                                              AND JSON_UNQUOTE(JSON_EXTRACT(m.metadata, '$.origin')) LIKE 'built from %', FALSE);

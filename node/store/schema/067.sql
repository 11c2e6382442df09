-- SPDX-License-Identifier: Apache-2.0
-- The image that a snapshot of one disk becomes. Such a row has no artifact_uuid.
ALTER TABLE snapshots ADD COLUMN image_namespace VARCHAR(63) NOT NULL DEFAULT '';
ALTER TABLE snapshots ADD COLUMN image_name VARCHAR(255) NOT NULL DEFAULT '';

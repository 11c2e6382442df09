-- SPDX-License-Identifier: Apache-2.0
-- The servers that the source's last answer came from, with spaces between them. NULL: unknown.
ALTER TABLE image_sources ADD COLUMN route MEDIUMTEXT NULL;

-- SPDX-License-Identifier: Apache-2.0
-- When the key was made, in seconds since the epoch; 0: by a release that did not record it.
ALTER TABLE namespace_keys ADD COLUMN created_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE lesser_keys ADD COLUMN created_at BIGINT NOT NULL DEFAULT 0;

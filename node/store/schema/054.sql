-- SPDX-License-Identifier: Apache-2.0
-- Other namespaces see only the versions of a shared artifact from this index on.
ALTER TABLE artifacts ADD COLUMN shared_from BIGINT NOT NULL DEFAULT 0;

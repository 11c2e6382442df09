-- SPDX-License-Identifier: Apache-2.0
-- The seconds for which an instance runs after its start; 0: for ever. A child has its parent's.
ALTER TABLE namespaces ADD COLUMN stop_after BIGINT NOT NULL DEFAULT 0;

-- `stop_at`: when its node stops it, in seconds since the epoch; 0: never.
-- `releases_capacity`: while it is stopped, it uses no CPUs or memory.
-- `first_created_at` and `created_by` pass from an instance to its successor; 0 and '': not recorded.
ALTER TABLE instances
  ADD COLUMN stop_at           DOUBLE       NOT NULL DEFAULT 0,
  ADD COLUMN releases_capacity BOOLEAN      NOT NULL DEFAULT FALSE,
  ADD COLUMN first_created_at  DOUBLE       NOT NULL DEFAULT 0,
  ADD COLUMN created_by        VARCHAR(255) NOT NULL DEFAULT '';

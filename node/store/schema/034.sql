-- SPDX-License-Identifier: Apache-2.0
-- How to log in to a guest, as its node has learned it. boot_state is empty on nodes of older releases.
ALTER TABLE instances
  ADD COLUMN boot_state       VARCHAR(31) NOT NULL DEFAULT '',
  ADD COLUMN login_user       VARCHAR(64) NOT NULL DEFAULT '',
  ADD COLUMN host_keys        TEXT NULL DEFAULT NULL,
  ADD COLUMN login_from_agent BOOLEAN     NOT NULL DEFAULT FALSE;

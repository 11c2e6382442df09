-- SPDX-License-Identifier: Apache-2.0
-- `boot_error`: why cloud-init has failed in the present boot.
-- `member_needs_agent`: an agent has answered in a member that this one replaces.
ALTER TABLE instances
  ADD COLUMN boot_error         TEXT    NOT NULL DEFAULT (''),
  ADD COLUMN member_needs_agent BOOLEAN NOT NULL DEFAULT FALSE;

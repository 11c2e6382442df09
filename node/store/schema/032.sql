-- SPDX-License-Identifier: Apache-2.0
-- The node that has yet to stop the instance that this one replaces; empty if there is none.
ALTER TABLE instances ADD COLUMN waits_for_node VARCHAR(255) NOT NULL DEFAULT '';

-- SPDX-License-Identifier: Apache-2.0
-- The instance that takes the place of this one; empty if there is none.
ALTER TABLE instances ADD COLUMN replaced_by CHAR(36) NOT NULL DEFAULT '';

-- SPDX-License-Identifier: Apache-2.0
-- Its deadline has deleted the instance, so its node keeps the disks for a day.
ALTER TABLE instances ADD COLUMN keeps_disks BOOLEAN NOT NULL DEFAULT FALSE;

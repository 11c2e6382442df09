-- SPDX-License-Identifier: Apache-2.0
-- `published` has the ports with their sources. Release 0.6.0 reads that form, too.
ALTER TABLE interfaces      MODIFY published MEDIUMTEXT NOT NULL DEFAULT ('');
ALTER TABLE instance_groups MODIFY published MEDIUMTEXT NOT NULL DEFAULT ('');

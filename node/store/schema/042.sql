-- SPDX-License-Identifier: Apache-2.0
-- All IPv4 addresses of the node, which guests must not reach.
ALTER TABLE nodes ADD COLUMN addresses4 MEDIUMTEXT NULL DEFAULT NULL;

-- SPDX-License-Identifier: Apache-2.0
-- The bridge, range, router and name server of a network on a LAN. It is NULL for a mesh.
ALTER TABLE networks ADD COLUMN lan VARCHAR(255) NULL DEFAULT NULL;

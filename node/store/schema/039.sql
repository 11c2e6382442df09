-- SPDX-License-Identifier: Apache-2.0
-- The holder has announced a restart of its daemon, and keeps the role until then.
ALTER TABLE roles ADD COLUMN kept_until DOUBLE NOT NULL DEFAULT 0;

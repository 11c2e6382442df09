-- SPDX-License-Identifier: Apache-2.0
-- Schema changes that the next release might make: see test_upgrade.py. Daemons of this release
-- continue to work with the new schema, so every new column has a default.
ALTER TABLE instances  ADD COLUMN next_release VARCHAR(16) NOT NULL DEFAULT 'new', ADD KEY by_next_release (next_release);
ALTER TABLE networks   ADD COLUMN next_release VARCHAR(16) NOT NULL DEFAULT 'new' FIRST;
ALTER TABLE interfaces ADD COLUMN next_release DOUBLE NULL FIRST;
ALTER TABLE namespaces ADD COLUMN next_release VARCHAR(16) NOT NULL DEFAULT 'new' FIRST;
ALTER TABLE nodes      ADD COLUMN next_release VARCHAR(16) NOT NULL DEFAULT 'new' FIRST;
ALTER TABLE events     ADD COLUMN next_release VARCHAR(16) NOT NULL DEFAULT 'new' AFTER type, ADD KEY by_next_release (next_release, id);
ALTER TABLE addresses  ADD COLUMN next_release INT NOT NULL DEFAULT 0;
ALTER TABLE ports      ADD COLUMN next_release INT NOT NULL DEFAULT 0 FIRST;
ALTER TABLE instance_disks ADD COLUMN next_release INT NOT NULL DEFAULT 0 FIRST;
ALTER TABLE roles      ADD COLUMN next_release INT NOT NULL DEFAULT 0 FIRST;
ALTER TABLE cluster    ADD COLUMN next_release INT NOT NULL DEFAULT 0 FIRST;

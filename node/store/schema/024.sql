-- SPDX-License-Identifier: Apache-2.0
-- The steps after this one are recorded here, and not in schema_version: see node/store/schema.h.
CREATE TABLE schema_steps (
  step       INT    NOT NULL PRIMARY KEY,
  applied_at DOUBLE NOT NULL
);

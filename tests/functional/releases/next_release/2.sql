-- SPDX-License-Identifier: Apache-2.0
-- A second step, because a release may have several.
CREATE TABLE next_release (
  name VARCHAR(63) NOT NULL PRIMARY KEY
);

INSERT INTO next_release (name) VALUES ('kept');

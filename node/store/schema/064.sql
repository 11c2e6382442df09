-- SPDX-License-Identifier: Apache-2.0
-- Of a snapshot's disk: the namespace whose user data or password may still be on it, or ''.
ALTER TABLE blobs ADD COLUMN user_data_of VARCHAR(63) NOT NULL DEFAULT '';

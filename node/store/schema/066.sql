-- SPDX-License-Identifier: Apache-2.0
-- Whether a request has named the MAC address. An export keeps only such addresses.
ALTER TABLE interfaces ADD COLUMN mac_chosen BOOLEAN NOT NULL DEFAULT FALSE;

-- SPDX-License-Identifier: Apache-2.0
-- A port in `open_ports` and `published` may have the suffix /tcp or /udp.
ALTER TABLE interfaces MODIFY open_ports MEDIUMTEXT NOT NULL DEFAULT ('');

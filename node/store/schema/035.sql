-- SPDX-License-Identifier: Apache-2.0
-- The address at which a node answers public ports, and the ports that a namespace may make public.
ALTER TABLE nodes ADD COLUMN public_ip VARCHAR(15) NOT NULL DEFAULT '';
ALTER TABLE namespaces ADD COLUMN public_ports VARCHAR(1200) NOT NULL DEFAULT '';

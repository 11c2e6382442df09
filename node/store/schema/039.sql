-- SPDX-License-Identifier: Apache-2.0
-- The holder has announced a restart of its daemon, and keeps the role until then.
ALTER TABLE roles ADD COLUMN kept_until DOUBLE NOT NULL DEFAULT 0;

-- The URL of the node's API with the name of its public certificate. Invitations use it.
ALTER TABLE nodes ADD COLUMN public_url VARCHAR(300) NOT NULL DEFAULT '';

-- The value of the cluster setting of this name whose secrets the node uses.
ALTER TABLE nodes ADD COLUMN rotation VARCHAR(36) NOT NULL DEFAULT '';

-- made_on: the node on which setup or join has made the key. It is empty for other keys, and NULL for those of older
-- releases. orphaned: that node was deleted since, although another machine may have its name now.
ALTER TABLE namespace_keys
  ADD COLUMN made_on  VARCHAR(63) NULL DEFAULT NULL,
  ADD COLUMN orphaned BOOLEAN NOT NULL DEFAULT FALSE;

-- The IPv6 netblock of a network, if it has one.
ALTER TABLE networks ADD COLUMN netblock6 VARCHAR(43) NULL DEFAULT NULL;

-- Where the node answers public ports by IPv6, and all its IPv6 addresses, which guests must not reach.
ALTER TABLE nodes ADD COLUMN public_ip6 VARCHAR(45) NOT NULL DEFAULT '', ADD COLUMN addresses6 MEDIUMTEXT NULL DEFAULT NULL;

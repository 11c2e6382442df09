# SPDX-License-Identifier: Apache-2.0
"""Creates the rows of very many objects, as copies of one object of each kind. The daemon must not
run meanwhile. It reads all rows when it starts again."""

FAR = "far-away"  # the node of all instances; it does not exist, so that no node builds them


def uuid(kind, number="s.seq"):
    """SQL for the UUID of the n-th object of a kind, which is a hexadecimal digit."""
    return f"CONCAT('{kind * 8}-0000-4000-8000-', LPAD(LOWER(HEX({number})), 12, '0'))"


class Crowd:
    """Copies of one instance that has an interface, and of the objects around it."""

    def __init__(self, node):
        self.node = node

    def sql(self, statement):
        return self.node.bed.sql(self.node.database, statement)

    def copy(self, table, which, numbers, **changes):
        """Copies one row, once for each number from the first to the last of `numbers`. `changes`
        are SQL expressions for columns. They can use the number as `s.seq`."""
        columns = [row[0] for row in self.sql(f"SHOW COLUMNS FROM {table}")]
        # Old times, because otherwise the daemon would read all rows as new for half a minute.
        changes = {"changed_at": "'2020-01-01'", **changes}
        values = ", ".join(changes.get(name, f"t.{name}") for name in columns)
        self.sql(f"INSERT INTO {table} ({', '.join(columns)}) SELECT {values}"
                 f" FROM {table} t JOIN seq_{numbers[0]}_to_{numbers[1]} s WHERE t.{which}")

    def analyze(self):
        """A server updates its statistics by itself, but only a while after the rows have come."""
        self.sql(f"ANALYZE TABLE {', '.join(name for name, in self.sql('SHOW TABLES'))}")

    def add_node(self, name, heartbeat="t.heartbeat + 1e6"):
        """Adds a node that does not exist."""
        self.copy("nodes", f"name = '{self.node.name}'", (1, 1), name=f"'{name}'", heartbeat=heartbeat, gossip_port="1")

    def send_far(self, instance):
        """Moves the instance to a node that does not exist, before it is copied."""
        self.add_node(FAR)
        self.sql(f"UPDATE instances SET node = '{FAR}', state = 'created', power_state = 'on'"
                 f" WHERE uuid = '{instance['uuid']}'")

    def copy_networks(self, network, numbers):
        self.copy("networks", f"uuid = '{network}'", numbers, uuid=uuid("a"),
                  name="CONCAT('net-', s.seq)", vni="s.seq")

    def copy_instances(self, instance, numbers, network="t.network_uuid", **changes):
        """Copies an instance with its disks, interfaces and addresses, from 10.0.1.0 on. `network` and `changes` are
        SQL expressions."""
        of_one = f"instance_uuid = '{instance['uuid']}'"
        interface = instance["interfaces"][0]["uuid"]
        address = "INET_ATON('10.0.1.0') + s.seq"
        self.copy("instances", f"uuid = '{instance['uuid']}'", numbers, uuid=uuid("b"),
                  name="CONCAT('vm-', s.seq)", lineage=uuid("b"), **changes)
        self.copy("instance_disks", of_one, numbers, instance_uuid=uuid("b"))
        self.copy("interfaces", of_one, numbers, uuid=uuid("c"), instance_uuid=uuid("b"), network_uuid=network,
                  mac="CONCAT('02:00:00:01:', LPAD(HEX(s.seq DIV 256), 2, '0'), ':',"
                      " LPAD(HEX(s.seq MOD 256), 2, '0'))", ipv4=f"INET_NTOA({address})")
        self.copy("addresses", f"owner_uuid = '{interface}'", numbers, address=address,
                  owner_uuid=uuid("c"), network_uuid=network)

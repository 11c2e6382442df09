# SPDX-License-Identifier: Apache-2.0
"""Tests with real packets who reaches a guest, and what it reaches: isolated networks, `internet` and `from`. The host
`infra` has all outside addresses. test_restrictions has the requests, and test_connections the flows that move."""

import dataclasses
import itertools
import pathlib
import tempfile
import time
from collections.abc import Callable

import yaml

from support import manual, packets, stand_ins
from support.cluster import ROOT, Node, cluster, slow, wait_for
from support.dual_stack import LAN, OTHER_SERVER, SERVER, DualStack, address_of

OFFICE, STRANGER = "198.51.100.10", "198.51.100.20"
OFFICE6, STRANGER6 = SERVER, OTHER_SERVER
MIRROR, BMC, BMC6 = "10.55.0.7", "10.55.0.8", "fd55::8"
FLOATING_NETWORK = "203.0.113.0/24"  # It is public, so only its own rule keeps it out of the internet.
ROUTER_MAC = "025346475701"
PUBLISHED, PUBLIC, PUBLIC_WITHOUT_IPV6, OF_GROUP, FOR_GUESTS, FOR_ALL = range(21701, 21707)
ARRIVES, IS_STOPPED = True, False
ROUNDS = itertools.count()


@dataclasses.dataclass(frozen=True)
class Row:
    sender: str
    path: str
    receiver: str
    arrives: bool
    packets: tuple[str, ...]  # as packets.SEND reads them, without their tags


def to(address: str, port: int = 9, source: str = "") -> tuple[str, ...]:
    return tuple(f"{kind},{source},{address},{port}" for kind in ("udp", "tcp"))


def frame(destination: str, source: str, rest: str) -> tuple[str, ...]:
    return (f"frame,{destination}{source}{rest}".replace(":", ""),)


class PacketTest(DualStack):
    """Guests whose names end in 2 are on the last node, and all others on the first."""

    hosts: tuple[str, ...] = ("h1", "h2")

    @classmethod
    def setUpClass(cls) -> None:
        bed = cluster().bed
        infra = bed.settings["BED_INFRA"]
        cls.publish_address = f"{infra.rpartition('.')[0]}.171"
        cls.options = {"FLOATING_NETWORK": FLOATING_NETWORK, "PUBLISH_ADDRESS": cls.publish_address, **cls.options}
        cls.change(bed, "infra", "route", f"{FLOATING_NETWORK} dev under")
        for address in (OFFICE, STRANGER, MIRROR, BMC, f"{BMC6}/128"):
            cls.change(bed, "infra", "address", f"{address} dev lo")
        for host in cls.hosts:
            cls.change(bed, host, "route", f"default via {infra} metric 171")
        super().setUpClass()
        bed.sql(cls.database, f"INSERT INTO cluster VALUES ('public_ports', '{PUBLIC}-{FOR_ALL}')")
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.places: dict[str, packets.Place] = {"outside": ("infra",)}
        cls.nics: dict[str, dict] = {}
        cls.heard: dict[str, Callable[[], set[str]]] = {
            "outside": cls.enterClassContext(packets.capture(bed, ("infra",), "under", cls.folder / "outside"))}

    @classmethod
    def change(cls, bed, host: str, kind: str, words: str) -> None:
        bed.run(host, "ip", kind, "replace", *words.split())
        cls.addClassCleanup(bed.run, host, "ip", kind, "del", *words.split())

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        self.addCleanup(self.delete_all)

    # ---- guests ----------------------------------------------------------------------------------

    def attach(self, node: Node, name: str, network: dict, nic: dict) -> None:
        self.enterContext(stand_ins.attached(node, name, network, nic))
        self.nics[name], self.places[name] = nic, (node.host, "ip", "netns", "exec", name)
        self.heard[name] = self.enterContext(packets.capture(self.bed, self.places[name], "eth0", self.folder / name))

    def add_guests(self, network: dict, *names: str) -> None:
        """They have blank disks, so the guests themselves send nothing."""
        nodes = [self.nodes[-1 if name.endswith("2") else 0] for name in names]
        for name, node in zip(names, nodes):
            self.client.create(name, placed_on=node.name, network=[{"network_uuid": network["uuid"]}])
        for name, node in zip(names, nodes):
            nic, = self.client.wait(name, "created")["interfaces"]
            self.client.call("POST", f"/instances/{name}/poweroff")
            self.attach(node, name, network, nic)

    def add_group(self, network: dict, **more: int) -> None:
        self.client.call("POST", "/groups", {
            "name": "member", "ready": "created", "ports": [{"port": OF_GROUP, "from": [OFFICE], **more}],
            "instance": {"cpus": 1, "memory": 64, "disk": [{"size": 1}], "network": [{"network_uuid": "plain"}]}})
        self.addCleanup(lambda: self.network_node().client().call("DELETE", "/groups/member"))
        wait_for(lambda: self.client.call("GET", "/groups/member")["complete"], 60, "the group is complete")
        member = self.client.show("member-1")
        self.attach(self.node_named(member["node"]), "member", network, member["interfaces"][0])

    def float(self, name: str, *flags: str) -> str:
        self.nics[name]["floating"] = self.sf("instance", "float", name, *flags).strip()
        return self.nics[name]["floating"]

    def limit_all_ports(self, name: str, sources: str) -> str:
        """Gives a guest an address as only 0.6.0 made them: with sources, and all ports open."""
        self.float(name, "--ports", "all")
        self.bed.sql(self.database, "UPDATE interfaces SET floating_from = '192.0.2.1/32', version = version + 1"
                                    f" WHERE uuid = '{self.nics[name]['uuid']}'")
        return self.float(name, "--from", sources)

    def build(self) -> None:
        self.jobs = self.network("jobs", isolated=True)
        self.plain = self.network("plain")
        self.add_guests(self.jobs, "job", "near", "far2")
        self.add_guests(self.network("bare", isolated=True, provide_nat=False), "cell", "cell2")
        self.add_guests(self.plain, "web2", "mate", "friend")
        self.add_group(self.plain)

        jobs_gateway = self.jobs["floating_gateway"]
        near = self.limit_all_ports("near", f"{OFFICE},{jobs_gateway}")
        self.float("far2", "--ports", "9", "--from", f"{OFFICE},{jobs_gateway}")
        friend = self.float("friend", "--ports", "all")
        self.sf("network", "reach", "jobs", f"internet,{MIRROR},{near}")
        private = f"{self.plain['netblock']},{self.plain['netblock6']},{self.jobs['netblock6']}"
        nodes6 = ",".join(self.addresses)
        for port, *flags in ((PUBLISHED, "--from", f"{OFFICE},{friend},{private}"),
                             (PUBLIC, "--public", "--from", f"{OFFICE},{OFFICE6},{friend},{private}"),
                             (PUBLIC_WITHOUT_IPV6, "--public", "--from", "0.0.0.0/0"),
                             (FOR_GUESTS, "--public", "--from", f"{jobs_gateway},{nodes6}")):
            self.sf("instance", "publish", "web2", str(port), *flags)
        self.sf("instance", "publish", "far2", str(FOR_ALL), "--public")

    # ---- the table -------------------------------------------------------------------------------

    def between_neighbours(self, sender: str, receiver: str, arrives: bool) -> list[Row]:
        own, other = self.nics[sender], self.nics[receiver]
        arp = "0806 0001 0800 06 04 0001 {} {} 000000000000 {}".format(
            own["macaddr"], *(bytes(map(int, nic["ipv4"].split("."))).hex() for nic in (own, other))).replace(" ", "")
        # Without these entries, a packet would already end for lack of an ARP reply.
        self.bed.run(*self.places[sender], "sh", "-ec", "".join(
            f"ip neighbour replace {other[family]} lladdr {other['macaddr']} dev eth0;" for family in ("ipv4", "ipv6")))
        return [Row(sender, path, receiver, arrives, sent) for path, sent in {
            "ARP": frame("ff" * 6, own["macaddr"], arp),
            "IPv4": to(other["ipv4"]),
            "IPv6": to(other["ipv6"]),
            "IPv4 broadcast": to("10.0.0.255")[:1],
            "IPv6 multicast": to("ff02::1%eth0", source=own["ipv6"])[:1]}.items()]

    def through_the_router(self, sender: str, receiver: str, arrives: bool) -> list[Row]:
        other = self.nics[receiver]
        self.bed.run(*self.places[sender], "sh", "-ec", f"ip route replace {other['ipv4']} via 10.0.0.1;"
                                                        f"ip route replace {other['ipv6']} via fe80::1 dev eth0")
        return [Row(sender, f"{family} through the router", receiver, arrives, to(other[family]))
                for family in ("ipv4", "ipv6")]

    def isolation_rows(self) -> list[Row]:
        job, near, far = (self.nics[name] for name in ("job", "near", "far2"))
        return [
            *self.between_neighbours("mate", "web2", ARRIVES),
            *self.between_neighbours("job", "near", IS_STOPPED),
            *self.between_neighbours("job", "far2", IS_STOPPED),
            *self.between_neighbours("cell", "cell2", IS_STOPPED),
            *self.through_the_router("near", "job", IS_STOPPED),
            *self.through_the_router("far2", "job", IS_STOPPED),
            *self.through_the_router("cell2", "cell", IS_STOPPED),
            *(Row("job", "as the router", name, IS_STOPPED, frame(nic["macaddr"], ROUTER_MAC, "88b6" + "00" * 46))
              for name, nic in (("near", near), ("far2", far))),
            Row("job", "floating address in its reach", "near", ARRIVES, to(near["floating"])),
            Row("job", "floating address beyond its reach", "far2", IS_STOPPED, to(far["floating"])),
            Row("job", "port beyond its reach", "far2", IS_STOPPED, to(self.jobs["floating_gateway"], FOR_ALL)),
            Row("far2", "floating address, as another source", "near", IS_STOPPED, to(near["floating"])),
            *(Row(f"router of {network}", family, name, ARRIVES, to(self.nics[name][family]))
              for network, name in (("jobs", "job"), ("bare", "cell"), ("bare", "cell2"))
              for family in ("ipv4", "ipv6")),
            Row("router of jobs", "IPv4 broadcast", "job", ARRIVES, to("10.0.0.255", source="10.0.0.1")[:1]),
            Row("near", "from its own address", "outside", ARRIVES, to(OFFICE, source=near["ipv4"])),
            Row("job", "from its own address", "outside", ARRIVES, to(OFFICE6, source=job["ipv6"]))]

    def reach_rows(self) -> list[Row]:
        closed = (to(BMC), to(BMC6), to(self.infra), to(f"{LAN}:254"))
        return [
            *(Row("mate", sent[0], "outside", ARRIVES, sent) for sent in closed),
            *(Row(name, sent[0], "outside", IS_STOPPED, sent) for name in ("job", "far2") for sent in closed),
            *(Row(name, address, "outside", ARRIVES, to(address))
              for name in ("job", "far2") for address in (STRANGER, STRANGER6, MIRROR)),
            *(Row(name, sent[0], "outside", ARRIVES, sent)
              for name in ("job", "far2") for sent in (to(OFFICE, 53), to(OFFICE6, 853))),
            Row("job", "another floating address", "friend", IS_STOPPED, to(self.nics["friend"]["floating"])),
            Row("mate", "another floating address", "friend", ARRIVES, to(self.nics["friend"]["floating"]))]

    def source_rows(self) -> list[Row]:
        gateway, nodes = self.plain["floating_gateway"], [self.bed.address(node.host) for node in self.running()]
        nodes6 = [address_of(node.host) for node in self.running()]
        ways = [("near", self.nics["near"]["floating"], 9), ("far2", self.nics["far2"]["floating"], 9),
                *((name, address, port) for name, port in (("web2", PUBLISHED), ("web2", PUBLIC), ("member", OF_GROUP))
                  for address in (gateway, self.publish_address)),
                *(("web2", address, PUBLIC) for address in nodes)]
        rows = [Row("outside", f"{source} to {address}:{port}", name, arrives, to(address, port, source))
                for name, address, port in ways for source, arrives in ((OFFICE, ARRIVES), (STRANGER, IS_STOPPED))]
        rows += [Row("outside", f"{source} to {address}:{port}", "web2", arrives, to(address, port, source))
                 for addresses, source, port, arrives in (
                     (nodes6, OFFICE6, PUBLIC, ARRIVES), (nodes6, STRANGER6, PUBLIC, IS_STOPPED),
                     (nodes6, OFFICE6, PUBLIC_WITHOUT_IPV6, IS_STOPPED),
                     (nodes, STRANGER, PUBLIC_WITHOUT_IPV6, ARRIVES))
                 for address in addresses]
        # The lists have the private addresses of all these guests, but the outside address only of `friend`.
        rows += [Row(name, f"{address}:{port}", "web2", arrives, to(address, port))
                 for name, arrives in (("friend", ARRIVES), ("mate", IS_STOPPED))
                 for address, port in ((gateway, PUBLISHED), (self.publish_address, PUBLISHED), (nodes[0], PUBLIC))]
        return [*rows, Row("mate", "IPv6, as the network node", "web2", ARRIVES, to(nodes6[0], FOR_GUESTS)),
                Row("mate", "IPv6, as itself", "web2", IS_STOPPED, to(nodes6[0], PUBLIC)),
                Row("mate", "a port of another network", "far2", ARRIVES, to(nodes[0], FOR_ALL)),
                Row("mate", "a restricted address of another network", "near", IS_STOPPED,
                    to(self.nics["near"]["floating"]))]

    # ---- running it ------------------------------------------------------------------------------

    def running(self) -> list[Node]:
        return [node for node in self.nodes if node.running()]

    def network_node(self) -> Node:
        return wait_for(lambda: [node for node in self.running() if node.figure("network_services_serving")], 60,
                        "a node serves the networks")[0]

    def find_routers(self) -> None:
        holder = self.network_node()
        for network in self.client.call("GET", "/networks"):
            if network["vxid"]:
                pid = wait_for(lambda uuid=network["uuid"]: self.bed.run(
                    holder.host, "sh", "-c", f"pgrep -f '^[^ ]*dnsmasq.*{uuid}'; true").split(), 60, "it is served")[0]
                self.places[f"router of {network['name']}"] = holder.host, "nsenter", f"--net=/proc/{pid}/ns/net"

    def send(self, rows: list[Row]) -> dict[str, Row]:
        """Sends each packet once, and returns the rows by the tags of their packets."""
        number = next(ROUNDS)
        tagged = {f"{number}.{i}.{j}": (row, packet)
                  for i, row in enumerate(rows) for j, packet in enumerate(row.packets)}
        for sender in dict.fromkeys(row.sender for row in rows):
            packets.send(self.bed, self.places[sender],
                         [f"{tag},{packet}" for tag, (row, packet) in tagged.items() if row.sender == sender])
        return {tag: row for tag, (row, _) in tagged.items()}

    def check(self, rows: list[Row], is_settled: bool = True) -> None:
        """Repeats all rows until the permitted packets of two whole rounds have arrived. No other packet may arrive,
        not even in the earlier rounds if the rules were already stored."""
        sent: dict[str, Row] = {}
        lost: set[Row] = set()

        def has_arrived() -> bool:
            latest = self.send(rows)
            sent.update(latest)
            for _ in range(20):
                heard = {name: self.heard[name]() for name in {row.receiver for row in rows}}
                lost.clear()
                lost.update(row for tag, row in latest.items() if row.arrives and tag not in heard[row.receiver])
                if not lost:
                    break
                time.sleep(0.05)
            return not lost

        wait_for(has_arrived, 60, "the permitted packets arrive", lambda: "\n".join(map(str, lost)))
        if not is_settled:
            sent.clear()
        wait_for(has_arrived, 60, "the permitted packets arrive", lambda: "\n".join(map(str, lost)))
        heard = {name: self.heard[name]() & sent.keys() for name in {row.receiver for row in rows}}
        self.assertEqual(set(), {row for tag, row in sent.items() if not row.arrives and tag in heard[row.receiver]})
        for name in {"job", "near", "far2", "cell", "cell2"} & heard.keys():
            overheard = {row for row in map(sent.get, heard[name])
                         if name not in (row.sender, row.receiver) and not row.path.endswith("broadcast")}
            self.assertEqual(set(), overheard, f"{name} got the packets of others")

    def check_table(self, **how: bool) -> None:
        self.find_routers()
        self.check([*self.isolation_rows(), *self.reach_rows(), *self.source_rows()], **how)

    def forget_addresses(self) -> None:
        """With this ageing time, a bridge floods every frame. Other networks would show them to all their guests."""
        for network, host in itertools.product(self.client.call("GET", "/networks"), self.hosts):
            if network.get("isolated"):
                self.bed.run(host, "ip", "link", "set", f"br-vxlan-{network['vxid']:06x}", "type", "bridge",
                             "ageing_time", "0", "fdb_flush")

    def replace_gateways(self) -> None:
        holder = self.network_node()
        self.wait_successors(holder)
        holder.stop()
        if not self.running():
            holder.start()
        self.network_node()
        if not holder.running():
            holder.start()


class AcrossTwoNodes(PacketTest):
    prefix, port = "isolation", 21710

    def test_each_packet_arrives_or_is_stopped(self) -> None:
        self.build()
        with self.subTest("at first"):
            self.check_table(is_settled=False)
        self.replace_gateways()
        with self.subTest("after a takeover"):
            self.check_table()
        self.forget_addresses()
        with self.subTest("after the bridges have forgotten all addresses"):
            self.check_table()
        with self.subTest("all names resolve"):
            self.assertIn(SERVER, self.bed.run(*self.places["job"], "sh", "-c",
                                               "busybox nslookup -type=aaaa six.example 10.0.0.1; true"))

    @slow
    def test_the_port_that_a_guest_calls_decides_whether_a_neighbour_is_a_resolver(self) -> None:
        jobs = self.network("jobs", isolated=True)
        gateway = jobs["floating_gateway"]
        self.add_guests(jobs, "job", "near")
        self.sf("network", "reach", "jobs", gateway)
        for port in ("53:5353", "5353:53"):
            self.sf("instance", "publish", "near", port)
        self.check([Row("job", "to 53", "near", IS_STOPPED, to(gateway, 53)),
                    Row("job", "to 5353", "near", ARRIVES, to(gateway, 5353))], is_settled=False)

    def test_a_tenant_narrows_the_internet_but_opens_no_floating_address(self) -> None:
        self.add_guests(self.network("narrow"), "tenant")
        self.add_guests(self.network("other"), "other2")
        floating = self.float("other2", "--ports", "9")
        self.addCleanup(self.sf, "namespace", "reach", "system", "all")
        self.sf("network", "reach", "narrow", f"8.0.0.0/5,{OFFICE},{FLOATING_NETWORK}")
        self.sf("namespace", "reach", "system", f"internet,{MIRROR}")
        self.check([Row("tenant", "listed", "outside", ARRIVES, to(OFFICE)),
                    Row("tenant", "an exception of the namespace", "outside", ARRIVES, to(MIRROR)),
                    Row("tenant", "not listed", "outside", IS_STOPPED, to(STRANGER)),
                    Row("tenant", "private", "outside", IS_STOPPED, to(BMC)),
                    Row("tenant", "floating", "other2", IS_STOPPED, to(floating)),
                    Row("outside", "floating", "other2", ARRIVES, to(floating))], is_settled=False)

    def test_a_port_opens_only_the_protocol_that_it_names(self) -> None:
        gateway = self.network("front")["floating_gateway"]
        self.add_guests(self.client.call("GET", "/networks/front"), "box")
        floating = self.float("box", "--ports", "7/tcp,8/udp,9", "--from", OFFICE)
        self.sf("instance", "publish", "box", f"{PUBLISHED}/tcp", "--from", OFFICE)
        self.sf("instance", "publish", "box", f"{PUBLIC}/udp", "--public")
        for protocol in ("tcp", "udp"):
            self.sf("instance", "publish", "box", f"{FOR_ALL}/{protocol}", "--public")
        node, node6 = self.bed.address("h2"), address_of("h2")

        def rows(of_last_port: str) -> list[Row]:
            ways = ((floating, 7, "tcp"), (floating, 8, "udp"), (floating, 9, "tcp udp"),
                    (gateway, PUBLISHED, "tcp"), (self.publish_address, PUBLISHED, "tcp"),
                    *((address, port, protocols) for address in (gateway, node, node6)
                      for port, protocols in ((PUBLIC, "udp"), (FOR_ALL, of_last_port))))
            # The fixed source port keeps the datagrams of all rounds in one flow.
            return [Row("outside", sent, "box", kind in protocols, (sent,))
                    for address, port, protocols in ways for kind, source_port in (("tcp", ""), ("udp", ",4000"))
                    for sent in [f"{kind},{OFFICE6 if ':' in address else OFFICE},{address},{port}{source_port}"]]

        self.check(rows("tcp udp"), is_settled=False)
        self.sf("instance", "unpublish", "box", f"{FOR_ALL}/udp")
        self.sf("instance", "publish", "box", str(OF_GROUP))  # It works only when the gateway has all changes.
        self.check([*rows("tcp"), Row("outside", "the last change", "box", ARRIVES, to(gateway, OF_GROUP))],
                   is_settled=False)

    def test_a_range_opens_both_ends_to_its_sources_and_nothing_beside_it(self) -> None:
        plain = self.network("plain")
        self.add_guests(plain, "box", "web2")
        self.add_group(plain, port=24000, last_port=24999)
        floating = self.float("box", "--ports", "7000-7999,7500,60000-61000/udp", "--from", OFFICE)
        self.sf("instance", "publish", "web2", "22000-22999", "--from", OFFICE)
        self.sf("instance", "publish", "web2", "23000:22500", "--from", OFFICE)
        self.sf("instance", "publish", "box", f"{PUBLIC + 1}-{PUBLIC + 3}", "--public",
                "--from", f"{OFFICE},{OFFICE6}")
        self.assertIn("cannot be public", self.client.refused(
            409, "POST", "/instances/box/ports", {"port": FOR_ALL, "last_port": FOR_ALL + 1, "public": True}))
        shared = (plain["floating_gateway"], self.publish_address)
        nodes = [find(host) for host in self.hosts for find in (self.bed.address, address_of)]
        ranges = (("box", [floating], 7000, 7999, "tcp udp"), ("box", [floating], 60000, 61000, "udp"),
                  ("web2", shared, 22000, 23000, "tcp udp"), ("member", shared, 24000, 24999, "tcp udp"),
                  ("box", [*shared, *nodes], PUBLIC + 1, PUBLIC + 3, "tcp udp"))
        rows = [Row("outside", sent, name, is_listed and first <= port <= last and sent[:3] in protocols, (sent,))
                for name, addresses, first, last, protocols in ranges for address in addresses
                for source, is_listed in zip((OFFICE6, STRANGER6) if ":" in address else (OFFICE, STRANGER),
                                             (True, False))
                for port in {first - 1, first, last - 1, last, last + 1} for sent in to(address, port, source)]
        # A guest picks the ports of its own queries from 32768 on.
        rows += [Row("box", f"from {own} to {peer}:{port}", "outside", arrives, (f"udp,,{peer},{port},{own}",))
                 for own, peer, port, arrives in ((60500, STRANGER, 123, ARRIVES), (60500, STRANGER, 4000, IS_STOPPED),
                                                  (60500, OFFICE, 4000, ARRIVES), (7600, STRANGER, 123, IS_STOPPED),
                                                  (61001, STRANGER, 4000, ARRIVES))]
        self.check(rows, is_settled=False)

    def test_three_tiers(self) -> None:
        lab = yaml.safe_load(manual.examples("Three tiers")[0].replace("203.0.113.0/24", OFFICE))
        for instance in lab["instances"]:
            del instance["image"]
            instance.update(cpus=1, memory=64, disk=[{"size": 1}])
        (self.folder / "tiers.yaml").write_text(yaml.safe_dump(lab))
        self.sf("apply", str(self.folder / "tiers.yaml"))
        networks = {one["uuid"]: one for one in self.client.call("GET", "/networks")}
        for instance in self.client.call("GET", "/instances"):
            for nic in instance["interfaces"]:
                network = networks[nic["network_uuid"]]
                self.attach(self.node_named(instance["node"]), f"{instance['name']}-{network['name']}", network, nic)
        self.check([
            Row("outside", "the office", "proxy-front", ARRIVES, to(self.publish_address, 443, OFFICE)),
            Row("outside", "a stranger", "proxy-front", IS_STOPPED, to(self.publish_address, 443, STRANGER)),
            *(Row(sender, "its address", receiver, arrives, to(self.nics[receiver]["ipv4"]))
              for sender, receiver, arrives in (("proxy-front", "app-front", ARRIVES),
                                                ("app-back", "data-back", ARRIVES),
                                                ("proxy-front", "data-back", IS_STOPPED)))], is_settled=False)


@slow
class OnOneNode(AcrossTwoNodes):
    """An operator's guest.nft passes everything here, and their gateway.nft also forwards between neighbours."""

    prefix, port = "isolation1", 21720
    hosts = ("h1",)
    options = {"TEMPLATE_PATH": "/srv/isolation"}

    @classmethod
    def make(cls, host: str, name: str) -> Node:
        folder = cls.bed.disk(host) / "srv/isolation"
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "guest.nft").write_text(
            'add table netdev {{table}}\nadd chain netdev {{table}} {{tap}}\ndelete chain netdev {{table}} {{tap}}\n'
            'table netdev {{table}} { chain {{tap}} {\ncomment "{{mark}}"\n'
            'type filter hook ingress device "{{tap}}" priority 0; accept; }; }\n')
        gateway = (ROOT / "templates/gateway.nft").read_text()
        (folder / "gateway.nft").write_text(gateway.replace("policy drop", "policy accept"))
        return super().make(host, name)

    def test_a_node_without_its_database_still_isolates(self) -> None:
        node, = self.nodes
        self.add_guests(self.network("jobs", isolated=True), "job")
        cache = node.storage / "picture.json"
        wait_for(lambda: cache.exists() and self.nics["job"]["uuid"] in cache.read_text(), 60, "it is saved")
        self.bed.hosts("cut", node.host, "infra", "--port", "3306")
        self.addCleanup(wait_for, lambda: self.client.request("POST", "/instances/job/poweroff").status == 200, 60,
                        "the database is back")
        self.addCleanup(self.bed.hosts, "heal", node.host)
        node.kill()
        node.start()
        table = f"table netdev shakenfist_{self.cluster_id[:8]}"
        self.bed.run(node.host, "nft", f"delete {table}")
        wait_for(lambda: "_to_guest" in self.bed.run(node.host, "sh", "-c", f"nft list {table}; true"), 30,
                 "the filter is loaded again", node.tail)


@slow
class WithoutMasquerading(PacketTest):
    """The floating addresses are on the LAN of the hosts, so the outside sees them as the source of a guest."""

    prefix, port = "isolation2", 21730

    @classmethod
    def setUpClass(cls) -> None:
        cls.options = {"FLOATING_NETWORK": f"{cluster().bed.settings['BED_INFRA'].rpartition('.')[0]}.192/28"}
        super().setUpClass()

    def test_datagrams_of_the_guest_do_not_let_a_removed_client_back_in(self) -> None:
        """The guests send first in each round, so a new gateway takes each flow for one of theirs."""
        self.add_guests(self.network("front"), "whole", "partly")
        whole = self.limit_all_ports("whole", f"{OFFICE},{STRANGER}")
        partly = self.float("partly", "--ports", "22")
        self.sf("instance", "publish", "partly", str(PUBLISHED), "--from", OFFICE)

        def flows(client: str, arrives: bool) -> list[Row]:
            ports = (5000, 51820)
            return [Row("whole", "UDP", "outside", ARRIVES, tuple(f"udp,,{client},7,{port}" for port in ports)),
                    Row("whole", f"ESP to {client}", "outside", arrives, (f"esp,,{client},0",)),
                    *(Row("outside", sent, "whole", arrives, (sent,))
                      for sent in (*(f"udp,{client},{whole},{port},7" for port in ports), f"esp,{client},{whole},0"))]

        self.check([*flows(OFFICE, ARRIVES), *flows(STRANGER, ARRIVES)], is_settled=False)
        self.float("whole", "--from", f"{OFFICE},{MIRROR}")
        rows = [*flows(OFFICE, ARRIVES), *flows(MIRROR, ARRIVES), *flows(STRANGER, IS_STOPPED),
                Row("outside", "a new source", "whole", ARRIVES, to(whole, source=MIRROR)),
                *(Row("partly", f"from its port to {client}", "outside", arrives, (f"udp,,{client},7,{PUBLISHED}",))
                  for client, arrives in ((OFFICE, ARRIVES), (STRANGER, IS_STOPPED))),
                Row("partly", "from another port", "outside", ARRIVES, to(STRANGER)),
                Row("outside", "its open port", "partly", ARRIVES, to(partly, 22, STRANGER))]
        with self.subTest("at the same gateway"):
            self.check(rows, is_settled=False)
        self.replace_gateways()
        with self.subTest("at a new gateway"):
            self.check(rows)
        self.assertEqual([whole], self.call(self.places["whole"], self.infra, kind="udp"), "it gets answers")

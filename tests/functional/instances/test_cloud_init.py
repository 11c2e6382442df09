# SPDX-License-Identifier: Apache-2.0
"""A Debian with its own cloud-init, in a network that reaches nothing: the config drive, our agent on it, and the ways
in. It boots once, as the member of a group, which a runner with an empty home then takes by the manual's recipe."""

import json
import os
import re
import shlex

from support import manual
from support.cluster import LONG, gate, slow, wait_for
from support.debian_case import BOOT_SECONDS, DebianTest
from support.run_case import without_waits

pytestmark = gate
CONFIG = """#cloud-config
user: {name: alice, shell: %s}
bootcmd: [echo booted >>/run/from-user-data]
runcmd: [echo ran >>/run/from-user-data]
"""
ACCEPT_DAD = "cat /proc/sys/net/ipv6/conf/e*/accept_dad"
COPIED = 100 << 20 if LONG else 5 << 20


class Debian13(DebianTest):
    login_shell, other_shell = "/usr/bin/fish", "/usr/bin/tcsh"
    takes_domain_from_dhcp = False  # The manual says so of systemd-networkd.

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.client.call("POST", "/networks", {"name": "shut", "netblock": "10.3.0.0/24", "provide_dhcp": True,
                                              "provide_nat": False, "provide_dns": True})
        cls.client.call("POST", "/networks/shut/dns", {"name": "peer", "value": "10.3.0.77"})
        (cls.folder / "config").write_text(CONFIG % cls.login_shell)
        create, job = (shlex.join(words) for words in manual.commands("CI jobs"))
        # The owner's key has none of the names that ssh tries by itself.
        cls.shell(f"""mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -C me@functional -f .ssh/work
            {create.replace('debian:13', cls.debian).replace('sf-jobs --keep 3', 'shut --keep 1')} \\
                --memory 512 -u ../config --async continue""")
        member = wait_for(lambda: cls.client.call("GET", "/instances"), 60, "the member exists")[0]["uuid"]
        cls.wait_login(member, boot="configuring", from_agent=True)
        cls.early_take = cls.client.request("POST", "/groups/ci/take", {"name": "early"})
        # Without room in the quota, the group boots no second machine.
        cls.admin.call("PUT", f"/auth/namespaces/{cls.client.namespace}/limits", {"cpus": 1})
        cls.job = cls.shell(f"""echo 'mkdir -p build; id -un >build/report; echo "$TOKEN"; cat /run/from-user-data
            test -e /run/cloud-init/result.json' >ci.sh
            TOKEN="it's secret" {job.replace(' -- ', ' --keep --name box -e TOKEN -- ')}
            cat build/report; sf group delete ci""", home="runner")
        cls.admin.call("PUT", f"/auth/namespaces/{cls.client.namespace}/limits", {"cpus": None})

    def check_agent(self, name):
        data = os.urandom(300_000)
        (self.folder / "data").write_bytes(data)
        self.assertEqual("root\n", self.shell(f"""sf instance execute {name} id -un; rm -f back
            sf instance upload {name} ../data /srv/data; sf instance download {name} /srv/data back"""))
        self.assertEqual(data, (self.folder / "owner/back").read_bytes())

    def test_the_job_ran_as_the_user_of_the_user_data_when_cloud_init_was_done(self):
        self.assertEqual((503, "no_member_ready"), (self.early_take.status, self.early_take.json.get("reason")))
        self.assertRegex(self.job, "\nit's secret\nbooted\nran\nalice\n$")

    def test_cloud_init_took_host_name_and_key_and_has_no_complaint(self):
        said = self.shell("""sf instance execute box 'hostname; cat /run/cloud-init/cloud-id ~alice/.ssh/authorized_keys
            cat /run/cloud-init/status.json'""")
        self.assertRegex(said, r"\Aci-1\n(openstack|configdrive)\nssh-ed25519 \S+ me@functional\n")
        self.assertNotRegex(said, "WARNING|ERROR")

    def test_a_member_skips_duplicate_address_detection(self):
        self.assertEqual({"0"}, set(self.shell(f"sf instance execute box '{ACCEPT_DAD}'").split()))

    def test_the_api_shows_the_login(self):
        # Debian 12 also makes a DSA key, which its server does not use.
        keys = self.shell("""sf instance execute box 'cat /etc/ssh/ssh_host_*_key.pub' |
            grep -v ^ssh-dss | cut -d' ' -f1,2""").splitlines()
        self.assertEqual({"user": "alice", "host_keys": keys, "boot": "complete", "from_agent": True},
                         self.client.show("box")["login"])
        self.assertIn("ansible_user: alice\n", self.shell("sf inventory"))

    def test_the_agent_runs_commands_and_copies_files(self):
        self.check_agent("box")

    @slow
    def test_a_command_gets_input_and_is_killed_at_its_time_limit_or_by_ctrl_c(self):
        self.assertEqual("42\nbegun\n124\n130\nnone\n", self.shell("""
            echo 'print(6 * 7)' | sf instance execute --stdin --timeout 10m box python3 -
            sf instance execute --timeout 20s box 'echo begun; sleep 901 & sleep 901' 2>/dev/null || echo $?
            env --default-signal=INT sf instance execute --timeout 1h box 'sleep 902 & sleep 902' 2>/dev/null &
            for i in $(seq 600); do sf instance operations box | grep -q executing && break; sleep 0.2; done
            kill -INT $!; wait $! || echo $?
            sf instance execute box 'for i in $(seq 60); do pgrep -x sleep >/dev/null || exec echo none; sleep 1; done'
            """))

    def test_the_agent_outlives_a_lack_of_memory_and_refuses_a_restart(self):
        self.assertEqual("137\nactive\n", self.shell("""sf instance execute box 'exec 2>/dev/null
            systemctl set-property --runtime sf-guest-agent MemoryMax=80M; tail /dev/zero; echo $?
            systemctl set-property --runtime sf-guest-agent MemoryMax=infinity
            systemctl restart sf-guest-agent || systemctl is-active sf-guest-agent'"""))

    def test_a_new_password_is_that_of_the_user_and_is_stored_nowhere(self):
        self.assertEqual("alice", json.loads(self.shell("sf --json instance password box"))["user"])
        password = self.shell("sf instance password box").strip()
        hashed = self.shell("sf instance execute box getent shadow alice").split(":")[1]
        self.assertEqual(hashed + "\n", self.shell(f"openssl passwd -6 -salt {hashed.split('$')[2]} {password}"))
        stored = [self.bed.sql(self.node.database, f"SELECT * FROM {table}")
                  for table in ("instances", "agent_operations", "events")]
        self.assertIn(hashed, str(stored[0]))
        self.assertNotIn(password, str(stored))
        self.assertNotIn(hashed, str(self.client.show("box")))

    def test_ssh_knows_host_key_user_and_key(self):
        self.assertEqual("alice\n", self.shell("sf ssh box id -un", home="runner"))
        self.assertEqual("alice\n", self.shell("sf instance ssh -l alice nobody@box id -un"))

    def test_full_names_resolve_and_short_ones_with_the_domain_of_dhcp(self):
        for name, resolves in (("peer.sf.internal", True), ("peer", self.takes_domain_from_dhcp)):
            said = self.shell(f"sf instance execute box getent hosts {name}", status=0 if resolves else 2)
            self.assertEqual(["10.3.0.77", "peer.sf.internal"] if resolves else [], said.split()[:2])

    def test_a_refused_login_is_no_status_of_a_command(self):
        said = self.shell("sf cp root@box:/etc/hostname .", status=1)
        self.assertRegex(said, "does not run commands as user root.*login as the user .alice")

    def test_a_guest_without_tar_is_named_as_the_cause(self):
        self.shell("sf instance execute box mv /usr/bin/tar /usr/bin/tar.away")
        self.addCleanup(self.shell, "sf instance execute box mv /usr/bin/tar.away /usr/bin/tar")
        self.assertIn("tar is not installed in the guest", self.shell("sf cp box:/etc/hostname .", status=1))

    def test_cp_and_scp_copy_both_ways(self):
        (self.folder / "owner/site").mkdir()
        (self.folder / "owner/site/data").write_bytes(os.urandom(COPIED))
        proxy = "Host *.sf\n  ProxyCommand sf instance forward $(basename %h .sf) 22 -\n"
        (self.folder / "owner/config").write_text(proxy)
        self.shell("""sf cp site box:/tmp
            scp -q -F config -i .ssh/work -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \\
                alice@box.sf:/tmp/site/data copied
            cmp site/data copied; sf cp box:/etc/os-release .; grep -q Debian os-release""")

    @slow
    def test_a_command_outlives_the_last_login_of_its_user(self):
        """logind cleans up after a user ten seconds after the last session."""
        self.assertEqual("before\nafter\n", self.shell("""
            sf instance execute box 'timeout 300 sh -c "until test -e /tmp/begun; do sleep 1; done"
                systemctl stop ssh; pkill sshd; sleep 20; systemctl start ssh; touch /tmp/back' >/dev/null 2>&1 &
            echo 'echo before; touch /tmp/begun; until test -e /tmp/back; do sleep 1; done; echo after; exit 7' |
                sf ssh --reconnect box sh""", status=7))

    @slow
    def test_ansible_runs_a_module(self):
        self.assertIn("rc=0 >>\nalice\n", self.shell("""sf inventory >hosts.yaml; export LC_ALL=C.UTF-8
            ANSIBLE_SSH_ARGS= setsid -w ansible -i hosts.yaml -T 120 --private-key .ssh/work -a 'id -un' box"""))

    @slow
    def test_then_ssh_waits_for_a_reboot_after_which_the_agent_is_back(self):
        boot = "sf ssh box cat /proc/sys/kernel/random/boot_id"
        before, after = self.shell(f"{boot}; sf instance reboot box; {boot}").split()
        self.assertNotEqual(before, after)
        self.check_agent("box")

    @slow
    def test_then_a_snapshot_has_its_own_keys_and_a_user_whom_cloud_init_gives_no_key(self):
        (self.folder / "other").write_text(f"#cloud-config\nusers: [{{name: bob, shell: {self.other_shell}}}]\n")
        self.shell("sf instance execute box sync; sf image save copy box")
        self.addCleanup(self.shell, "sf group delete copies; sf image delete copy")
        self.shell("sf group create copies label:copy --memory 512 -n shut -u ../other --ready agent", home="nobody")
        self.check_agent("copies-1")
        self.assertEqual(set(), set(self.client.show("copies-1")["login"]["host_keys"])
                         & set(self.client.show("box")["login"]["host_keys"]))
        said = self.shell("""sf run --from copies -l bob --out who -- sh -c 'id -un >who'
            cat who""", home="second runner")
        self.assertEqual("bob\n", without_waits(said))


@slow
class Debian12(Debian13):
    release = 12
    login_shell, other_shell = "/bin/bash", "/bin/sh"
    takes_domain_from_dhcp = True


@slow
class OwnUsers(DebianTest):
    def test_the_password_reaches_a_user_who_replaces_the_default_one(self):
        (self.folder / "users").write_text("#cloud-config\nusers: [{name: ann}]\n")
        made = self.shell(f"sf --simple instance create box {self.debian} --memory 512 -u ../users --password")
        password = re.search("(?m)^password:(.*)", made)[1]
        self.wait_login("box", boot="complete", user="ann")
        hashed = self.shell("sf instance execute box getent shadow ann").split(":")[1]
        self.assertEqual(hashed + "\n", self.shell(f"openssl passwd -6 -salt {hashed.split('$')[2]} {password}"))


@slow
class Copies(DebianTest):
    def identity(self, name):
        """Waits for the end of the boot. Returns the machine ID, the host key and the authorized keys."""
        self.assertFalse(self.wait_login(name, boot="complete", from_agent=True).get("error"))
        said = self.shell(f"""sf instance execute {name} 'cat /etc/machine-id /etc/ssh/ssh_host_ed25519_key.pub
            echo $(cut -d" " -f3 ~debian/.ssh/authorized_keys | sort); cat /run/cloud-init/status.json
            logger in this boot; journalctl --sync; journalctl -b -n 50'""")
        self.assertNotRegex(said.partition("\n}")[0], "WARNING|ERROR")
        self.assertIn("in this boot", said)
        return said.splitlines()[:3]

    def wait_ipv6(self, name):
        address = self.client.show(name)["interfaces"][0]["ipv6"]
        self.shell(f"""sf instance execute --timeout 2m {name} \
            'until ip -6 address | grep -q {address}/; do sleep 1; done'""")

    def test_a_clone_gets_its_own_machine_id_once_and_a_removed_key_stays_away(self):
        self.shell(f"""for name in ann bob; do ssh-keygen -q -t ed25519 -N '' -C $name -f $name; done
            sf network create both 10.4.0.0/24 --ipv6; cat ann.pub bob.pub >keys
            sf instance create box {self.debian} --memory 512 -n both -i keys""")
        source = self.identity("box")
        self.shell("""sf instance snapshot box monday; sf instance poweroff box
            sf instance create copy -I '' --snapshot box/monday""")
        copy = self.identity("copy")
        self.assertRegex(copy[0], "^[0-9a-f]{32}$")
        self.assertNotEqual(source[0], copy[0])
        self.assertEqual("ann bob", copy[2])
        self.wait_ipv6("copy")

        # A reset releases no lease, and QEMU keeps its config drive open. To the guest, a restore looks the same.
        self.shell("""sf instance remove-key copy bob.pub; sf instance execute copy sync
            sf --async continue instance reboot --hard copy""")
        self.assertEqual([*copy[:2], "ann"], self.identity("copy"))
        self.assertEqual("1\n0\n", self.shell("""sf instance execute copy 'mount -r -L config-2 /mnt
            for name in ann bob; do grep -c " $name" /mnt/openstack/latest/meta_data.json; done; true'"""))
        self.wait_ipv6("copy")


@slow
class FailedUserData(DebianTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.client.call("POST", "/networks", {"name": "shut", "netblock": "10.3.0.0/24", "provide_nat": False})

    def machine(self, config):
        (self.folder / "config").write_text(f"#cloud-config\n{config}\n")
        return f"{self.debian} --memory 512 -n shut -u ../config"

    def test_a_build_saves_no_image_if_a_package_is_missing(self):
        said = self.shell(f"sf build half {self.machine('packages: [no-such-package]')} -- true", status=125)
        self.assertRegex(said, "sf: cloud-init failed in .*Failed to install.*no-such-package")
        self.shell("sf image show half", status=3)

    def test_a_deprecation_is_no_failure(self):
        self.assertIn('"DEPRECATED"', self.shell(
            f"sf run {self.machine('ssh_pwauth: unchanged')} -- cat /run/cloud-init/status.json"))

    def test_members_show_the_error_of_the_parser_and_an_image_that_does_not_boot_costs_one(self):
        self.addCleanup(self.shell, "sf group delete web")
        self.shell(f"sf group create web {self.machine('password: !Secret1')} --keep 2")
        for name in ("web-1", "web-2"):
            self.assertRegex(self.wait_login(name, boot="complete")["error"], "^Failed loading yaml blob.* line 2")
        # The node reads this line if the guest has no agent.
        self.assertIn(".py[WARNING]: Failed loading yaml blob", self.client.console("web-1"))
        self.assertIn("could not determine a constructor", self.shell("sf --json instance show web-1"))
        self.assertRegex(self.typed("instance", "list")[1], r"web-1 +Running \(cloud-init failed\)")
        self.shell("sf instance execute web-1 cat /bin/true >got; sf cp web-1:/bin/true copied; cmp got copied")

        second = self.client.show("web-2")["uuid"]
        self.shell(f"sf --async continue group set web --image {self.empty}")
        wait_for(lambda: "agent is not responding" in self.shell("sf group show web"), 60, "the replacement runs")
        self.assertIn("0 of 2 ready", self.shell("sf --async pause group set web --keep 2", status=6))
        self.assertEqual({("starting", False), ("outdated", True)}, {
            (one["state"], one["uuid"] == second) for one in self.client.call("GET", "/groups/web")["members"]})


@slow
class Shortcuts(DebianTest):
    """Jobs and members skip some waits. test_virtual_hardware checks which instances are asked to."""

    # Prints the guest's accept_dad, and the types of its host keys.
    facts = f"echo $({ACCEPT_DAD}; ls /etc/ssh | sed -n s/^ssh_host_//p | sed -n s/_key.pub//p)"

    def manager(self, name):
        return self.shell(f"sf instance execute {name} systemctl show -P ActiveState user@1000.service").strip()

    def test_the_manager_of_a_member_runs_without_a_login_and_a_copy_has_no_shortcut(self):
        self.shell(f"sf group create pool {self.debian} --memory 512 --ready agent")
        self.addCleanup(self.shell, "sf group delete pool")
        wait_for(lambda: self.manager("pool-1") == "active", BOOT_SECONDS, "the user's systemd runs")
        self.assertEqual("0 ecdsa ed25519 rsa\nrunning\n", self.shell(
            f"sf instance execute pool-1 '{self.facts}; systemctl is-system-running --wait'"))
        self.addCleanup(self.shell, "sf instance delete copy; sf image delete member")
        self.shell("sf image save member pool-1; sf instance create copy label:member --memory 512")
        self.wait_login("copy", boot="complete")
        self.assertEqual("1 ecdsa ed25519 rsa\n", self.shell(f"sf instance execute copy '{self.facts}'"))
        self.assertEqual(("active", "inactive"), (self.manager("pool-1"), self.manager("copy")))

    def test_a_job_has_no_rsa_key_unless_it_asks_and_its_image_has_no_shortcut(self):
        self.addCleanup(self.shell, "sf image delete built")
        self.assertIn("\n0 ecdsa ed25519\n", "\n" + self.shell(
            f"sf build built {self.debian} --memory 512 -- sh -c '{self.facts}'"))
        self.assertEqual("1 ecdsa ed25519 rsa\n", without_waits(self.shell(
            f"sf run built --memory 512 --keep --name kept -- sh -c '{self.facts}' 2>/dev/null")))
        self.shell("sf instance delete kept")
        (self.folder / "keys").write_text("#cloud-config\nssh_genkeytypes: [rsa]\n")
        self.assertEqual("0 rsa\n", without_waits(self.shell(
            f"sf run built --memory 512 -u ../keys -- sh -c '{self.facts}'")))

    def test_a_job_whose_sshd_names_only_the_rsa_key_gets_that_key(self):
        (self.folder / "rsa").write_text("#cloud-config\nwrite_files:\n- path: /etc/ssh/sshd_config.d/10-policy.conf\n"
                                         "  content: HostKey /etc/ssh/ssh_host_rsa_key\n")
        self.assertEqual("0 ecdsa ed25519 rsa\n", without_waits(self.shell(
            f"sf run {self.debian} --memory 512 -u ../rsa -- sh -c '{self.facts}'")))


@slow
class WithoutAgent(DebianTest):
    def test_the_console_names_the_user_also_if_the_first_key_is_trusted(self):
        self.assertEqual("debian\n3\nsent\n", self.shell(f"""mkdir in; echo sent >in/file
            sf run {self.debian} --no-agent --trust-first-key --in in --out back -- \\
                sh -c 'cp file back; id -un; test -e /run/sf-guest-agent.py || exit 3' || echo $?; cat back"""))

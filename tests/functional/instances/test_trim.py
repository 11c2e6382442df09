# SPDX-License-Identifier: Apache-2.0
"""Debian trims its file systems each week. That must not turn the next snapshot into a full copy."""

from support.cluster import slow
from support.debian_case import DebianTest

SUMS = "sudo find /usr/sbin /etc/ssh kept new -type f -exec md5sum {} + | sort | md5sum"


@slow
class Trim(DebianTest):
    def test_the_snapshot_after_fstrim_is_a_difference_with_the_right_files(self) -> None:
        self.shell(f"sf instance create box --disk 8G@{self.debian} --memory 512")
        self.wait_login("box", boot="complete")
        before = self.shell(f"""sf ssh box 'head -c 8M /dev/urandom | tee kept >gone; sync'
            sf instance snapshot box full
            sf ssh box 'rm gone; head -c 1M /dev/urandom >new; sync; sudo fstrim -v / && {SUMS}' >trim
            sf instance snapshot box trimmed
            cat trim""").splitlines()
        self.assertRegex(before[-2], r"GiB .* trimmed")
        full, trimmed = self.client.call("GET", "/instances/box/named-snapshots")
        print(f"{before[-2]}; full copy: {full['size']} bytes; difference: {trimmed['size']} bytes")
        self.assertEqual(full["size"], trimmed["base_size"])
        self.assertLess(trimmed["size"], full["size"] / 10)

        self.shell("sf ssh box 'rm kept new'; sf instance restore box trimmed --yes")
        self.wait_login("box", boot="complete")
        self.assertEqual(before[-1], self.shell(f"sf ssh box '{SUMS}'").splitlines()[-1])

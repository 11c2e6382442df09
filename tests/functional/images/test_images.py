# SPDX-License-Identifier: Apache-2.0
"""Images from untrusted sources: a node fetches each once, checks it before anything reads it, and
keeps it while it is valid."""

import hashlib
import pathlib
from concurrent.futures import ThreadPoolExecutor

from support import disk_images
from support.case import NodeTest
from support.cluster import core, gate, slow, wait_for
from support.image_server import Half, Held, Lie, Stall, Status, Whole

pytestmark = gate


@core
class OneFetch(NodeTest):
    @slow
    def test_twenty_creates_at_once_on_an_uncached_url_fetch_it_once(self):
        held = self.enterContext(Held(disk_images.raw(b"twenty")))
        url = self.offer("image", held)
        with ThreadPoolExecutor(20) as pool:
            made = list(pool.map(lambda i: self.client.create(f"many-{i}", url)["uuid"], range(20)))
        held.release()
        for uuid in made:
            self.client.wait(uuid, "created", 90)
        answers = self.images.statuses(self.path("image"))
        self.assertEqual(1, answers.count(200), answers)
        self.assertEqual(20, len({self.client.show(uuid)["console_port"] for uuid in made}))
        self.assertEqual([], self.node.downloads())

    def test_the_same_bytes_behind_two_urls_are_one_blob(self):
        data = disk_images.raw(b"twins")
        blobs = set()
        for name in ("one", "two"):
            artifact = self.client.call("POST", "/artifacts", {"url": self.offer(name, data)})
            blobs.add(self.client.wait(artifact["uuid"], "created", kind="artifacts")["blob_uuid"])
        self.assertEqual(1, len(blobs))


class Hostile(NodeTest):
    """Each of these sources puts the instance in error. The error names the cause, and nothing of
    the image is left on the disk. If no complete file arrived, the artifact is in error as well.
    Otherwise it contains the file."""

    # Files that arrive completely, but cannot be used as disks.
    FILES = {"bomb.gz", "backing", "external", "10T", "cut", "garbage", "empty", "vmdk", "html",
             "twice.gz", "broken.gz"}

    on_victim = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # Not for all nodes: on a busy machine, a good source may pause for a second.
        cls.node.stop()
        cls.node.start({"IMAGE_STALL_TIMEOUT": "1"})
        cls.addClassCleanup(cls.node.start)
        cls.addClassCleanup(cls.node.stop)

    def test_a_hostile_source_fails_with_its_cause_and_leaves_nothing(self):
        raw = disk_images.raw(b"hostile")
        sources = {  # source -> expected error text
            "half": (Half(raw), r"received \d+ of 1048576 bytes"),
            "stall": (Stall(raw), r"stalled"),
            "404": (Status(404), r"404"),
            "500": (Status(500), r"500"),
            "longer": (Lie(raw, len(raw) * 2), r"received 1048576 of 2097152 bytes"),
            "bomb.gz": (disk_images.gzip_bomb(4), r"unpacks to more than the limit"),
            "backing": (disk_images.backing_file("/etc/passwd"), r"backing file"),
            "external": (disk_images.external_data_file(), r"external data file"),
            "10T": (disk_images.qcow2("10T"), r"virtual size of 10995116277760 bytes exceeds"),
            "cut": (disk_images.qcow2()[:1000], r"header|qcow2|truncated|outside"),
            "garbage": (b"garbage! " * 1000, r"not a disk image|garbage|boot|partition|format"),
            "empty": (b"", r"empty|0 bytes|no bytes|zero"),
            "vmdk": (b"KDMV" + bytes(2 << 20), r"(?i)vmdk"),
            "html": (b"<!DOCTYPE html><html>Sign in</html>" * 100, r"(?i)html|not a disk"),
            "twice.gz": (disk_images.compressed(disk_images.compressed(raw)["gz"])["gz"],
                         r"compressed more than once"),
            "broken.gz": (disk_images.compressed(raw)["gz"][:-100] + bytes(100),
                          r"compressed data is corrupt"),
        }
        urls = {name: self.offer(name, script) for name, (script, _) in sources.items()}
        loop = self.offer("loop", Status(302, Location=self.path("loop")))
        urls["loop"], sources["loop"] = loop, (None, r"(?i)redirect")
        # A redirect to a file of the host, and an address where no server listens.
        urls["file"] = self.offer("file", Status(302, Location="file:///etc/passwd"))
        sources["file"] = (None, r"a protocol other than http or https")
        urls["refused"] = f"http://{self.bed.settings['BED_MACHINE']}:1/x"
        sources["refused"] = (None, r"(?i)connect")

        made = {name: self.client.create(f"bad-{i}", url)["uuid"]
                for i, (name, url) in enumerate(urls.items())}
        for name, uuid in made.items():
            with self.subTest(name):
                self.client.wait(uuid, "error", 120)
                cause = sources[name][1]
                view = self.client.show(uuid)
                self.assertRegex(view["error_message"], cause)
                artifact = self.artifact(urls[name])
                if name in self.FILES:
                    self.assertEqual(("created", 1), (artifact["state"], artifact["index"]))
                    self.assertIsNone(artifact["error_message"])
                    self.assertEqual(sources[name][0], self.client.request(
                        "GET", f"/blobs/{artifact['blob_uuid']}/data").data)
                    self.client.delete(uuid)
                    continue
                self.assertEqual("error", artifact["state"])
                self.assertRegex(artifact["error_message"], cause)
                self.assertEqual(({}, 0, None),
                                 (artifact["blobs"], artifact["index"], artifact["blob_uuid"]))
                self.assertRegex(
                    self.client.events(artifact["uuid"], "artifacts")[0]["message"], cause)
                self.assertNotIn("root:", view["error_message"])
                self.client.delete(uuid)
        self.assertEqual([], self.node.downloads())
        self.assertEqual([], [left for uuid in made.values() for left in self.node.leftovers(uuid)])

    def test_what_failed_is_tried_again_for_the_next_who_asks(self):
        url = self.offer("flaky", Status(404))
        first = self.client.create("unlucky", url)["uuid"]
        self.client.wait(first, "error")
        self.offer("flaky", disk_images.raw(b"flaky"))
        self.client.wait(self.client.create("lucky", url)["uuid"], "created")
        self.assertEqual("created", self.artifact(url)["state"])
        self.assertIsNone(self.artifact(url)["error_message"])
        self.assertEqual("error", self.client.show(first)["state"])

    def test_urls_that_are_not_fetched_are_refused_at_once(self):
        for url in ("file:///etc/passwd", "ftp://host/x", "http://", "http://u:p@host/x",
                    "/etc/passwd", "http://host/x#sha256=12", "http://host:99999/x",
                    "http://host/a b", "http://host/\x00", "http://host/é", "x" * 3000,
                    "gopher://x", "http://a\\b/"):
            with self.subTest(url):
                self.client.refused(400, "POST", "/artifacts", {"url": url})
                self.client.refused(400, "POST", "/instances", {
                    "name": "x", "cpus": 1, "memory": 64, "disk": [{"base": url}]})

    def test_any_file_may_be_cached_and_is_judged_when_a_disk_is_made_of_it(self):
        script = b"#!/bin/sh\necho hello\n"
        url = self.offer("script", script)
        artifact = self.client.call("POST", "/artifacts", {"url": url})["uuid"]
        made = self.client.wait(artifact, "created", kind="artifacts")
        self.assertEqual(script, self.client.request(
            "GET", f"/blobs/{made['blob_uuid']}/data").data)
        self.client.call("POST", "/label/script", {"blob_uuid": made["blob_uuid"]})
        self.assertEqual(2, self.client.call("GET", f"/artifacts/{artifact}")["blobs"]["1"][
            "reference_count"])
        # Different content becomes a new version.
        self.offer("script", script + b"echo again\n")
        self.client.call("POST", "/artifacts", {"url": url})
        wait_for(lambda: self.client.call("GET", f"/artifacts/{artifact}")["index"] == 2, 30,
                 "there is a second version")
        uuid = self.client.create("on-script", url)["uuid"]
        self.assertIn("not a disk image", self.client.wait(uuid, "error")["error_message"])
        self.assertEqual("created", self.artifact(url)["state"])

    def artifact(self, url):
        return next(a for a in self.client.call("GET", "/artifacts") if a["source_url"] == url)


class Targets(NodeTest):
    """A node must not fetch URLs for users that they cannot reach themselves."""

    on_victim = True

    def failure(self, url):
        """Returns the error of an instance with this URL. The artifact must have the same error."""
        uuid = self.client.create("x", url)["uuid"]
        message = self.client.wait(uuid, "error", 60)["error_message"]
        artifact = next(a for a in self.client.call("GET", "/artifacts") if a["source_url"] == url)
        self.assertEqual(("error", True), (artifact["state"], artifact["error_message"] in message))
        self.client.delete(uuid)
        return message

    @core
    def test_what_only_the_node_reaches_is_not_asked(self):
        redirects = {to: self.offer(f"to/{i}", Status(302, Location=to)) for i, to in enumerate(
            ("http://127.0.0.1:13000/", "http://169.254.169.254/latest", f"{self.node.url}/metrics"))}
        self.bed.run("h2", "sh", "-c", "echo '127.0.0.1 inside.example' >>/etc/hosts")
        self.addCleanup(self.bed.run, "h2", "sh", "-c", "kept=$(grep -v inside.example /etc/hosts)"
                        " && echo \"$kept\" >/etc/hosts")
        targets = {
            "http://127.0.0.1:13000/": "127.0.0.1, which is loopback",
            "http://2130706433:13000/": "127.0.0.1, which is loopback",
            "http://[::1]:13000/": "::1, which is loopback",
            "http://inside.example:13000/": "127.0.0.1, which is loopback",
            "http://169.254.169.254/latest/meta-data": "169.254.169.254, which is link-local",
            f"{self.node.url}/": f"{self.bed.address('h2')}, which is an address of a node"}
        for to, url in redirects.items():
            targets[url] = f"{to}: it points to "
        for url, cause in targets.items():
            with self.subTest(url):
                message = self.failure(url)
                self.assertIn(cause, message)
                self.assertIn("IMAGE_ALLOW", message)

    def test_the_password_of_an_invalid_proxy_is_not_shown(self):
        self.node.stop()
        self.addCleanup(self.node.start)
        self.addCleanup(self.node.stop)
        url = self.offer("image", disk_images.raw(b"behind a proxy"))
        self.node.start(http_proxy=f"http://bob:planted/word@{url.split('/')[2]}")
        message = self.failure(url)
        self.assertNotIn("planted", message + str(self.client.call("GET", "/events")) + self.node.log.read_text())
        self.assertIn("the proxy's URL is invalid", message)

    def test_the_operator_allows_and_denies(self):
        machine = self.bed.settings["BED_MACHINE"]
        self.node.stop()
        self.addCleanup(self.node.start)
        self.addCleanup(self.node.stop)
        self.node.start({"IMAGE_ALLOW": f"{self.bed.address('h2')}, {machine}",
                         "IMAGE_DENY": f"{machine}/32"})
        # The node now sends the request, but the answer is not a disk image.
        uuid = self.client.create("x", f"{self.node.url}/openapi.json")["uuid"]
        self.assertIn("not a disk image", self.client.wait(uuid, "error", 60)["error_message"])
        message = self.failure(self.offer("image", disk_images.raw(b"denied")))
        self.assertIn(f"{machine} is blocked by the IMAGE_DENY entry '{machine}/32'", message)
        self.assertEqual([], self.images.statuses(self.path("image")))


class Formats(NodeTest):
    @core
    def test_compressed_raw_and_qcow2_images_all_work(self):
        packed = disk_images.compressed(disk_images.raw(b"packed"))
        packed["qcow2.gz"] = disk_images.compressed(disk_images.qcow2("2M"))["gz"]
        packed["raw"] = disk_images.raw(b"plain")
        packed["qcow2"] = disk_images.qcow2("3M")
        made = {
            ending: self.client.create(f"as-{ending.replace('.', '-')}",
                                       self.offer(f"disk.{ending}", data))
            for ending, data in packed.items()
        }
        for ending, instance in made.items():
            with self.subTest(ending):
                self.client.wait(instance["uuid"], "created")

    def test_a_checksum_in_the_url_is_held_against_what_comes(self):
        data = disk_images.raw(b"checked")
        url = self.offer("checked", data)
        right, wrong = hashlib.sha256(data).hexdigest(), "0" * 64
        good = self.client.create("right", f"{url}#sha256={right}")["uuid"]
        bad = self.client.create("wrong", f"{url}#sha256={wrong}")["uuid"]
        self.client.wait(good, "created")
        message = self.client.wait(bad, "error")["error_message"]
        for word in ("checksum", right, wrong):
            self.assertIn(word, message)
        # If the URL contains the digest of a stored image, the node does not ask the source again.
        asked = len(self.images.statuses(self.path("checked")))
        self.client.wait(self.client.create("again", f"{url}#sha256={right}")["uuid"], "created")
        self.assertEqual(asked, len(self.images.statuses(self.path("checked"))))
        longer = hashlib.sha512(data).hexdigest()
        self.client.wait(self.client.create("longer", f"{url}#sha512={longer}")["uuid"], "created")


@core
class Revalidation(NodeTest):
    """For 2 s the node uses a copy without a check. Then it asks the
    source, but needs no answer."""

    def cache(self, url):
        artifact = self.client.call("POST", "/artifacts",
                                    {"url": url, "shared": False, "namespace": None})
        self.assertIn(artifact["state"], ("initial", "created"))
        return artifact["uuid"]

    def fetched(self, uuid, answers):
        """Waits until the source has given this many answers and the artifact is created again."""
        wait_for(lambda: len(self.images.statuses(self.path("image"))) >= answers, 20,
                 f"{answers} answers were given", self.node.tail)
        return self.client.wait(uuid, "created", kind="artifacts")

    def again(self, url, answers):
        """Requests the image until the node has asked the source again."""
        def asked():
            self.cache(url)
            return len(self.images.statuses(self.path("image"))) >= answers
        seconds = 10 * int(self.node.options["IMAGE_CHECK_INTERVAL"])
        wait_for(asked, seconds, f"{answers} answers were given", self.node.tail)

    def test_unchanged_is_304_changed_is_a_new_version_and_gone_is_still_usable(self):
        url = self.offer("image", Whole(disk_images.raw(b"first")))
        uuid = self.cache(url)
        first = self.fetched(uuid, 1)
        self.assertEqual(1, first["index"])

        self.again(url, 2)
        self.assertEqual([200, 304], self.images.statuses(self.path("image"))[:2])
        self.assertEqual(1, self.client.wait(uuid, "created", kind="artifacts")["index"])

        self.offer("image", Whole(disk_images.raw(b"second")))
        wait_for(lambda: self.cache(url) and self.show(uuid)["index"] == 2, 20,
                 "version 2 is there")
        second = self.show(uuid)
        self.assertEqual(["1", "2"], sorted(second["blobs"]))
        self.assertEqual(second["blobs"]["2"]["uuid"], second["blob_uuid"])
        self.assertNotEqual(first["blob_uuid"], second["blob_uuid"])

        self.images.withdraw(self.path("image"))
        wait_for(lambda: self.cache(url) and 404 in self.images.statuses(self.path("image")), 20,
                 "the source was asked in vain")
        instance = self.client.create("late", url)["uuid"]
        self.client.wait(instance, "created")
        view = self.show(uuid)
        self.assertEqual(("created", 2), (view["state"], view["index"]))
        self.assertEqual(view["blob_uuid"], self.client.show(instance)["disks"][0]["blob_uuid"])

    def show(self, uuid):
        return self.client.call("GET", f"/artifacts/{uuid}")


class Progress(NodeTest):
    def test_progress_shows_while_a_slow_server_sends(self):
        size = 4 << 20
        held = self.enterContext(Held(disk_images.raw(b"slow", size)))
        url = self.offer("slow", held)
        uuid = self.client.call("POST", "/artifacts", {"url": url})["uuid"]
        seen = wait_for(lambda: self.midway(uuid, size), 15, "some but not all bytes are shown",
                        self.node.tail)
        self.assertEqual(size, seen["total_bytes"])
        later = wait_for(
            lambda: (now := self.midway(uuid, size)) and now["bytes"] > seen["bytes"] and now, 10,
            "more bytes are shown")
        self.assertLess(later["bytes"], size)
        held.release()
        done = self.client.wait(uuid, "created", kind="artifacts")
        self.assertEqual({"bytes": size, "total_bytes": size}, done["progress"])
        events = self.client.events(uuid, "artifacts", event_type="status")
        self.assertTrue(any(0 < e["extra"].get("bytes", 0) < size for e in events), events)

    def midway(self, uuid, size):
        progress = self.client.call("GET", f"/artifacts/{uuid}")["progress"]
        return progress if 0 < progress["bytes"] < size else None


@core
class Artifacts(NodeTest):
    @gate
    def test_an_artifact_is_found_by_its_url_deleted_and_fetched_anew(self):
        url = self.offer("image", disk_images.raw(b"artifact"))
        uuid = self.client.call("POST", "/artifacts", {"url": url})["uuid"]
        self.client.wait(uuid, "created", kind="artifacts")
        self.assertEqual(uuid, self.client.call("POST", "/artifacts", {"url": url})["uuid"])
        self.assertEqual("deleted", self.client.call("DELETE", f"/artifacts/{uuid}")["state"])
        self.assertEqual("deleted", self.client.call("DELETE", f"/artifacts/{uuid}")["state"])
        self.assertNotIn(uuid, [a["uuid"] for a in self.client.call("GET", "/artifacts")])
        again = self.client.call("POST", "/artifacts", {"url": url})["uuid"]
        self.assertNotEqual(uuid, again)
        self.client.wait(again, "created", kind="artifacts")

    def test_deleting_an_artifact_does_not_hurt_an_instance_made_of_it(self):
        url = self.offer("image", disk_images.raw(b"kept"))
        instance = self.client.create("keeper", url)["uuid"]
        self.client.wait(instance, "created")
        artifact = next(a for a in self.client.call("GET", "/artifacts") if a["source_url"] == url)
        self.client.call("DELETE", f"/artifacts/{artifact['uuid']}")
        self.client.call("POST", f"/instances/{instance}/poweroff")
        self.client.call("POST", f"/instances/{instance}/poweron")
        disk = self.node.folder(instance) / "disk0.qcow2"
        self.assertTrue(pathlib.Path(disk).exists())

    def test_deleting_all_takes_only_those_of_the_namespace(self):
        other = self.new_namespace()
        mine, theirs = (
            c.call("POST", "/artifacts", {"url": self.empty})["uuid"] for c in (self.client, other))
        deleted = self.client.call("DELETE", "/artifacts", {"confirm": True})
        self.assertIn(mine, deleted)
        self.assertNotIn(theirs, deleted)
        self.assertIn(theirs, [a["uuid"] for a in other.call("GET", "/artifacts")])

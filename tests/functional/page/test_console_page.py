# SPDX-License-Identifier: Apache-2.0
"""The serial console and the screen of an instance on the web page. Screenshots are saved in ui/, next
to the daemons' logs."""

import json

from support.case import NodeTest, guest, user_data
from support.cluster import BOOT, SYSTEM_KEY, gate, slow, wait_for
from support.in_browser import TERMINAL_ROWS, InBrowser

pytestmark = gate
# A shell for the keyboard and the screen.
USER_DATA = "#!/bin/sh\nsetsid sh -c 'exec sh -i </dev/tty1 >/dev/tty1 2>&1' &\n"
PORTS = [{"port": 8080, "to": 80}, {"port": 2222, "to": 22}]
CONNECTED = "document.querySelector('.connection')?.innerText === 'Connected'"
STATE = "(document.querySelector('.connection')?.innerText ?? '')"
PICTURE = "document.querySelector('.surface canvas')?.toDataURL()"
# By how many pixels each graph is too wide when it is first drawn. Chart.js would shrink it some frames later.
RECORD_OVERHANGS = """new MutationObserver(() => {
  const graphs = [...document.querySelectorAll(".plot canvas")];
  if (graphs.length) window.overhangs ??= graphs.map((one) => Math.max(0, one.offsetWidth - one.parentNode.offsetWidth));
}).observe(document.body, {childList: true, subtree: true})"""


class Consoles(InBrowser, NodeTest):
    """All tests use one instance."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        image = cls.images.offer("/console-page/tiny", guest("tiny"))
        cls.guest = cls.client.create("web1", image, memory=128, user_data=user_data(USER_DATA),
                                      network=[{"network_uuid": "default"}], ports=PORTS)["uuid"]
        cls.client.wait_console(cls.guest, "TINY BOOTED", BOOT)

    def setUp(self):
        super().setUp()
        self.log_in(self.client.namespace, "secret")

    def asked(self):
        return self.node

    def wait_surface(self, text):
        """Waits for a text in the terminal, which draws it and has it for screen readers."""
        self.browser.wait(f"document.querySelector('.surface').textContent.includes('{text}')")

    def select_and_paste(self, line):
        """Double-clicks the first word of a line in the terminal. Returns what the clipboard has then."""
        browser = self.browser
        # In xterm.js 5, the rows for screen readers have no height.
        x, y = browser.wait(f"""(() => {{
          const rows = {TERMINAL_ROWS};
          const row = rows.findIndex((one) => one.textContent.startsWith("{line}"));
          const box = document.querySelector(".xterm-screen").getBoundingClientRect();
          return row >= 0 && [box.x + 20, box.y + (row + 0.5) * box.height / rows.length];
        }})()""")
        for count in (1, 2):
            for kind in ("mousePressed", "mouseReleased"):
                browser.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=count)
        browser.click("Paste")
        browser.fill("text", "")
        browser.call("Input.dispatchKeyEvent", type="keyDown", key="v", code="KeyV", modifiers=2,
                     windowsVirtualKeyCode=ord("V"), commands=["paste"])
        text = browser.wait("document.querySelector('[name=text]').value")
        browser.click("Cancel")
        return text

    def open_stream(self, **options):
        """Opens the console elsewhere, which another tab would do. Its end is in window.elsewhere."""
        ticket = self.client.call("POST", f"/instances/{self.guest}/ticket", {"to": "console", **options})
        url = f"{self.node.url.replace('http', 'ws', 1)}{ticket['path']}"
        self.browser.js(f"""(() => {{
          window.elsewhere = "connecting";
          const stream = new WebSocket("{url}");
          stream.onopen = () => {{ window.elsewhere = "connected"; }};
          stream.onclose = ({{reason}}) => {{ window.elsewhere = `closed: ${{reason}}`; }};
        }})()""")
        self.browser.wait("window.elsewhere === 'connected'")

    # ---- the console -----------------------------------------------------------------------------

    def test_commands_typed_and_pasted_into_the_console_have_results(self):
        browser = self.browser
        self.view("instances", self.guest)
        browser.click("Console")
        browser.wait(CONNECTED)
        self.wait_surface("TINY BOOTED")  # the end of the log
        browser.press_keys("factor 1234567\n")
        self.wait_surface("1234567: 127 9721")
        browser.click("Paste")
        browser.fill("text", "factor 7654321\n")
        browser.click("Paste", "dialog button")
        self.wait_surface("7654321: 19 402859")
        self.assertEqual("7654321:", self.select_and_paste("7654321: 19"))
        browser.js("document.querySelector('.xterm').id = 'before'")
        browser.click("Reconnect")
        browser.wait(f"{CONNECTED} && !document.getElementById('before')")
        for full in ("true", "false"):
            browser.click("Full screen")
            browser.wait(f"Boolean(document.fullscreenElement) === {full}")
        for kind in ("keyDown", "keyUp"):  # with Ctrl and Alt
            browser.call("Input.dispatchKeyEvent", type=kind, key="Home", code="Home", modifiers=3, windowsVirtualKeyCode=36)
        browser.wait("document.activeElement.textContent === 'Reconnect'")
        self.assertEqual("web1: console - Shaken Fist", browser.js("document.title"))
        browser.click("Close")
        browser.wait_text("Console output")

    def rows(self):
        return [row.strip() for row in self.browser.js(f"{TERMINAL_ROWS}.map((one) => one.textContent)")]

    def open_console(self):
        self.view("instances", self.guest, "console")
        self.browser.wait(CONNECTED)
        self.wait_surface("#")

    def test_the_console_has_the_size_that_the_guest_believes_in(self):
        browser = self.browser
        self.open_console()
        browser.press_keys(f"echo {'x' * 90}\n")
        wait_for(lambda: f"{'x' * 80} {'x' * 10} " in " ".join(self.rows()), 10, "a row has 80 columns", browser.text)
        self.assertEqual(24, len(self.rows()))
        self.look_on_both("console-80")
        wait_for(lambda: "x" * 10 in self.rows(), 10, "the end stays in view with another font", browser.text)
        browser.press_keys("echo half-typed")
        browser.click("Fit")
        browser.click("Type it")
        browser.wait("!document.querySelector('dialog')")
        browser.reload()
        browser.wait(CONNECTED)
        self.wait_surface("#")
        browser.press_keys("stty size\n")
        rows, columns = map(int, self.client.wait_console(self.guest, r"\n(\d+) (\d+)\r", 30).groups())
        self.assertGreater(columns, 150)
        self.assertEqual(rows, len(self.rows()))
        self.assertTrue(browser.js("""(({right, bottom}) => right <= innerWidth && bottom <= innerHeight)(
          document.querySelector(".xterm-screen").getBoundingClientRect())"""))
        browser.press_keys("stty cols 80 rows 24\nfactor 77\n")
        self.wait_surface("77: 7 11")
        self.look("console-fitted", "light", 1440)

    @slow
    def test_phones_get_the_keys_that_they_lack(self):
        browser = self.browser
        browser.screen(390)
        self.open_console()
        self.assertIn("Ctrl", browser.texts("button"))
        browser.press_keys("wrong")
        browser.click("Ctrl")
        browser.press_keys("ufacto")
        browser.click("Tab")
        browser.press_keys("35\n")
        self.wait_surface("35: 5 7")
        browser.click("Up")
        browser.click("Left")
        browser.press_keys("8\n")
        self.wait_surface("385: 5 7 11")

    @slow
    def test_a_phone_shows_letters_that_can_be_read_and_cuts_off_none(self):
        browser = self.browser
        browser.screen(390, 800)
        self.open_console()
        browser.press_keys(f"echo {'y' * 70} end\n")
        wait_for(lambda: "".join(self.rows()).endswith(f"{'y' * 70} end/ #"), 10, "the output is whole", browser.text)
        screen = browser.js("document.querySelector('.xterm-screen').getBoundingClientRect().toJSON()")
        self.assertLessEqual(screen["right"], 390)
        self.assertGreaterEqual(screen["width"] / max(map(len, self.rows())), 7, "the pixels of a letter")
        self.look("console-phone", "light", 390)

    def test_output_goes_on_below_after_the_reset_that_systemd_sends_before_a_login(self):
        browser = self.browser
        self.view("instances", self.guest, "console")
        browser.wait(CONNECTED)
        self.wait_surface("#")
        browser.click("Paste")
        browser.fill("text", r"factor 15; printf '\033[!p\033]104\007\033[?7h'; factor 21" + "\n")
        browser.click("Paste", "dialog button")
        self.wait_surface("21: 3 7")
        rows = [row.strip() for row in browser.js(f"{TERMINAL_ROWS}.map((one) => one.textContent)")]
        self.assertEqual("21: 3 7", rows[rows.index("15: 3 5") + 1], rows)

    def test_a_console_in_use_is_taken_over_and_back(self):
        browser = self.browser
        self.open_stream()
        self.view("instances", self.guest, "console")
        browser.wait(f"{STATE}.includes('is using the console')")
        self.assertNotIn("--take", browser.text())
        self.look("console-in-use", "light", 1280)
        browser.screen(360, scheme="dark")
        self.look("console-in-use", "dark", 360)
        browser.click("Take over")
        browser.wait(CONNECTED)
        browser.wait("window.elsewhere.includes('has taken over the console')")
        self.open_stream(take=True)
        browser.wait(f"{STATE}.includes('has taken over the console')")
        browser.click("Reconnect")
        browser.click("Take over")
        browser.wait(CONNECTED)

    def test_the_reason_of_an_end_is_shown_and_the_way_back_works(self):
        browser = self.browser
        uuid = self.client.create("short", self.empty)["uuid"]
        self.addCleanup(self.client.delete, uuid)
        self.client.wait(uuid, "created")
        self.view("instances", uuid, "console")
        browser.wait(CONNECTED)
        self.client.call("POST", f"/instances/{uuid}/poweroff")
        browser.wait(f"{STATE}.includes('The instance closed the connection')")
        browser.click("Reconnect")
        browser.wait(f"{STATE}.includes('instance short is powered off')")
        self.client.call("POST", f"/instances/{uuid}/poweron")
        self.wait_power(uuid, "on")
        browser.click("Reconnect")
        browser.wait(CONNECTED)

    # ---- the screen ------------------------------------------------------------------------------

    def test_the_screen_shows_keys_and_gets_pasted_text(self):
        browser = self.browser
        self.view("instances", self.guest)
        browser.pick("Screen")
        browser.wait(CONNECTED)
        before = browser.wait(PICTURE)
        browser.press_keys("echo hello\n")
        browser.wait(f"{PICTURE} !== {json.dumps(before)}")
        browser.click("Paste")
        browser.fill("text", 'echo "Typed: $((6 * 7))!" >/dev/console\n')
        browser.click("Paste", "dialog button")
        self.client.wait_console(self.guest, "Typed: 42!", 30)

    @slow
    def test_the_screen_takes_ctrl_alt_del(self):
        browser = self.browser
        self.view("instances", self.guest)
        browser.pick("Screen")
        browser.wait(CONNECTED)
        booted = len(self.client.console(self.guest))
        browser.click("Ctrl-Alt-Del")
        self.client.wait_console(self.guest, "TINY BOOTED", BOOT, booted)
        browser.wait(CONNECTED)

    def test_a_missing_library_is_named_with_its_package(self):
        self.bed.run("h1", "mount", "-t", "tmpfs", "none", "/usr/share/novnc")
        self.addCleanup(self.bed.run, "h1", "umount", "/usr/share/novnc")
        self.view("instances", self.guest, "screen")
        self.browser.wait(f"{STATE}.includes('apt install novnc')")

    def test_a_refused_connection_is_explained(self):
        """The page uses a ticket twice here."""
        browser = self.browser
        path = self.client.call("POST", f"/instances/{self.guest}/ticket", {"to": "screen"})["path"]
        browser.js(f"window.first = new WebSocket('{self.node.url.replace('http', 'ws', 1)}{path}')")
        browser.wait("window.first.readyState === 1")
        browser.js(f"""(() => {{
          const fetched = window.fetch;
          window.fetch = async (url, options) => (String(url).endsWith("/ticket")
            ? new Response('{{"path": "{path}", "expires_in": 30}}') : fetched(url, options));
        }})()""")
        self.view("instances", self.guest, "screen")
        browser.wait(f"{STATE}.includes('The node refused the connection')")

    # ---- what it uses and serves -----------------------------------------------------------------

    def test_use_is_shown_against_size_and_ports_are_links(self):
        browser = self.browser
        used = wait_for(lambda: self.client.call("GET", "/usage")[0]["guest_memory"], 60, "the guest has reported")
        self.assertTrue(16 << 20 < used < 128 << 20, used)
        browser.js(RECORD_OVERHANGS)
        self.view("instances", self.guest, "usage")
        browser.wait_text("MiB of 128 MiB")
        self.assertRegex(browser.texts(".legend")[0], r"\ABusy: \d+%\Z")
        self.assertEqual([0] * 4, browser.js("window.overhangs"))

        def point_at_the_graph():
            plot = browser.js("document.querySelector('canvas').getBoundingClientRect().toJSON()")
            self.assertGreater(plot["height"], 200)
            browser.call("Input.dispatchMouseEvent", type="mouseMoved", x=plot["right"] - 60, y=plot["y"] + 80)
            return browser.js("Chart.getChart(document.querySelector('canvas')).tooltip.body?.[0].lines[0]")
        self.assertRegex(wait_for(point_at_the_graph, 60, "a tooltip", browser.story), r"Busy: \d+%")
        browser.click("Overview")
        gateway = self.client.call("GET", "/networks/default")["floating_gateway"]
        browser.wait_text(f"{gateway}:2222 to 22")
        self.assertEqual([f"http://{gateway}:8080/"],
                         browser.js("[...document.querySelectorAll('.facts a')].map((one) => one.href)"))
        self.look_on_both("overview")

        idle = self.client.create("asleep", self.empty)["uuid"]
        self.addCleanup(self.client.delete, idle)
        self.client.wait(idle, "created")
        self.client.call("POST", f"/instances/{idle}/poweroff")
        self.view("instances")
        browser.wait_texts(".list tbody th", ["asleep", "web1"])
        browser.click("Sort by CPU use")
        browser.wait_texts(".list tbody th", ["web1", "asleep"])
        self.assertRegex(" ".join(browser.texts(".use")), r"\A\d+% \d+%\Z")

    @slow
    def test_use_has_room_among_the_columns_of_an_administrator(self):
        browser = self.browser
        self.view("instances")
        browser.click("Log out")
        self.log_in("system", SYSTEM_KEY)
        browser.wait("!!document.querySelector('.use')")
        self.look_on_both("use")
        for width in (1024, 1280):
            browser.screen(width)
            self.look("use", "light", width)

    # ---- how it looks ----------------------------------------------------------------------------

    def test_both_on_any_screen_in_light_and_dark_can_be_read(self):
        browser = self.browser
        for scheme, width in (("light", 1280), ("dark", 1280), ("light", 360), ("dark", 360)):
            browser.screen(width, scheme=scheme)
            for kind in ("console", "screen"):
                self.view("instances", self.guest, kind)
                browser.wait(f"document.title.startsWith('web1: {kind}') && {CONNECTED}")
                browser.wait("document.querySelector('.surface canvas')?.width > 300")
                self.look(kind, scheme, width)


class Restart(InBrowser, NodeTest):
    on_victim = True

    def asked(self):
        return self.node

    def test_the_console_returns_with_its_daemon(self):
        uuid = self.client.create("idle", self.empty)["uuid"]
        self.client.wait(uuid, "created")
        self.log_in(self.client.namespace, "secret")
        self.view("instances", uuid, "console")
        self.browser.wait(CONNECTED)
        self.node.stop()
        try:
            self.browser.wait(f"{STATE}.startsWith('Connecting')")
        finally:
            self.node.start()
        self.browser.wait(CONNECTED)

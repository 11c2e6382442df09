# SPDX-License-Identifier: Apache-2.0
"""A browser inside a test host, driven as a person would drive it: by keys, by clicks on visible
elements, and by reading the page. Chromium speaks its DevTools protocol through two pipes: JSON
messages, each followed by a NUL byte."""

import base64
import fcntl
import json
import os
import select
import shutil
import subprocess
import tempfile
import time
import unittest

from support.client import DEADLINE, WaitTimeout
from support.cluster import wait_for

# A snap needs its daemon, which test hosts lack. tests/run repeats the reason in its last lines.
CHROMIUM = shutil.which("chromium")
HAS_CHROMIUM = bool(CHROMIUM) and os.path.basename(os.path.realpath(CHROMIUM)) != "snap"
NEEDS_CHROMIUM = "the tests of the page need a program chromium that is no snap"

# Keys that are not letters -> their key code, and the text that they produce.
KEYS = {"Tab": (9, ""), "Enter": (13, "\r"), "Escape": (27, "")}

# Finds the first visible element that matches the selector and has this label. Without a label, the
# element's text is compared.
FIND = """((selector, text) => [...document.querySelectorAll(selector)].find((one) =>
  one.checkVisibility() && (one.getAttribute("aria-label") ?? one.textContent).trim() === text))"""

# Notices vanish after some seconds, which may pass between two polls. This records those that appear from now on.
RECORD_NOTICES = """(() => {
  const shown = () => [...document.querySelectorAll("#said, .copyable button")].map((one) => one.innerText);
  const before = shown();
  window.notices = new Set();
  window.noticeObserver?.disconnect();
  window.noticeObserver = new MutationObserver(() => {
    for (const text of shown()) if (!before.includes(text)) window.notices.add(text);
  });
  window.noticeObserver.observe(document.body, {subtree: true, childList: true, characterData: true});
})()"""


def pipe():
    """A pipe whose descriptors are above those that a shell uses."""
    low = os.pipe()
    high = [fcntl.fcntl(end, fcntl.F_DUPFD_CLOEXEC, 10) for end in low]
    for end in low:
        os.close(end)
    return high


class Browser:
    """One page in one browser. Records all requests, failures and complaints of the page."""

    def __init__(self, bed, host):
        if not HAS_CHROMIUM:
            raise unittest.SkipTest(NEEDS_CHROMIUM)
        self.folder = tempfile.mkdtemp(prefix="browser.")
        hears, self.to = pipe()
        self.answers, says = pipe()
        self.process = subprocess.Popen(
            # The shell moves the pipes to the descriptors 3 and 4, where chromium expects them.
            ["bash", "-c", f'exec "$@" 3<&{hears} 4>&{says}', "-",
             *bed.inside(host, "chromium"), "--headless=new", "--no-sandbox",
             "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run", "--disable-background-networking",
             "--disable-component-update", "--remote-debugging-pipe", f"--user-data-dir={self.folder}",
             "about:blank"],
            pass_fds=(hears, says), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL)
        os.close(hears)
        os.close(says)
        self.buffer, self.sent, self.session, self.page = b"", 0, None, None
        self.requests, self.failures, self.complaints = [], [], []

    def new_page(self):
        """Replaces the tab by a new one without any state."""
        self.session, old = None, self.page
        self.page = self.call("Target.createTarget", url="about:blank")["targetId"]
        if old:
            self.call("Target.closeTarget", targetId=old)
        self.session = self.call("Target.attachToTarget", targetId=self.page, flatten=True)["sessionId"]
        self.requests, self.failures, self.complaints = [], [], []
        for domain in ("Page", "Runtime", "Network", "Log", "Audits"):
            self.call(f"{domain}.enable")

    def close(self):
        self.session = None
        try:
            self.call("Browser.close")
        finally:
            self.process.wait(DEADLINE)
            os.close(self.to)
            os.close(self.answers)
            shutil.rmtree(self.folder, ignore_errors=True)

    # ---- the protocol ----------------------------------------------------------------------------

    def call(self, method, **params):
        self.sent += 1
        message = {"id": self.sent, "method": method, "params": params}
        if self.session:
            message["sessionId"] = self.session
        os.write(self.to, json.dumps(message).encode() + b"\0")
        deadline = time.monotonic() + DEADLINE
        while (answer := self.receive(deadline)).get("id") != self.sent:
            self.note(answer.get("method"), answer.get("params", {}))
        if "error" in answer:
            raise AssertionError(f"{method} {params}: {answer['error']}")
        return answer["result"]

    def receive(self, deadline):
        while b"\0" not in self.buffer:
            if not select.select([self.answers], [], [], max(0, deadline - time.monotonic()))[0]:
                raise WaitTimeout("the browser does not answer")
            piece = os.read(self.answers, 1 << 20)
            if not piece:
                raise AssertionError("the browser has ended")
            self.buffer += piece
        message, _, self.buffer = self.buffer.partition(b"\0")
        return json.loads(message)

    def note(self, event, params):
        if event == "Network.requestWillBeSent":
            self.requests.append(params["request"]["url"])
        elif event == "Network.loadingFailed":
            self.failures.append(params)
        elif event == "Runtime.exceptionThrown":
            self.complaints.append(params["exceptionDetails"])
        elif event == "Audits.issueAdded" and params["issue"]["code"] == "ContentSecurityPolicyIssue":
            self.complaints.append(params["issue"])
        elif event == "Page.javascriptDialogOpening":
            self.complaints.append(params)
        elif event == "Log.entryAdded" and params["entry"]["source"] in ("security", "javascript"):
            self.complaints.append(params["entry"])

    # ---- reading the page ------------------------------------------------------------------------

    def js(self, expression):
        result = self.call("Runtime.evaluate", expression=expression, returnByValue=True)
        if "exceptionDetails" in result:
            raise AssertionError(f"{expression}: {result['exceptionDetails']}")
        return result["result"].get("value")

    def text(self):
        return self.js("document.body?.innerText ?? ''")

    def wait(self, expression, seconds=60):
        return wait_for(lambda: self.js(expression), seconds, expression, self.text)

    def wait_text(self, text, seconds=60):
        """Waits until the page shows `text`, or has shown it in a notice since the last click."""
        wait_for(lambda: any(text in said for said in [self.text(), *self.js("[...window.notices ?? []]")]),
                 seconds, f"the page says {text!r}", self.story)

    def story(self):
        return "\n".join(map(str, [self.text(), "asked for:", *self.requests, "failed:", *self.failures,
                                   "complaints:", *self.complaints]))

    def screen(self, width, height=900, scheme="light"):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height,
                  deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": scheme}])

    def picture(self, path):
        shot = self.call("Page.captureScreenshot", captureBeyondViewport=True, format="png")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(base64.b64decode(shot["data"]))

    # ---- using the page --------------------------------------------------------------------------

    def open(self, url):
        self.call("Page.navigate", url=url)
        self.wait("document.readyState === 'complete'")

    def reload(self):
        """Returns when the old document is gone, whose text could satisfy the next wait."""
        self.js("window.isOld = true")
        self.call("Page.reload")
        self.wait("!window.isOld")

    def back(self):
        history = self.call("Page.getNavigationHistory")
        self.call("Page.navigateToHistoryEntry", entryId=history["entries"][history["currentIndex"] - 1]["id"])

    def click(self, text, selector="button, a"):
        """Clicks the middle of the element with `text`, once it exists, stays in its place, and nothing
        covers it. If the page moves under the pointer, the click has no effect and is repeated."""
        found = f"{FIND}({json.dumps(selector)}, {json.dumps(text)})"
        where = f"""(() => {{
          const found = {found};
          found?.scrollIntoView({{block: "center"}});
          const box = found?.getBoundingClientRect();
          const place = box && [box.x + box.width / 2, box.y + box.height / 2];
          return place && found.contains(document.elementFromPoint(...place)) && place;
        }})()"""
        guard = f"""window.clickMissed = true;
          removeEventListener("click", window.clickGuard, true);
          addEventListener("click", window.clickGuard = (event) => {{
            window.clickMissed = !{found}?.contains(event.target);
            if (window.clickMissed) {{ event.preventDefault(); event.stopPropagation(); }}
          }}, {{capture: true, once: true}})"""

        def hits():
            place = None
            while (now := self.wait(where)) != place:
                place = now
            self.js(guard)
            self.js(RECORD_NOTICES)
            for kind in ("mousePressed", "mouseReleased"):
                self.call("Input.dispatchMouseEvent", type=kind, x=place[0], y=place[1], button="left",
                          clickCount=1)
            return not self.js("window.clickMissed")
        wait_for(hits, 60, f"a click reaches {text!r}", self.story)

    def pick(self, text, row=None):
        """Clicks an item of the view's menu, or of the menu of a row."""
        self.click(f"Actions for {row}" if row else "More", "summary")
        self.click(text, ".menu[open] div > *")

    def click_tile(self, image):
        """Selects an image in the create form. The tile for a URL or a blank disk has no name."""
        self.click("", f".tile input[value={json.dumps(image)}]")

    def texts(self, selector):
        """The texts of all elements that match."""
        return self.js(f"[...document.querySelectorAll({json.dumps(selector)})].map((one) => one.textContent.trim())")

    def wait_texts(self, selector, texts, seconds=60):
        wait_for(lambda: self.texts(selector) == texts, seconds, f"{selector} are {texts}", self.text)

    def fill(self, name, value):
        """Replaces the content of the field `name`, as soon as it is shown and so can take the focus."""
        self.wait(f"(() => {{ const one = document.querySelector('[name=\"{name}\"]');"
                  " one?.focus(); one?.select?.(); return one === document.activeElement; })()")
        self.type(value)

    def value(self, name):
        """What the field `name` holds, as soon as it is shown."""
        return self.wait(f"(() => {{ const one = document.querySelector('[name=\"{name}\"]');"
                         " return one && [one.value]; })()")[0]

    def error_at(self, name):
        """Waits for an error at the field `name`, and returns its text."""
        return self.wait(f"document.querySelector('.field:has([name=\"{name}\"]) .error')?.textContent")

    def choose(self, name, label):
        """Selects the shortest option of the list `name` whose label begins with `label`."""
        self.wait(f"""(() => {{
          const list = document.querySelector('[name="{name}"]');
          const option = [...list?.options ?? []].sort((a, b) => a.label.length - b.label.length)
            .find((one) => one.label.startsWith({json.dumps(label)}));
          if (!option) return false;
          list.value = option.value;
          list.dispatchEvent(new Event("change", {{bubbles: true}}));
          return true;
        }})()""")

    def set_date(self, name, day):
        """Sets or clears the date field `name`. It does not type, because the date format varies by language."""
        self.js(f"""(() => {{
          const one = document.querySelector('[name="{name}"]');
          one.value = "{day or ''}";
          one.dispatchEvent(new Event("change", {{bubbles: true}}));
        }})()""")

    def give(self, name, *paths):
        """Chooses files in the file field `name`."""
        root = self.call("DOM.getDocument")["root"]["nodeId"]
        field = self.call("DOM.querySelector", nodeId=root, selector=f'[name="{name}"]')["nodeId"]
        self.call("DOM.setFileInputFiles", files=list(map(str, paths)), nodeId=field)

    def type(self, text):
        self.call("Input.insertText", text=text)

    def press(self, key):
        code, text = KEYS[key]
        for kind, typed in (("keyDown", text), ("keyUp", "")):
            self.call("Input.dispatchKeyEvent", type=kind, key=key, code=key, text=typed,
                      windowsVirtualKeyCode=code)

    def press_keys(self, text):
        """Presses the key of each character: a small letter, a digit, a hyphen, a space or a line end."""
        for character in text:
            if character == "\n":
                self.press("Enter")
                continue
            capital = character.upper()
            code, number = {" ": ("Space", 32), "-": ("Minus", 189)}.get(character) or (
                f"{'Digit' if character.isdigit() else 'Key'}{capital}", ord(capital))
            for kind, typed in (("keyDown", character), ("keyUp", "")):
                self.call("Input.dispatchKeyEvent", type=kind, key=character, code=code, text=typed,
                          windowsVirtualKeyCode=number)

    def tab_to(self, text, limit=60):
        """Presses the tab key until the element with `text` has the focus."""
        for _ in range(limit):
            self.press("Tab")
            if self.js("(document.activeElement.getAttribute('aria-label') ??"
                       " (document.activeElement.labels?.[0] ?? document.activeElement).textContent).trim()") == text:
                return
        raise AssertionError(f"no way to {text!r} by the tab key\n{self.text()}")

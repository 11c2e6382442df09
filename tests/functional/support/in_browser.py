# SPDX-License-Identifier: Apache-2.0
"""The base of tests of the dashboard: a browser that begins at the login,
and checks of every page."""

import os
import pathlib
import unittest

from support.browser import HAS_CHROMIUM, NEEDS_CHROMIUM, Browser
from support.cluster import logs

# Debian has no axe-core. If SF_AXE names its file axe.min.js, each screenshot comes with its checks.
AXE = os.environ.get("SF_AXE")
RUN_AXE = """axe.run({exclude: [".xterm"]}).then(({violations}) => {
  window.violations = violations.flatMap(({id, nodes}) => nodes.map(({html}) => `${id}: ${html}`));
}); window.violations = null"""

# Finds text with less contrast than WCAG 2.2, 1.4.3 requires: 4.5, and 3 for large text.
TOO_PALE = """(() => {
  const channels = (colour) => colour.match(/[0-9.]+/g).map(Number);
  const light = (colour) => {
    const [r, g, b] = channels(colour).map((c) => c / 255)
      .map((c) => (c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4));
    return 0.2126 * r + 0.7152 * g + 0.0722 * b;
  };
  const behind = (one) => {
    for (; one; one = one.parentElement) {
      const colour = getComputedStyle(one).backgroundColor;
      if ((channels(colour)[3] ?? 1) === 1) return colour;
    }
    return "rgb(255, 255, 255)";
  };
  const judge = (said, style, one) => {
    const [a, b] = [light(style.color), light(behind(one))];
    const ratio = (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05);
    const size = parseFloat(style.fontSize);
    const large = size >= 24 || (size >= 18.66 && style.fontWeight >= 700);
    return ratio < (large ? 3 : 4.5) ? [`${said}: ${style.color} on ${behind(one)} is ${ratio.toFixed(2)}`] : [];
  };
  const found = [];
  const root = document.querySelector("dialog") ?? document.body;
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  let count = 0;
  while (walker.nextNode()) {
    const { parentElement: one, data } = walker.currentNode;
    const isForScreenReaders = channels(getComputedStyle(one).color)[3] === 0;
    if (!data.trim() || !one.checkVisibility() || isForScreenReaders) continue;
    count += 1;
    found.push(...judge(data.trim().slice(0, 40), getComputedStyle(one), one));
  }
  for (const one of root.querySelectorAll("input, textarea, select")) {
    found.push(...judge(`the text of ${one.name}`, getComputedStyle(one), one));
    found.push(...judge(`the hint in ${one.name}`, getComputedStyle(one, "::placeholder"), one));
  }
  for (const one of root.querySelectorAll("td[data-title]")) {
    found.push(...judge("a title of a cell", getComputedStyle(one, "::before"), one));
  }
  return {count, found};
})()"""

# An expression for the lines of the console, as the terminal has them for screen readers.
TERMINAL_ROWS = "[...document.querySelectorAll('.surface [role=listitem]')]"


@unittest.skipUnless(HAS_CHROMIUM, NEEDS_CHROMIUM)
class InBrowser:
    """One browser for a class of tests. Its requests and complaints are checked after each test."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # Chromium drops its requests when a link of its host comes or goes, as links do on a node.
        cls.browser = Browser(cls.bed, "infra")
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        super().setUp()
        self.browser.new_page()
        self.browser.call("Storage.clearDataForOrigin", origin=self.page_url(), storageTypes="local_storage")
        self.browser.screen(1280)
        self.open_page()

    def page_url(self):
        """The address that the user has of the node."""
        return self.asked().url

    def open_page(self):
        self.browser.open(f"{self.page_url()}/ui")
        self.browser.wait_text("Log in")

    def tearDown(self):
        # Chromium reports the calendar icon of a date field as a request.
        own = (self.page_url(), f"blob:{self.page_url()}/", "about:", "data:image/svg+xml;")
        self.assertEqual([], [url for url in self.browser.requests if not url.startswith(own)])
        self.assertEqual([], self.browser.complaints)
        super().tearDown()

    def log_in(self, namespace, key):
        self.browser.fill("namespace", namespace)
        self.browser.fill("key", key)
        self.browser.press("Enter")
        self.browser.wait_text("Log out")

    def view(self, *path):
        self.browser.open(f"{self.page_url()}/ui#/{'/'.join(path)}")

    def look(self, name, scheme, width):
        """Saves a screenshot, and checks that the page can be read and fits the window."""
        browser = self.browser
        with self.subTest(f"{name} {scheme} {width}"):
            browser.picture(logs() / "ui" / f"{name}-{scheme}-{width}.png")
            seen = browser.js(TOO_PALE)
            self.assertGreater(seen["count"], 3)
            self.assertEqual([], seen["found"])
            self.assertLessEqual(browser.js("document.documentElement.scrollWidth"), width)
            self.assertEqual([], browser.js(
                "[...document.querySelectorAll('input, select, textarea, button')].filter((one) =>"
                " one.checkVisibility() && !one.labels?.length && !one.textContent.trim()"
                " && !one.getAttribute('aria-label')).map((one) => one.outerHTML)"))
            if AXE:
                browser.js(pathlib.Path(AXE).read_text() + ";" + RUN_AXE)
                self.assertEqual([], browser.wait("window.violations && {all: window.violations}")["all"])

    def look_on_both(self, name):
        """Looks at the page on a phone, and then on a desk."""
        for width in (390, 1440):
            self.browser.screen(width)
            self.look(name, "light", width)

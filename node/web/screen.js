// SPDX-License-Identifier: Apache-2.0
// The screen of an instance: noVNC, version 1.3 of Debian 12 or version 1.6 of Debian 13.

import { library } from "./library.js";

// Key symbols of X11. Those of other characters are their code points.
const KEYS = { "\n": 0xff0d, "\t": 0xff09 };
const SHIFT = 0xffe1;
const SHIFTED = /[A-Z~!@#$%^&*()_+{}|:"<>?]/; // on a US keyboard, as QEMU has
const PAUSE = 50; // milliseconds between typed characters: guests lose those that come faster

/** Loads noVNC. Returns a function that fills a place with the screen behind a stream. */
export async function loadScreen() {
  // noVNC shows the guest's mouse pointer by a data: URL, which the policy of this page forbids. It draws the pointer
  // on devices with a touch screen, which are those that have this property.
  document.ontouchstart ??= null;
  const { default: RFB } = await library("novnc/core/rfb.js", (url) => import(url));
  return (place, stream) => openScreen(new RFB(place, stream), stream);
}

function openScreen(rfb, stream) {
  rfb.scaleViewport = true;
  rfb.showDotCursor = true;
  rfb.background = "transparent";
  const isOpen = () => stream.readyState === WebSocket.OPEN;

  /** Types the text, because few guests have an agent for the clipboard. */
  async function paste(text) {
    for (const character of text.replace(/\r\n?/g, "\n")) {
      if (!isOpen()) return;
      const isShifted = SHIFTED.test(character);
      if (isShifted) rfb.sendKey(SHIFT, "ShiftLeft", true);
      rfb.sendKey(KEYS[character] ?? character.codePointAt(0));
      if (isShifted) rfb.sendKey(SHIFT, "ShiftLeft", false);
      await new Promise((resolve) => setTimeout(resolve, PAUSE));
    }
  }

  return {
    focus: () => rfb.focus(),
    paste,
    pressCtrlAltDel: () => rfb.sendCtrlAltDel(),
    close() { if (isOpen()) rfb.disconnect(); },
  };
}

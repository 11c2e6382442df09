// SPDX-License-Identifier: Apache-2.0
// A terminal for serial consoles: xterm.js, version 3 of Debian 12 or version 5 of Debian 13.

import { copy, h } from "./dom.js";
import { library } from "./library.js";

const SCROLLBACK = 10000; // lines

/** Loads xterm.js. Returns openTerminal(). */
export async function loadTerminal() {
  if (!window.Terminal) {
    await library("xterm.css", (href) => addToHead("link", { rel: "stylesheet", href }));
    await library("xterm.js", (src) => addToHead("script", { src }));
  }
  return openTerminal;
}

function addToHead(tag, props) {
  return new Promise((resolve, reject) => {
    document.head.append(h(tag, { ...props, onload: resolve, onerror: reject }));
  });
}

/** Fills `place` with a terminal for the bytes of `stream`, which begins with the end of the console's log. */
function openTerminal(place, stream) {
  const { color, backgroundColor } = getComputedStyle(place);
  const terminal = new window.Terminal({
    theme: { foreground: color, cursor: color, background: backgroundColor },
    fontFamily: '"DejaVu Sans Mono", monospace', fontSize: 14, scrollback: SCROLLBACK, screenReaderMode: true,
  });
  // Without this, version 5 makes <style> elements, which the policy of this page forbids.
  const canvas = window.CanvasAddon && new window.CanvasAddon.CanvasAddon();
  if (canvas) terminal.loadAddon(canvas);
  terminal.open(place);
  const isVersion3 = !terminal.onData;
  if (isVersion3) keepCursorAtSoftReset(terminal._core);

  const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];
  let isFirst = true;
  let isMuted = false;
  const send = (text) => { if (!isMuted && stream.readyState === WebSocket.OPEN) stream.send(encoder.encode(text)); };
  if (isVersion3) terminal.on("data", send);
  else terminal.onData(send);
  stream.addEventListener("message", ({ data }) => {
    terminal.write(decoder.decode(data, { stream: true }));
    if (!isFirst) return;
    // Programs ask terminals for their type and the like. The terminal must not answer the questions in the log, because
    // the guest would take the answers for typed text. It handles the log in a timeout that it has just set.
    isFirst = false;
    isMuted = true;
    setTimeout(() => { isMuted = false; });
  });

  const size = new ResizeObserver(([{ contentRect }]) => fit(place, terminal, contentRect.height));
  size.observe(place);
  // As in other terminals, selecting is copying. The mouse button may be released elsewhere.
  const copySelection = () => { if (terminal.hasSelection()) copy(terminal.getSelection()); };
  const select = () => document.addEventListener("mouseup", copySelection, { once: true });
  place.addEventListener("mousedown", select, true);

  return {
    focus: () => terminal.focus(),
    paste: (text) => (terminal.paste ? terminal.paste(text) : send(text.replace(/\r?\n/g, "\r"))),
    close() {
      size.disconnect();
      place.removeEventListener("mousedown", select, true);
      // Without its canvas, version 5 makes <style> elements, so it must not be in the page any more.
      terminal.element.remove();
      canvas?.dispose();
      terminal.dispose();
    },
  };
}

/**
 * systemd sends a soft reset (DECSTR) before each login prompt. It must not move the cursor, but version 3 moves it to the
 * top, and the prompt then overwrites old lines. That version has no public way to handle a sequence.
 */
function keepCursorAtSoftReset(core) {
  const handler = core._inputHandler;
  const softReset = handler.softReset.bind(handler);
  handler.softReset = (...values) => {
    const { x, y } = core.buffer;
    softReset(...values);
    Object.assign(core.buffer, { x, y });
  };
}

/** Gives the terminal as many columns and lines as there is room for. */
function fit(place, terminal, height) {
  const cells = place.querySelector(".xterm-screen").getBoundingClientRect();
  const width = place.querySelector(".xterm-viewport").clientWidth; // without its scroll bar
  if (cells.width === 0 || width === 0) return;
  terminal.resize(Math.max(2, Math.floor(width / (cells.width / terminal.cols))),
    Math.max(1, Math.floor(height / (cells.height / terminal.rows))));
}

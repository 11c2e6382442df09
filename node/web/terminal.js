// SPDX-License-Identifier: Apache-2.0
// A terminal for serial consoles: xterm.js, version 3 of Debian 12 or version 5 of Debian 13.

import { copy, h } from "./dom.js";
import { addToHead, library } from "./library.js";

const SCROLLBACK = 10000; // lines
const FONT = '"DejaVu Sans Mono", monospace';
const SCROLL_BAR = 16; // pixels, like the sizes of fonts
const [SMALLEST_FONT, READABLE_FONT, USUAL_FONT, LARGEST_FONT] = [5, 12, 14, 22];
// A serial line does not tell the guest the terminal's size, and guests assume this one.
const SERIAL_SIZE = { cols: 80, rows: 24 };

/** Loads xterm.js. Returns openTerminal(). */
export async function loadTerminal() {
  if (!window.Terminal) {
    await library("xterm.css", (href) => addToHead("link", { rel: "stylesheet", href }));
    await library("xterm.js", (src) => addToHead("script", { src }));
  }
  return openTerminal;
}

/**
 * Fills `place` with a terminal for the bytes of `stream`, which begins with the end of the console's log. The terminal
 * keeps its `size`, and only its font follows the window. `modify` may change typed text.
 */
function openTerminal(place, stream, { size = firstSize(place), modify }) {
  const { color, backgroundColor } = getComputedStyle(place);
  const terminal = new window.Terminal({
    theme: { foreground: color, cursor: color, background: backgroundColor },
    fontFamily: FONT, fontSize: fontFor(size, place), scrollback: SCROLLBACK, screenReaderMode: true, ...size,
  });
  // Without this, version 5 makes <style> elements, which the policy of this page forbids.
  const canvas = window.CanvasAddon && new window.CanvasAddon.CanvasAddon();
  if (canvas) terminal.loadAddon(canvas);
  terminal.open(place);
  const isVersion3 = !terminal.onData;
  if (isVersion3) {
    keepCursorAtSoftReset(terminal._core);
    keepDrawing(terminal._core);
  }

  const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];
  let isFirst = true;
  let isMuted = false;
  const send = (text) => { if (!isMuted && stream.readyState === WebSocket.OPEN) stream.send(encoder.encode(text)); };
  const type = (text) => send(modify(text));
  if (isVersion3) terminal.on("data", type);
  else terminal.onData(type);
  stream.addEventListener("message", ({ data }) => {
    terminal.write(decoder.decode(data, { stream: true }));
    if (!isFirst) return;
    // Programs ask terminals for their type and the like. The terminal must not answer the questions in the log, because
    // the guest would take the answers for typed text. It handles the log in a timeout that it has just set.
    isFirst = false;
    isMuted = true;
    setTimeout(() => { isMuted = false; });
  });

  const observer = new ResizeObserver(() => scaleFont(place, terminal));
  observer.observe(place);
  // As in other terminals, selecting is copying. The mouse button may be released elsewhere.
  const copySelection = () => { if (terminal.hasSelection()) copy(terminal.getSelection()); };
  const select = () => document.addEventListener("mouseup", copySelection, { once: true });
  place.addEventListener("mousedown", select, true);

  return {
    focus: () => terminal.focus(),
    paste: (text) => (terminal.paste ? terminal.paste(text) : send(text.replace(/\r?\n/g, "\r"))),
    // The terminal chooses the bytes, because those of an arrow depend on its mode.
    press: (keyCode) => terminal.textarea.dispatchEvent(new KeyboardEvent("keydown", { keyCode, cancelable: true })),
    /** Takes the size of the window, tells it to the guest's shell, and returns it. */
    fit() {
      const { cols, rows: allRows } = roomWith(USUAL_FONT, place);
      // A phone's keyboard covers the lower half of the window.
      const rows = matchMedia("(pointer: coarse)").matches ? Math.ceil(allRows / 2) : allRows;
      terminal.resize(cols, rows);
      scaleFont(place, terminal);
      // Ctrl+E and Ctrl+U remove a half-typed command, which would run otherwise.
      send(`\u0005\u0015stty cols ${cols} rows ${rows}\r`);
      return { cols, rows };
    },
    close() {
      observer.disconnect();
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

/**
 * Version 3 stops drawing while it is out of view. Of several changes that a busy browser reports together, it reads only
 * the first, and so can miss that it is back.
 */
function keepDrawing(core) {
  core.renderer.onIntersectionChange = () => {};
}

/** Returns how many columns and rows have room in `place`. A trial in the terminal would draw all glyphs of the font. */
function roomWith(fontSize, place) {
  const ruler = h("canvas").getContext("2d");
  ruler.font = `${fontSize}px ${FONT}`;
  const { width, fontBoundingBoxAscent: above, fontBoundingBoxDescent: below } = ruler.measureText("W");
  // The terminal rounds the width of a cell down to the device's pixels, and its height up.
  const cellWidth = Math.floor(width * devicePixelRatio) / devicePixelRatio;
  const padding = 2 * parseFloat(getComputedStyle(place).paddingTop);
  return { cols: Math.max(2, Math.floor((place.clientWidth - padding - SCROLL_BAR) / cellWidth)),
    rows: Math.max(1, Math.floor((place.clientHeight - padding) / (above + below + 1))) };
}

/** On a phone, 80 columns are too small to read. Output then wraps earlier, and only editors need Fit. */
const firstSize = (place) => ({ ...SERIAL_SIZE, cols: Math.min(SERIAL_SIZE.cols, roomWith(READABLE_FONT, place).cols) });

/** Returns the size of the largest font with which all columns and rows are visible. */
function fontFor({ cols, rows }, place) {
  for (let fontSize = LARGEST_FONT; fontSize > SMALLEST_FONT; fontSize--) {
    const room = roomWith(fontSize, place);
    if (room.cols >= cols && room.rows >= rows) return fontSize;
  }
  return SMALLEST_FONT;
}

function scaleFont(place, terminal) {
  if (terminal.setOption) terminal.setOption("fontSize", fontFor(terminal, place));
  else terminal.options.fontSize = fontFor(terminal, place);
  // Version 3 loses its place in the next frame if the height of a row has changed.
  requestAnimationFrame(() => requestAnimationFrame(() => terminal.element.isConnected && terminal.scrollToBottom()));
}

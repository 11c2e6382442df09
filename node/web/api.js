// SPDX-License-Identifier: Apache-2.0
// The one way to the API: calls with the token, and what is on screen asked for again and again.

import { session } from "./session.js";

// The API is where this file's folder lies, whatever a proxy has put before both.
const BASE = new URL("..", import.meta.url).href.replace(/\/$/, "");
const PERIOD = 1500; // milliseconds between an answer and the next question
const DEADLINE = 30000;
const NOT_MODIFIED = 304;
const STALE = "110"; // the code of that warning
const FILE_DEADLINE = 300000; // for a piece of an upload by a slow line
const NO_RESPONSE = "This node is not responding";
const NOTE_LASTS = 10000;
const notes = new Map(); // timers, by path
const lists = new Map(); // the last answers that had a tag, by path: { tag, data }

/** `reason` and `field` are those of the API's answer. Code branches on them, and never on the message. */
export class ApiError extends Error {
  constructor(status, message, { reason, field } = {}) {
    super(message);
    Object.assign(this, { status, reason, field });
  }
}

let clockOffset = 0; // milliseconds by which the node's clock is ahead

/** Returns the seconds since the epoch by the node's clock, because that of a classroom's PC may be wrong. */
export const nodeTime = () => (Date.now() + clockOffset) / 1000;

let lostSession = () => {};
let noted = () => {};

/** What the page tells its frame. */
export const reports = {
  /** Called when a login is needed. */
  set onLost(handler) { lostSession = handler; },
  /** Called with who notes something and what, how things stand; "" when all is well. */
  set onNote(handler) { noted = handler; },
};

export async function logIn(namespace, key) {
  const answer = await send("POST", "/auth", { namespace, key, session: true }, null);
  session.begin(namespace, await answer.json());
  lists.clear();
}

/** A namespace can get or lose its budget during a login. Returns whether it has. */
export async function learnRole() {
  const { token } = session;
  const own = !session.isAdmin && await get(path("auth", "namespaces", session.namespace)).catch(() => null);
  return Boolean(own) && session.token === token && session.learn(own);
}

/** The answer to a call: JSON, or as `as` says "text" or "blob". `body`: what becomes JSON, or a Blob. */
export async function call(method, path, body, as = "json") {
  const answer = await authorized(method, path, body);
  const warning = answer.headers.get("Warning");
  noted(path, warning ? warningsIn(warning).join(" ") : "");
  // What is asked for only once would keep its note for ever.
  clearTimeout(notes.get(path));
  if (warning) notes.set(path, setTimeout(() => noted(path, ""), NOTE_LASTS));
  if (answer.status === NOT_MODIFIED) return lists.get(path).data;
  try {
    const data = await answer[as]();
    const tag = answer.headers.get("ETag");
    if (tag && method === "GET") lists.set(path, { tag, data });
    return data;
  } catch {
    throw new ApiError(0, NO_RESPONSE);
  }
}

/** Returns the bytes at `path` as a Blob that no browser renders. `progress` gets their count, and may throw to stop. */
export async function download(path, progress, signal) {
  const reader = (await authorized("GET", path, undefined, signal)).body.getReader();
  const chunks = [];
  for (let count = 0; ;) {
    const { done, value } = await reader.read().catch(() => { throw new ApiError(0, NO_RESPONSE); });
    if (done) return new Blob(chunks, { type: "application/octet-stream" });
    chunks.push(value);
    count += value.length;
    progress(count);
  }
}

export const sleep = (milliseconds) => new Promise((resolve) => { setTimeout(resolve, milliseconds); });

/** Makes the dry run of a POST. Returns its answer as `change`, and its `warnings` as sentences. */
export async function dryRun(path, body) {
  const answer = await authorized("POST", path, { ...body, dry_run: true });
  return { change: await answer.json(), warnings: warningsIn(answer.headers.get("Warning") ?? "") };
}

/** The address of this page at `node`, or else here. */
export const pageUrl = (node) => `${node ?? BASE}/ui`;

/** This is the address of the API, as this browser reaches it. */
export const apiUrl = BASE;

export const get = (path, as) => call("GET", path, undefined, as);

/** Returns a list with the objects of all namespaces that the user governs. */
export const getAll = (list) => get(session.isParent ? `${list}${list.includes("?") ? "&" : "?"}children=true` : list);

/** A connection to an instance. `at` is the path in its ticket. */
export function openStream(at) {
  const stream = new WebSocket(BASE.replace(/^http/, "ws") + at);
  stream.binaryType = "arraybuffer";
  return stream;
}

/** A path of segments that may hold anything. */
export const path = (...segments) => `/${segments.map(encodeURIComponent).join("/")}`;

function warningsIn(header) {
  return [...header.matchAll(/(\d{3}) \S+ "([^"]*)"/g)].map(([, code, text]) =>
    (code === STALE ? `The database is unavailable. This page shows ${staleState(text)}.` : `Warning: ${text}.`));
}

function staleState(warning) {
  const at = /as of ([0-9TZ:-]+)/.exec(warning);
  return at ? `the state as of ${new Date(at[1]).toLocaleTimeString("sv-SE")}` : "an older state";
}

async function authorized(method, path, body, signal) {
  const { token } = session;
  try {
    return await send(method, path, body, token, signal);
  } catch (error) {
    // The answer to a call of an earlier login does not end the present one.
    if (error.status === 401 && token && session.token === token) {
      session.close();
      lostSession();
    }
    throw error;
  }
}

async function send(method, path, body, token, signal) {
  const headers = {};
  if (token) headers.Authorization = `Bearer ${token}`;
  if (method === "GET" && lists.has(path)) headers["If-None-Match"] = lists.get(path).tag;
  const isFile = body instanceof Blob;
  if (body !== undefined) headers["Content-Type"] = isFile ? "application/octet-stream" : "application/json";
  let answer;
  try {
    answer = await fetch(BASE + path, {
      method, headers, body: body === undefined || isFile ? body : JSON.stringify(body),
      cache: "no-store", credentials: "omit", signal: signal ?? AbortSignal.timeout(isFile ? FILE_DEADLINE : DEADLINE),
    });
  } catch {
    throw new ApiError(0, NO_RESPONSE);
  }
  // The header has whole seconds, rounded down.
  clockOffset = Date.parse(answer.headers.get("Date")) + 1000 - Date.now() || 0;
  if (answer.ok || answer.status === NOT_MODIFIED) return answer;
  const said = await answer.json().catch(() => ({}));
  const text = typeof said.error === "string" ? said.error : JSON.stringify(said.error ?? said);
  throw new ApiError(answer.status, text, said);
}

// ---- what is on screen --------------------------------------------------------------------------

/** Everything that one view asks for again and again; over when another takes its place. */
export class Live {
  #over = false;
  #wake = new Set();
  #ends = [];
  #seen = () => { if (!document.hidden) this.refresh(); };

  constructor() {
    document.addEventListener("visibilitychange", this.#seen);
  }

  end() {
    this.#over = true;
    document.removeEventListener("visibilitychange", this.#seen);
    this.refresh();
    for (const end of this.#ends.splice(0)) end();
  }

  /** Calls `end` when another view takes the place of this one. */
  atEnd(end) {
    this.#ends.push(end);
  }

  /** Asks for everything at once, as somebody has just changed something. */
  refresh() {
    for (const wake of this.#wake) wake();
    this.#wake.clear();
  }

  /**
   * Gives what `ask` promises to `show`, again and again while the tab is seen, one question at a
   * time. An error of 404 is final and goes to `gone`; of any other the banner tells, and what
   * was shown stays. `period`: milliseconds between an answer and the next question.
   */
  async watch(ask, show, gone = (error) => noted(ask, error.message), period = PERIOD) {
    let shown = null;
    while (!this.#over) {
      if (!document.hidden) {
        try {
          const answer = await ask();
          if (this.#over) return;
          // What has not changed needs no work, and screen readers no second reading.
          const text = JSON.stringify(answer);
          noted(ask, "");
          if (text !== shown) show(answer);
          shown = text;
        } catch (error) {
          if (this.#over || error.status === 401) return;
          if (!(error instanceof ApiError)) throw error;
          if (error.status === 404) return gone(error);
          noted(ask, `${error.message}. Retrying.`);
        }
      }
      await this.#pause(period);
    }
  }

  #pause(period) {
    return new Promise((resolve) => {
      this.#wake.add(resolve);
      setTimeout(() => {
        this.#wake.delete(resolve);
        resolve();
      }, period);
    });
  }
}

// SPDX-License-Identifier: Apache-2.0
// The one way to the API: calls with the token, and what is on screen asked for again and again.

import { ApiError, NO_RESPONSE, statusInWords, withoutAdviceForPrograms, withoutFlags } from "./errors.js";
import { session } from "./session.js";

// The API is where this file's folder lies, whatever a proxy has put before both.
const BASE = new URL("..", import.meta.url).href.replace(/\/$/, "");
const PERIOD = 1500; // milliseconds between an answer and the next question
const DEADLINE = 30000;
const [RETRY_PAUSE, PATIENCE] = [500, 6 * 3600000];
const [NOT_MODIFIED, TOO_EARLY] = [304, 406];
const STALE = "110"; // the code of that warning
const FILE_DEADLINE = 300000; // for a piece of an upload by a slow line
const NOTE_LASTS = 10000;
const notes = new Map(); // timers, by path
const lists = new Map(); // the last answers that had a tag, by path: { tag, data }
const unanswered = new Map(); // the idempotency keys of changes that have not succeeded, by their request

let clockOffset = 0; // milliseconds by which the node's clock is ahead

/** Returns the seconds since the epoch by the node's clock, because that of a classroom's PC may be wrong. */
export const nodeTime = () => (Date.now() + clockOffset) / 1000;

let lostSession = () => {};
let noted = () => {};

/** What the page tells its frame. */
export const reports = {
  /** Called with the reason when a login is needed. */
  set onLost(handler) { lostSession = handler; },
  /** Called with who notes something and what, how things stand; "" when all is well. */
  set onNote(handler) { noted = handler; },
};

export async function logIn(namespace, key, logoutUrl) {
  const answer = await send("POST", "/auth", { namespace, key, session: true }, {});
  session.begin(namespace, await read(answer, "json", "GET"), nodeTime(), logoutUrl);
  lists.clear();
}

/** Returns the provider of single sign-on, or null. Keys must work without it, so a failure also gives null. */
export const getProvider = () => send("GET", "/auth/sso", undefined, {}).then((answer) => answer.json())
  .then((provider) => (provider.issuer ? provider : null)).catch(() => null);

export const redeemCode = async (login) => read(await send("POST", "/auth/sso/login", login, {}), "json", "GET");

/** A namespace can get or lose its budget during a login. Returns whether it has. */
export async function learnRole() {
  const { token } = session;
  const own = !session.isAdmin && await get(path("auth", "namespaces", session.namespace)).catch(() => null);
  return Boolean(own) && session.token === token && session.learn(own);
}

/** The answer to a call: JSON, or as `as` says "text" or "blob". `body`: what becomes JSON, or a Blob. */
export async function call(method, path, body, as = "json") {
  if (method === "GET" || body instanceof Blob) return request(method, path, body, as);
  // A repeat after a lost response has the same key, so that the node creates no twin.
  const change = JSON.stringify([method, path, body]);
  if (!unanswered.has(change)) unanswered.set(change, randomHex(16));
  const data = await request(method, path, body, as, unanswered.get(change));
  unanswered.delete(change);
  return data;
}

/** After this, the same request is a new one, and no retry. */
export const forgetUnanswered = () => unanswered.clear();

export const randomHex = (count) =>
  Array.from(crypto.getRandomValues(new Uint8Array(count)), (byte) => byte.toString(16).padStart(2, "0")).join("");

async function request(method, path, body, as, key) {
  const answer = await authorized(method, path, body, { key });
  const warning = answer.headers.get("Warning");
  noted(path, warning ? warningsIn(warning).join(" ") : "");
  // What is asked for only once would keep its note for ever.
  clearTimeout(notes.get(path));
  if (warning) notes.set(path, setTimeout(() => noted(path, ""), NOTE_LASTS));
  if (answer.status === NOT_MODIFIED) return lists.get(path).data;
  const data = await read(answer, as, method);
  const tag = answer.headers.get("ETag");
  if (tag && method === "GET") lists.set(path, { tag, data });
  return data;
}

const noResponse = (method, message = NO_RESPONSE) => new ApiError(0, message, { isUncertain: method !== "GET" });

const read = (answer, as, method) => answer[as]().catch(({ name }) => {
  throw noResponse(method, name === "SyntaxError" ? "The response is not from the node, but perhaps from a proxy" : undefined);
});

/** Returns the bytes at `path` as a Blob that no browser renders. `progress` gets their count, and may throw to stop. */
export async function download(path, progress, signal) {
  const reader = (await authorized("GET", path, undefined, { signal })).body.getReader();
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

/** Repeats `request` while the node `isBusy` with what must come first, such as the fetch of an image. Calls `onWait` with its reason. */
export async function whenReady(request, signal, onWait = () => {}, isBusy = ({ status }) => status === TOO_EARLY) {
  for (const end = Date.now() + PATIENCE; ; await sleep(RETRY_PAUSE)) {
    signal.throwIfAborted();
    try {
      return await request();
    } catch (error) {
      if (!isBusy(error) || Date.now() > end) throw error;
      onWait(error.message);
    }
  }
}

/** Makes the dry run of a POST. Returns its answer as `change`, and its `warnings` as sentences. */
export async function dryRun(path, body) {
  const answer = await authorized("POST", path, { ...body, dry_run: true });
  return { change: await read(answer, "json", "GET"), warnings: warningsIn(answer.headers.get("Warning") ?? "") };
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
    (code === STALE ? `The database is unavailable. This page shows ${staleState(text)}.` : `Warning: ${withoutFlags(text)}.`));
}

function staleState(warning) {
  const at = /as of ([0-9TZ:-]+)/.exec(warning);
  return at ? `the state as of ${new Date(at[1]).toLocaleTimeString("sv-SE")}` : "an older state";
}

async function authorized(method, route, body, options) {
  const { token, namespace } = session;
  try {
    return await send(method, route, body, { token, ...options });
  } catch (error) {
    if (error.status !== 401 || !token) throw error;
    // The API also has this status for a request that only administrators may make.
    const own = path("auth", "namespaces", namespace);
    const refusal = await send("GET", own, undefined, { token }).then(() => null, (one) => one);
    if (!refusal) throw new ApiError(403, "This is only for administrators", { reason: "forbidden" });
    if (refusal.status !== 401) throw refusal;
    // The answer to a call of an earlier login does not end the present one.
    if (session.token === token) {
      const why = whyLoggedOut(refusal);
      session.close();
      lostSession(why);
    }
    throw error;
  }
}

function whyLoggedOut({ message }) {
  const remedy = (forKeys) => (session.isPerson ? "Log in again." : forKeys);
  if (session.hasExpired(nodeTime())) return `Your session has expired. ${remedy("Open your invitation link again, or enter your key.")}`;
  return `Your session has ended: ${message.replace(/^token refused: /, "")}. ${remedy("Log in with a valid key, or ask for a new link.")}`;
}

async function send(method, path, body, { token, signal, key }) {
  // A browser would resolve such a segment, and so send the request to another object.
  if (/\/\.\.?(\/|$)/.test(path)) throw new ApiError(400, "A browser cannot use the names . and ..");
  const headers = {};
  if (key) headers["Idempotency-Key"] = key;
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
    throw noResponse(method);
  }
  // The header has whole seconds, rounded down.
  clockOffset = Date.parse(answer.headers.get("Date")) + 1000 - Date.now() || 0;
  if (answer.ok || answer.status === NOT_MODIFIED) return answer;
  const { error, reason, field } = await answer.json().catch(() => null) ?? {};
  const message = typeof error === "string" ? withoutAdviceForPrograms(error) : statusInWords(answer.status);
  // The node asks for a retry only if it has changed nothing.
  const isUncertain = method !== "GET" && [500, 502, 503, 504].includes(answer.status) && !answer.headers.has("Retry-After");
  throw new ApiError(answer.status, message, { reason, field, isUncertain, fullMessage: error });
}

// ---- what is on screen --------------------------------------------------------------------------

/** Everything that one view asks for again and again; over when another takes its place. */
export class Live {
  #over = false;
  #refreshes = 0;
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

  get isOver() { return this.#over; }

  /** Calls `end` when another view takes the place of this one. */
  atEnd(end) {
    this.#ends.push(end);
  }

  /** Asks for everything at once, and draws it even if it is the same, because the page's own state may have changed. */
  refresh() {
    this.#refreshes++;
    for (const wake of this.#wake) wake();
    this.#wake.clear();
  }

  /**
   * Gives what `ask` promises to `show`, again and again while the tab is seen, one question at a
   * time. The node's 403 or 404 is final and goes to `gone`. The banner shows any other error, and the
   * view stays. `period`: milliseconds between an answer and the next question.
   */
  async watch(ask, show, gone = (error) => noted(ask, error.message), period = PERIOD) {
    let shown = {};
    while (!this.#over) {
      const refreshes = this.#refreshes;
      if (!document.hidden) {
        try {
          const answer = await ask();
          if (this.#over) return;
          // What has not changed needs no work, and screen readers no second reading.
          const text = answer === shown.answer ? shown.text : JSON.stringify(answer);
          noted(ask, "");
          if (text !== shown.text || refreshes !== shown.refreshes) show(answer);
          shown = { answer, text, refreshes };
        } catch (error) {
          if (this.#over || error.status === 401) return;
          if (!(error instanceof ApiError)) throw error;
          if (["forbidden", "not_found"].includes(error.reason)) return gone(error);
          noted(ask, `${error.message}. Retrying.`);
        }
      }
      // A response that was on its way during a refresh may be from before the change.
      if (refreshes === this.#refreshes) await this.#pause(period);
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

// SPDX-License-Identifier: Apache-2.0
// This module knows who is logged in. The page stores a token, which ends after ten hours or with its key, and never the key itself. Each
// tab has its own login, so that a teacher can try a student's link. A new tab begins with the newest login.

const ITEM = "shakenfist.session";
const LOGGED_OUT = "shakenfist.logged-out";
const [LIFETIME, CLOCK_SLACK] = [10 * 3600, 60]; // seconds

function read(name, item = ITEM) {
  try {
    return JSON.parse(window[name].getItem(item));
  } catch {
    return null;
  }
}

/** A browser may forbid the storage. The login then lasts until a reload. */
function write(name, value, item = ITEM) {
  try {
    if (value) window[name].setItem(item, JSON.stringify(value));
    else window[name].removeItem(item);
  } catch { /* Nothing is stored. */ }
}

const remembered = new Map(); // for a browser that forbids the storage

/** Keeps a `value` until this tab is closed. */
export function remember(item, value) {
  remembered.set(item, value);
  write("sessionStorage", value, item);
}

export const recall = (item) => remembered.get(item) ?? read("sessionStorage", item) ?? undefined;

/** Adds `values` to history.state, which the browser returns when the user comes back to this view. */
export const keepForBack = (values) => history.replaceState({ ...history.state, ...values }, "");

/** The browser keeps the SSH public key that was last used in each namespace. */
export const lastSshKey = (namespace) => read("localStorage", `shakenfist.ssh.${namespace}`) ?? "";
export const keepSshKey = (namespace, key) =>
  write("localStorage", !/PRIVATE KEY|Private-Lines/.test(key) && key, `shakenfist.ssh.${namespace}`);

const stored = () => read("sessionStorage") ?? read("localStorage") ?? {};

let login = stored();
if (login.token) write("sessionStorage", login);

/** A person, who logs in with single sign-on, is a key that has her address as its name. */
export const isPerson = (keyName) => keyName.includes("@");

export const session = {
  get token() { return login.token; },
  get open() { return Boolean(login.token); },
  get namespace() { return login.namespace ?? ""; },
  get keyName() { return login.keyName; },
  get isPerson() { return isPerson(login.keyName ?? ""); },
  get logoutUrl() { return login.logoutUrl; },
  get isAdmin() { return login.namespace === "system"; },
  /** Whether the namespace has a budget, and so may have children. */
  get isParent() { return Boolean(login.isParent); },
  get managesOthers() { return this.isAdmin || this.isParent; },
  /** Whether the user sets the quota of the namespace `space`, and sees its objects. */
  governs(space) { return this.isAdmin || space.parent === this.namespace; },
  /** A key that expires changes the keys only of children. */
  managesKeysOf({ parent }) { return Boolean(login.managesKeys) || (this.mayChange && parent === this.namespace); },
  /** Whether the key's expiry is all that keeps it from changing keys. */
  get hasExpiringKey() { return this.mayChange && !login.managesKeys; },
  get mayChange() { return !login.readOnly; },
  /** Returns the URL of a node, as other machines reach it. */
  get node() { return login.node; },
  /** Holds the passwords that nodes have made, as { text, since }, by the UUID of the instance. A reload forgets them. */
  passwords: new Map(),

  /** Whether the login has had its full time. If its key expires sooner, so does the token. */
  hasExpired(now) { return !(now < login.since + LIFETIME - CLOCK_SLACK); },

  /** `welcome` is the answer of POST /auth. `logoutUrl` ends a person's session at the provider. */
  begin(namespace, welcome, now, logoutUrl) {
    this.passwords.clear();
    login = {
      namespace, since: now, token: welcome.access_token, keyName: welcome.key_name, readOnly: welcome.read_only,
      managesKeys: welcome.manages_keys, isParent: welcome.has_budget, node: welcome.nodes[0], logoutUrl,
    };
    write("sessionStorage", login);
    write("localStorage", login);
    if (this.isPerson) write("localStorage", null, LOGGED_OUT);
  },

  /** `own` is the user's namespace. Returns whether it has got or lost its budget. */
  learn(own) {
    if (this.isParent === Boolean(own.budget)) return false;
    login.isParent = Boolean(own.budget);
    write("sessionStorage", login);
    if (read("localStorage")?.token === login.token) write("localStorage", login);
    return true;
  },

  close() {
    this.passwords.clear();
    write("sessionStorage", null);
    if (stored().token === login.token) write("localStorage", null);
    login = { namespace: login.namespace };
  },
};

const logouts = new BroadcastChannel("shakenfist.logout");

/** Whether a person has logged out here. The provider may still know her, so the next user must be asked for a password. */
export const hasLoggedOut = () => Boolean(read("localStorage", LOGGED_OUT));

/** Ends this login in all tabs that have it. */
export function logOut() {
  if (session.isPerson) write("localStorage", true, LOGGED_OUT);
  logouts.postMessage(login.token);
  session.close();
}

/** Calls `handler` when another tab has ended this login. */
export function onLogOutElsewhere(handler) {
  logouts.onmessage = ({ data }) => {
    if (data !== login.token) return;
    session.close();
    handler();
  };
}

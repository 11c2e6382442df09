// SPDX-License-Identifier: Apache-2.0
// Puts the errors of requests into the page's words, which are neither those of sf nor those of JSON.

/**
 * `reason` and `field` are those of the API's response. Code branches on them, and never on the message.
 * `isUncertain` says that a change may have been made. `fullMessage` still has the advice for programs.
 */
export class ApiError extends Error {
  constructor(status, message, { reason, field, isUncertain = false, fullMessage } = {}) {
    super(message);
    Object.assign(this, { status, reason, field, isUncertain, fullMessage });
  }
}

/** Returns an error about a control of a form. `field` is the control, or its name. */
export const wrongField = (field, message) => Object.assign(new Error(message), { field });

export const NO_RESPONSE = "This node is not responding";

// A proxy sends these by itself, without our JSON.
const STATUS_WORDS = {
  403: "A proxy has refused the request",
  404: "A proxy does not know this address",
  413: "The request is too large for a proxy in front of the node",
  429: "A proxy has refused the request because there are too many",
  502: "A proxy cannot reach the node",
  503: "The service is unavailable",
  504: "The node did not respond to a proxy in time",
};

export const statusInWords = (status) => `${STATUS_WORDS[status] ?? "The request has failed"} (HTTP ${status})`;

// The node's messages end with remedies, some of which only sf or a program can follow.
const FOR_PROGRAMS = /(^|[\s(])--[a-z]|\bsf [a-z]+ [a-z]|\bto true\b|^set [a-z_]+ to\b|…\//;

export const withoutFlags = (message) => message.replace(/ \(sf: [^)]*\)/g, "");

export function withoutAdviceForPrograms(message) {
  const [problem, ...remedies] = withoutFlags(message).split("; ");
  // An administrator is also the remedy on the page.
  const forPeople = remedies.map((one) => one.replace(/(administrator can .*?) with:? sf .*/, "$1"));
  return [problem, ...forPeople.filter((one) => !FOR_PROGRAMS.test(one))].join("; ");
}

// These fields of requests have a control of another name.
const CONTROLS = {
  add: "tags", base: "url", delete_after: "hours", devices: "device", expires_in: "days", image: "url",
  network_uuid: "network", open_ports: "ports", reach: "destinations", stop_after: "hours",
};

// These words stand for fields whose control is hidden or absent.
const WORDS = new Map([["base", "image"], ["network_uuid", "network"], ["placed_on", "node"]]);

const lastPartOf = (field) => field.replace(/\[\d+\]$/, "").split(".").at(-1);
const wordFor = (field) => WORDS.get(lastPartOf(field)) ?? lastPartOf(field).replaceAll("_", " ");

/** Returns the visible control of `form` for a `field` of a request, such as instance.disk[1].size. */
function controlFor(form, field) {
  const [name, marked] = [lastPartOf(field), [...form.elements].find((one) => one.dataset.field === field)];
  if (marked) return marked;
  const disk = Number(/disk\[(\d+)\]\./.exec(field)?.[1]);
  if (disk > 0) return form.querySelectorAll(".disk")[disk - 1]?.querySelector(`[name^=${name === "size" ? "size" : "base"}]`);
  return [Object.hasOwn(CONTROLS, name) && CONTROLS[name], name].map((one) => one && form.elements.namedItem(one))
    .find((one) => one instanceof HTMLElement && !one.closest("[hidden]"));
}

const labelOf = (control) => control.labels[0]?.textContent.trim() ?? control.ariaLabel;

/** The API counts seconds. A control with `data-seconds` has a unit of that many, so its range is put into that unit. */
function rangeInUnit(message, control) {
  const [, given, least, most] = / is (-?\d+), but must be between (\d+) and (\d+)$/.exec(message)?.map(Number) ?? [];
  const inUnit = (seconds, round) => round(100 * seconds / control.dataset.seconds) / 100;
  return most && (given > most ? `Enter at most ${inUnit(most, Math.floor)}.` : `Enter at least ${inUnit(least, Math.ceil)}.`);
}

/** Returns the `control` of `form` that `problem` is about, if there is one, and a `text` that uses the form's labels. */
export function explain(problem, form) {
  const { field, message, reason } = problem;
  if (field instanceof HTMLElement) return { control: field, text: message };
  const control = field ? controlFor(form, field) : reason === "name_in_use" && controlFor(form, "name");
  if (!(problem instanceof ApiError)) return { control, text: message };
  const range = control?.dataset?.seconds && rangeInUnit(message, control);
  if (range) return { control, text: range };
  const quoted = (one) => (one.type === "checkbox" ? `“${labelOf(one)}”` : labelOf(one));
  const isLed = field && [" ", ":"].some((end) => message.startsWith(field + end));
  const lead = !isLed ? "" : control ? quoted(control) : wordFor(field);
  const rest = message.slice(isLed ? field.length : 0).replace(/(?<=[\s(])[a-z]+(?:_[a-z]+)+(?=[\s):,;]|$)/g, (key) => {
    const other = form.elements.namedItem(key);
    return other instanceof HTMLElement ? quoted(other) : key;
  });
  return { control, text: lead + rest };
}

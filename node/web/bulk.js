// SPDX-License-Identifier: Apache-2.0
// This module applies one change to several objects, and shows the result for each.

import { getAll, Live } from "./api.js";
import { failureText, inform } from "./dialog.js";
import { badge, h, morph, table } from "./dom.js";
import { fullName } from "./list.js";

/**
 * Returns a `submit` for ask() that calls `change(item, form, signal)` for each of the `items`, at most `parallel` at once.
 * If any fails, its error has a table of the results, and another call repeats only the failed ones. After Cancel, it
 * begins no further item. The `summary` of its error says what was done.
 * The user may change the form before a retry, so `describe(form)` says what the items of one attempt get.
 * Its property `results` has { item, isDone, made, got, error } for each item, where `made` is what `change` has returned.
 */
export function forEach(items, change, { parallel = 1, describe } = {}) {
  const results = items.map((item) => ({ item, isDone: false }));
  const doneOnes = () => results.filter(({ isDone }) => isDone);
  return Object.assign(submit, { results });

  async function submit(form, signal, report) {
    const waiting = results.filter(({ isDone }) => !isDone);
    const got = describe?.(form);
    const work = async () => {
      while (waiting.length > 0 && !signal?.aborted) {
        const result = waiting.shift();
        if (items.length > 1) report?.("Done", doneOnes().length, items.length, String);
        Object.assign(result, await change(result.item, form, signal)
          .then((made) => ({ isDone: true, made, got, error: null }), (error) => ({ error })));
      }
    };
    await Promise.all(Array.from({ length: parallel }, work));
    if (doneOnes().length === items.length) return;
    const failed = results.filter(({ error }) => error);
    // If one field of the form is wrong for all, its error belongs at that field.
    const isCommon = ({ error }) => error.field && error.message === failed[0].error.message;
    if (failed.length === items.length && (items.length === 1 || failed.every(isCommon))) throw failed[0].error;
    const names = doneOnes().map(({ item }) => fullName(item)).join(", ");
    const failures = failed.filter(({ error }) => error.name !== "AbortError").slice(0, 3)
      .map(({ item, error }) => ` ${fullName(item)}: ${failureText(error).replace(/\.$/, "")}.`).join("");
    throw Object.assign(new Error(`${failed.length} of ${items.length} failed. A retry repeats only the failed ones.`), {
      details: resultTable(results),
      summary: `Cancelled after ${doneOnes().length} of ${items.length}. Done: ${names || "none"}.${failures}`,
    });
  }
}

// A result may also have its own `word`, a reason `why` it was skipped, the present `state` of its object, and a word for
// work that is `pending` there.
const failureOf = ({ error, state }) => (error ? failureText(error) : state?.error_message);
function wordFor(result) {
  if (failureOf(result)) return result.error?.isUncertain ? "unknown" : "failed";
  if (result.isDone && result.pending) return result.pending;
  return result.word ?? (result.isDone ? "done" : "skipped");
}

/** Returns "28 done, 2 failed". */
function summaryOf(results) {
  const words = results.map(wordFor);
  return [...new Set(words)].sort().map((word) => `${words.filter((one) => one === word).length} ${word}`).join(", ");
}

function resultTable(results) {
  const cell = (one) => (failureOf(one) ? h("span", { class: "why" }, failureOf(one)) : [wordFor(one), one.why && `: ${one.why}`]);
  const rank = (one) => [failureOf(one), !one.isDone, true].findIndex(Boolean);
  return h("div", { class: "results", tabindex: 0 }, table("Results", [
    ["Name", (one) => fullName(one.item)],
    ["Result", cell],
    results.some(({ got }) => got) && ["Received", ({ got }) => got],
    results.some(({ state }) => state) && ["State", ({ state }) => state && badge(state.status ?? state.state)],
  ].filter(Boolean), results.toSorted((one, other) => rank(one) - rank(other)), ({ item }) => item.uuid ?? fullName(item)));
}

/**
 * Shows the `results` of forEach(). Work that goes on can still fail, so the table follows it: `look` returns objects with
 * a state, and `isOf(object, result)` says which one belongs to a result. `pendingIn(object)` returns a word if the work
 * is not finished. `more` are further buttons.
 */
export async function showResults(title, results, { look, isOf, pendingIn } = {}, more = null) {
  const [live, heading, place] = [new Live(), h("span"), h("div")];
  const draw = (objects) => {
    const present = results.map((result) => {
      const state = objects?.find((one) => isOf(one, result));
      return { ...result, state, pending: look && (objects ? state && pendingIn(state) : "requested") };
    });
    morph(heading, `${title}: ${summaryOf(present)}`);
    morph(place, resultTable(present));
  };
  draw(null);
  if (look) live.watch(look, draw);
  await inform(heading, place, more);
  live.end();
}

/** Makes showResults() follow the instances, or those that have replaced them. */
export const INSTANCE_STATES = { look: () => getAll("/instances"), isOf: ({ uuid }, { item, made }) => uuid === (made?.uuid ?? item.uuid),
  pendingIn: ({ status }) => ["starting", "deleting"].includes(status) && status };

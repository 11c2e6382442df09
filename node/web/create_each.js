// SPDX-License-Identifier: Apache-2.0
// An administrator fills in the create form once, and each selected namespace gets that instance.

import { call, get, Live, path } from "./api.js";
import { bodyOf, fieldsFor } from "./create.js";
import { ask, inform } from "./dialog.js";
import { badge, h, morph, progressBar, table, tick } from "./dom.js";
import { leftOf } from "./limits.js";
import { named } from "./list.js";

const KEY_HINT = "This key opens all of them. No password is set: each owner gets her own with New password";

const canBeShared = (image) => image?.namespace === "system" && !image.shared && image.kind !== "short_name";

export async function createForEach(spaces, { live, say }) {
  const images = await get("/images?all=true").catch((error) => { say(error.message, true); });
  if (!images) return;
  const sharing = tick("Share this image and its versions with all namespaces, so that they can create more instances from it", "share");
  const outcome = h("div");
  const fields = h("div", { onchange: offerSharing }, fieldsFor({ keyHint: KEY_HINT }, { images, space: largestQuota(spaces) }), outcome);
  const chosenImage = () => images.find(({ name }) => name === fields.querySelector("[name=image]:checked").value);
  fields.querySelector(".tiles").after(sharing);
  offerSharing();
  let results = [];
  const done = await ask(`An instance for ${spaces.length > 1 ? "each of " : ""}${named(spaces, "namespace")}`, fields, "Create", submit);
  live.refresh();
  if (done) await showResults(results);

  function offerSharing() {
    sharing.hidden = !canBeShared(chosenImage());
  }

  function show(content) {
    morph(outcome, content);
    outcome.scrollIntoView();
  }

  async function submit({ elements }, signal) {
    const image = chosenImage();
    // The full name cannot mean a student's own image of the same name.
    const body = bodyOf(elements, image?.url.startsWith("sf://") ? image.url : undefined);
    if (canBeShared(image) && elements.share.checked) await call("POST", path("artifacts", image.artifact_uuid, "share"));
    const namesakes = (await get("/instances")).filter(({ name, status }) => name === body.name && status !== "deleting");
    results = [];
    for (const { name: namespace } of spaces) {
      if (signal.aborted) throw new Error(`Cancelled. Instances: ${summaryOf(results) || "none created"}.`);
      show(progressBar("Creating instances", results.length, spaces.length, String));
      results.push({ namespace, ...await createIfMissing({ ...body, namespace }, namesakes) });
    }
    if (!results.some(({ error }) => error)) return;
    show(resultTable(results));
    throw new Error(`${summaryOf(results)}. Click Create again to make only the missing ones.`);
  }
}

/** The form's defaults fit the namespaces that have used the least, because the others may have their instance already. */
function largestQuota(spaces) {
  const memoryLeft = (space) => leftOf(space).memory ?? -1;
  const { limits, used } = spaces.reduce((best, one) => (memoryLeft(one) > memoryLeft(best) ? one : best));
  return { limits, used };
}

async function createIfMissing(body, namesakes) {
  const instance = namesakes.find(({ namespace }) => namespace === body.namespace);
  if (instance) return { result: "existed already", instance };
  try {
    return { result: "created", instance: await call("POST", "/instances", body) };
  } catch (error) {
    return { result: "failed", error: error.message };
  }
}

function summaryOf(results) {
  return ["created", "existed already", "failed"].map((kind) => [results.filter(({ result }) => result === kind).length, kind])
    .filter(([count]) => count > 0).map((pair) => pair.join(" ")).join(", ");
}

function resultTable(results) {
  const errorOf = ({ error, instance }) => error ?? instance.error_message;
  return h("div", { class: "results", tabindex: 0 }, table("Results", [
    ["Namespace", (one) => one.namespace],
    ["Result", (one) => (errorOf(one) ? h("span", { class: "why" }, errorOf(one)) : one.result)],
    ["State", (one) => badge(one.instance?.status ?? "failed")],
  ], results.toSorted((one, other) => !errorOf(one) - !errorOf(other)), (one) => one.namespace));
}

/** The table follows the instances, because a build can still fail. */
async function showResults(results) {
  const [live, place] = [new Live(), h("div", null, resultTable(results))];
  live.watch(() => get("/instances"), (all) => morph(place, resultTable(results.map((one) =>
    ({ ...one, instance: all.find(({ uuid }) => uuid === one.instance.uuid) ?? one.instance })))));
  await inform(`Instances: ${summaryOf(results)}`, place);
  live.end();
}

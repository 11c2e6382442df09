// SPDX-License-Identifier: Apache-2.0
// An administrator or a teacher fills in the create form once, and each selected namespace gets that instance.

import { call, get, getAll, path } from "./api.js";
import { forEach, INSTANCE_STATES, showResults } from "./bulk.js";
import { bodyOf, fieldsFor } from "./create.js";
import { ask } from "./dialog.js";
import { h, tick } from "./dom.js";
import { exactNameOf } from "./image_tiles.js";
import { leftOf } from "./limits.js";
import { named } from "./list.js";
import { audience, isShared, mayShare } from "./sharing.js";

const KEY_HINT = "Authorized on all these instances. No password is set: owners get one with New password";

const canBeShared = (image) => image && mayShare(image) && !isShared(image) && image.kind !== "short_name";

export async function createForEach(spaces, { live }) {
  const images = await get("/images?all=true");
  const sharing = tick(`Share this image with ${audience()}, so that they can create more instances from it`, "share");
  const fields = h("div", { onchange: offerSharing }, fieldsFor({ keyHint: KEY_HINT }, { images, space: largestQuota(spaces) }));
  const chosenImage = () => images.find(({ name }) => name === fields.querySelector("[name=image]:checked").value);
  fields.querySelector(".tiles").after(sharing);
  offerSharing();
  let wanted = {}; // the request of the present attempt, and the instances that have its name already
  const run = forEach(spaces.map(({ name }) => ({ name })), createIn,
    { describe: ({ elements }) => `${wanted.body.name} (${chosenImage()?.name ?? (elements.url.value || "blank disk")})` });
  const done = await ask(`An instance for ${spaces.length > 1 ? "each of " : ""}${named(spaces, "namespace")}`, fields, "Create", submit);
  live.refresh();
  if (done) await showResults("Instances", run.results, INSTANCE_STATES);

  function offerSharing() {
    sharing.hidden = !canBeShared(chosenImage());
  }

  async function submit(form, ...progress) {
    const { elements } = form;
    const image = chosenImage();
    const body = bodyOf(elements, image && exactNameOf(image));
    if (canBeShared(image) && elements.share.checked) await call("POST", path("artifacts", image.artifact_uuid, "share"));
    wanted = { body, namesakes: (await getAll("/instances")).filter(({ name, status }) => name === body.name && status !== "deleting") };
    await run(form, ...progress);
  }

  async function createIn(space) {
    const result = run.results.find(({ item }) => item === space);
    // After a lost response, the namesake may be from this very request.
    const namesake = !result.error?.isUncertain && wanted.namesakes.find(({ namespace }) => namespace === space.name);
    result.word = namesake ? "already existed" : "created";
    return namesake || call("POST", "/instances", { ...wanted.body, namespace: space.name, unique_name: true });
  }
}

/** The form's defaults fit the namespaces that have used the least, because the others may have their instance already. */
function largestQuota(spaces) {
  const memoryLeft = (space) => leftOf(space).memory ?? -1;
  const { limits, used } = spaces.reduce((best, one) => (memoryLeft(one) > memoryLeft(best) ? one : best));
  return { limits, used };
}

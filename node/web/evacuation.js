// SPDX-License-Identifier: Apache-2.0
// These questions take the instances off a node: a drain moves them, and a recovery restores those of a lost node.

import { call, dryRun, path, whenReady } from "./api.js";
import { INSTANCE_STATES, showResults } from "./bulk.js";
import { ask } from "./dialog.js";
import { age, h, plural, requiredTick, table, tick } from "./dom.js";
import { fullName } from "./list.js";

const planTable = (plan, describe) => h("div", { class: "results", tabindex: 0 },
  table("Plan", [["Instance", fullName], ["Plan", describe]], plan, ({ uuid }) => uuid, "It has no instances."));

const moveInWords = ({ node, reason, restarts_guest: restarts }) =>
  (node ? `moves to ${node}, and ${restarts ? "is restarted" : "stays off"}` : h("span", { class: "why" }, `stays: ${reason}`));

export async function askDrain(name, { changed, go }) {
  const route = path("nodes", name, "move");
  // A drain without moves also works if the node does not respond.
  const { change: plan = [], error } = await dryRun(route, {}).catch((thrown) => ({ error: thrown }));
  let moves = [];
  const done = await ask(`Drain node ${name}?`, [h("p", null, "It will get no new instances, and its files are copied to other nodes."),
    error ? h("p", { class: "problem" }, `Its instances cannot be moved now: ${error.message}`) : planTable(plan, moveInWords),
    plan.some((one) => one.node) && tick("Move the instances. Each guest runs on while its disks are copied", "move", true),
  ], "Drain", async ({ elements }) => {
    if (elements.move?.checked) moves = (await call("POST", route, {})).filter((one) => one.node);
    else await call("POST", path("nodes", name, "drain"));
  });
  if (!done) return;
  changed(`Node ${name} no longer accepts new instances${moves.length > 0 ? `. Moving ${plural(moves.length, "instance")}` : ""}`);
  go("cluster", name);
}

const recoveryInWords = ({ error, action, snapshot, snapshot_at: takenAt }) => (error ? h("span", { class: "why" }, error)
  : action === "restore" ? `is restored from ${snapshot}, which is ${age(takenAt)} old` : "has no snapshot");

export async function askRecovery(name, { live }) {
  const route = path("nodes", name, "recover");
  const { change: plan, warnings } = await dryRun(route, { rebuild: true });
  const empty = plan.filter(({ action }) => action === "rebuild");
  let outcomes = [];
  const done = await ask(`Recover the instances of ${name}?`, [planTable(plan, recoveryInWords),
    warnings.map((warning) => h("p", { class: "notice" }, warning)),
    h("p", null, "Other nodes take their place. A restored instance lacks whatever its guest has written since the snapshot."),
    empty.length > 0 && tick(`Rebuild ${empty.length === 1 ? "the one" : "those"} without a snapshot, with empty disks`, "rebuild"),
    requiredTick(`The machine ${name} is off, so no guest will run twice`, "is_off"),
  ], "Recover", async ({ elements }, signal) => {
    outcomes = await whenReady(() => call("POST", route, { rebuild: Boolean(elements.rebuild?.checked) }), signal);
  }, true);
  live.refresh();
  if (!done) return;
  await showResults("Recover", outcomes.map((item) => ({ item, isDone: Boolean(item.successor), made: { uuid: item.successor ?? "" },
    error: item.error && new Error(item.error), why: !item.successor && "it has no snapshot",
    word: item.successor && (item.action === "restore" ? "restored" : "rebuilt") })), INSTANCE_STATES);
}

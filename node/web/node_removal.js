// SPDX-License-Identifier: Apache-2.0
// Lists the instances and files that a drained node still has, and asks before a node is deleted.

import { call, get, path } from "./api.js";
import { ask } from "./dialog.js";
import { h, link, plural, table, tick } from "./dom.js";
import { copiedOf, stepOf } from "./resize.js";

const MOST_NAMED = 5;

export const contentsOf = (name) => get(path("nodes", name, "contents"));

const some = (items, show) => h("ul", null, items.slice(0, MOST_NAMED).map((one) => h("li", null, show(one))),
  items.length > MOST_NAMED && h("li", null, `and ${items.length - MOST_NAMED} more`));
const fullName = ({ namespace, name }) => `${namespace}/${name}`;
const fileName = ({ name }) => h("code", null, name);

/** `views` are the node's instances in full, which say how far their moves are. */
export function whatIsLeft({ instances, files }, views) {
  const progressOf = ({ uuid }) => {
    const { restart, node } = views.find((one) => one.uuid === uuid) ?? {};
    return restart && restart.node !== node ? [stepOf(restart), ` (to ${restart.node})`, copiedOf(restart)] : "Not moving";
  };
  return h("div", null,
    instances.length + files.length === 0 &&
      h("p", null, "Nothing on this node is still in use. ", h("code", null, "sudo sf-node lost-found"),
        " lists its old disks. To remove the node, run ", h("code", null, "sudo sf-node clear-host --all"), " on it."),
    instances.length > 0 && [h("p", null, `This node still has ${plural(instances.length, "instance")}.`),
      table("Instances", [["Instance", (one) => link(fullName(one), "instances", one.uuid)], ["Move", progressOf]],
        instances, (one) => one.uuid)],
    files.length > 0 &&
      [h("p", null, "Waiting for an undrained node with enough disk space to " +
        `${files.some((file) => file.verifying) ? "copy or verify" : "copy"} ` +
        `${plural(files.length, "file")}:`), some(files, fileName)]);
}

/** True if the node was deleted. */
export async function askToDelete(name) {
  const { instances, files } = await contentsOf(name);
  const last = files.filter((file) => file.last_copy);
  return ask(`Delete node ${name}?`, [
    instances.length > 0 && [h("p", null, `This also deletes ${plural(instances.length, "instance")}:`), some(instances, fullName),
      h("p", null, "To keep them, use Recover first.")],
    last.length > 0 && [h("p", null, `This node has the last replica of ${plural(last.length, "file")}. `,
      "To avoid data loss, start and drain it first."),
      some(last, fileName), tick("Accept the loss of these files", "force")],
    h("p", null, "The machine keeps its access to the cluster until you run ",
      h("code", null, "sudo sf-node rotate-secrets --authority"), " on a node."),
  ], "Delete", ({ elements }) => call("DELETE", path("nodes", name), { force: Boolean(elements.force?.checked) }).catch((error) => {
    if (error.field === "force") error.message = "This node has the last replica of some files. Drain it first, or accept their loss.";
    throw error;
  }), true);
}

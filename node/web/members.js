// SPDX-License-Identifier: Apache-2.0
// The forms of groups share these rules: how many members fit, and when a member is ready.

import { call } from "./api.js";
import { field, h } from "./dom.js";

const [NOT_READY, NO_ROOM] = [406, 507];
const CHECKS = { created: "it is running", tcp: "it responds on a port", agent: "its agent reports that it has booted" };

export const checkInWords = (ready) => CHECKS[ready] ?? `it responds on port ${ready.split("/")[1]}`;

/** Returns the fields for the health check. */
export function checkFields(ready = "created") {
  const [kind, number = 80] = ready.split("/");
  const port = field("Port", "ready_port", { type: "number", min: 1, max: 65535, value: number });
  port.hidden = kind !== "tcp";
  const options = Object.entries(CHECKS).map(([value, text]) => h("option", { value, selected: value === kind }, text));
  const onchange = ({ target }) => { port.hidden = target.value !== "tcp"; };
  return [field("A member is ready when", "ready", { tag: "select", options, onchange }), port];
}

/** Returns the check in a form, or nothing if it is still `before`. The cluster may then choose one at a change. */
export function chosenCheck({ ready, ready_port: port }, before = "created") {
  const check = ready.value === "tcp" ? `tcp/${port.value}` : ready.value;
  return check === before ? undefined : check;
}

/**
 * Throws if the quota or the nodes cannot hold the group of this whole `request`. The real call would accept it, and the
 * group would stay incomplete. Other mistakes are left to that call. `uuid` names a group that exists.
 */
export async function checkRoom(request, uuid) {
  const refusalOf = (instance) => call("POST", "/dry-run", { steps: [{ kind: "group", uuid, request: { ...request, instance } }] })
    .then(() => null, (error) => error);
  let refusal = await refusalOf(request.instance);
  if (refusal?.status === NOT_READY) {
    // The image is being fetched, so the smallest blank disk stands in for it.
    const disks = [...request.instance.image ? [{}] : [], ...request.instance.disk];
    refusal = await refusalOf({ ...request.instance, image: null, disk: disks.map(({ size }) => ({ size: size || 1 })) });
  }
  if (refusal?.status === NO_ROOM) throw new Error(`Not enough quota or capacity for all members: ${refusal.message}`);
}

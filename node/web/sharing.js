// SPDX-License-Identifier: Apache-2.0
// Lets an owner share an image with other namespaces.

import { call, path } from "./api.js";
import { action } from "./controls.js";
import { session } from "./session.js";

/** Whether an image or artifact is shared with all namespaces, or with a class. */
export const isShared = (one) => one.shared || Boolean(one.shared_with_children);

/** An administrator shares the files of system with everybody, and a teacher her own with her class. */
export const mayShare = ({ namespace }) => session.managesOthers && namespace === session.namespace;
export const audience = () => (session.isAdmin ? "everybody" : "the class");

export function sharingAction(artifact, { act }) {
  const { uuid, name } = artifact;
  const [text, route, done] = isShared(artifact) ? ["Stop sharing", "unshare", `Stopped sharing ${name}`]
    : [`Share with ${audience()}`, "share", `Shared ${name} with ${audience()}`];
  return mayShare(artifact) && action(text, () => act(() => call("POST", path("artifacts", uuid, route)), done));
}

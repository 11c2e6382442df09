// SPDX-License-Identifier: Apache-2.0
// This dialog makes a new password for the console. The agent in the guest sets it.

import { call, get, path } from "./api.js";
import { ask, inform } from "./dialog.js";
import { copyable, facts, h } from "./dom.js";
import { session } from "./session.js";

const PERIOD = 500; // It is in milliseconds.

export const takesPassword = (instance) => instance.status === "running" && instance.agent_state.startsWith("ready");

/** Returns when the guest has taken the password. The node ends an operation that takes too long. */
async function awaitGuest(uuid) {
  for (;;) {
    const { state, results, error_message: why } = await get(path("agentoperations", uuid));
    if (state === "complete" && results[0]["return-code"] === 0) return;
    if (["complete", "error", "deleted"].includes(state)) {
      throw new Error(`The guest has not taken the password: ${why ?? results[0]?.stderr ?? state}`);
    }
    await new Promise((resolve) => { setTimeout(resolve, PERIOD); });
  }
}

export async function askNewPassword({ uuid, name, login }, { changed }) {
  const user = login?.user ?? "its user";
  let password = "";
  await ask(`New password for ${name}`, h("p", null, `The present password of ${user} stops working.`), "Set password", async () => {
    const made = await call("POST", path("instances", uuid, "password"));
    await awaitGuest(made.operation_uuid);
    password = made.password;
    session.passwords.set(uuid, password);
    changed(`${name} has a new password`);
  });
  if (!password) return;
  inform(`The new password of ${name}`, [facts([["User", login?.user], ["Password", copyable(password, "the password")]]),
    h("p", { class: "none" }, "Note it now. The cluster cannot show it again.")]);
}

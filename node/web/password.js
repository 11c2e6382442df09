// SPDX-License-Identifier: Apache-2.0
// This dialog makes a new password for the console. The agent in the guest sets it.

import { awaitOperation } from "./agent.js";
import { call, path } from "./api.js";
import { ask, inform } from "./dialog.js";
import { copyable, facts, h } from "./dom.js";
import { fullName } from "./list.js";
import { session } from "./session.js";

export async function askNewPassword(instance, { changed }) {
  const [{ uuid, login }, name] = [instance, fullName(instance)];
  const user = login?.user ?? "its user";
  const effect = h("p", null, `You get a password for ${user}. An earlier one stops working.`);
  let password = "";
  await ask(`New password for ${name}`, effect, "Set password", async () => {
    const made = await call("POST", path("instances", uuid, "password"));
    await awaitOperation(made.operation_uuid);
    password = made.password;
    session.passwords.set(uuid, password);
    changed(`${name} has a new password`);
  });
  if (!password) return;
  inform(`The new password of ${name}`, [facts([["User", login?.user], ["Password", copyable(password, "the password")]]),
    h("p", { class: "none" }, "Note it now. The cluster cannot show it again.")]);
}

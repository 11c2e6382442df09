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
  const user = login?.user ?? "the login user";
  const effect = h("p", null, `This generates a new password for ${user}. Any previous password stops working.`);
  let password = "";
  await ask(`New password for ${name}`, effect, "Set password", async () => {
    const made = await call("POST", path("instances", uuid, "password"));
    await awaitOperation(made.operation_uuid);
    password = made.password;
    session.passwords.set(uuid, password);
    changed(`Changed the password of ${name}`);
  });
  if (!password) return;
  inform(`The new password of ${name}`, [facts([["User", login?.user], ["Password", copyable(password, "the password")]]),
    h("p", { class: "none" }, "Save it now. The cluster cannot show it again.")]);
}

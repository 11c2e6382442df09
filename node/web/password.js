// SPDX-License-Identifier: Apache-2.0
// This dialog makes a new password for the console. The agent in the guest sets it.

import { awaitOperation } from "./agent.js";
import { call, nodeTime, path } from "./api.js";
import { ask, showOnce } from "./dialog.js";
import { copyable, facts, h } from "./dom.js";
import { fullName } from "./list.js";
import { session } from "./session.js";

export async function askNewPassword(instance, { changed }) {
  const [{ uuid, login }, name] = [instance, fullName(instance)];
  const user = login?.user ?? "the login user";
  const effect = h("p", null, `This generates a new password for ${user}. Any previous password stops working.`);
  let password = "";
  await ask(`New password for ${name}`, effect, "Set password", async () => {
    // From here on, the old one may be wrong.
    session.passwords.delete(uuid);
    const made = await call("POST", path("instances", uuid, "password"));
    await awaitOperation(made.operation_uuid);
    password = made.password;
    session.passwords.set(uuid, { text: password, since: nodeTime() });
    changed(`Changed the password of ${name}`);
  });
  if (!password) return;
  showOnce(`The new password of ${name}`, "the password", [
    facts([["User", login?.user], ["Password", copyable(password, "the password")]]),
    h("p", { class: "none" }, "Save it now. The cluster cannot show it again.")]);
}

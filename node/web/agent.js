// SPDX-License-Identifier: Apache-2.0
// Operations of the agent in a guest.

import { call, get, path, sleep } from "./api.js";

const [FIRST_PAUSE, MAX_PAUSE] = [50, 1000]; // milliseconds

export const hasReadyAgent = (instance) => instance.status === "running" && instance.agent_state.startsWith("ready");

/** Returns `text` as one argument for a shell. */
export const shellQuoted = (text) => (/^[\w:/.-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** Returns the result of the operation's first command, and throws if that has failed. The node limits its time. */
export async function awaitOperation(uuid, signal) {
  for (let pause = FIRST_PAUSE; ; pause = Math.min(2 * pause, MAX_PAUSE)) {
    await sleep(pause);
    if (signal?.aborted) {
      await call("DELETE", path("agentoperations", uuid));
      throw signal.reason;
    }
    const { state, results, error_message: why } = await get(path("agentoperations", uuid));
    if (state === "complete" && !results[0]?.["return-code"]) return results[0];
    if (["complete", "error", "deleted"].includes(state)) {
      throw new Error(why || results[0]?.stderr?.trim() || "The operation did not complete in the guest");
    }
  }
}

/** Runs a shell script as root, with `values` as its arguments. Returns its output. */
export async function runScript(instance, script, values, signal) {
  const { uuid } = await call("POST", path("instances", instance.uuid, "agent", "execute"),
    { command_line: `set -e -- ${values.map(shellQuoted).join(" ")}\n${script}` });
  const result = await awaitOperation(uuid, signal);
  return result.stdout_blob ? get(path("blobs", result.stdout_blob, "data"), "text") : result.stdout;
}

// SPDX-License-Identifier: Apache-2.0
// How to get sf, the command line, from this node.

import { apiUrl, get } from "./api.js";
import { copyable, facts, h, morph } from "./dom.js";
import { session } from "./session.js";

const PERIOD = 20000; // The node reads the whole file for each answer, so the view asks seldom.

/** Returns `text` as one word for a shell. */
const word = (text) => (/^[\w:/.-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

function commandsFor({ public_key: key, fingerprint }) {
  // curl does not know the authority of the cluster. With -k it still refuses every key but the pinned one.
  const trust = key ? `-fk --pinnedpubkey ${word(key)}` : "-f";
  return {
    download: `curl ${trust} -o sf ${word(`${apiUrl}/client/sf`)} && chmod +x sf`,
    login: `./sf login ${word(apiUrl)} --namespace ${word(session.namespace)}${fingerprint ? ` --fingerprint ${fingerprint}` : ""}`,
  };
}

function protectionOf({ public_key: key }) {
  if (key) return "The command accepts only the key of this node. Copy it again after the node has renewed its certificate.";
  return apiUrl.startsWith("https:") ? "curl checks the certificate of this site."
    : "This address has no HTTPS, so use the command only in a network that you trust.";
}

export function showClient(place, { live }) {
  live.watch(() => get("/client"), (client) => {
    const { download, login } = commandsFor(client);
    morph(place, h("section", { class: "card" }, h("h2", null, "The command line is one file"),
      facts([["Runs on", `${client.oldest_system} or later`], ["Architecture", client.architecture],
        ["Needs", "curl, OpenSSH's client and tar"]])),
    h("section", { class: "card" }, h("dl", { class: "links" },
      h("dt", null, "1. Fetch it"),
      h("dd", null, copyable(download, "the command that fetches sf"), h("p", { class: "none" }, protectionOf(client))),
      h("dt", null, "2. Log in"),
      h("dd", null, copyable(login, "the command that logs in"),
        h("p", { class: "none" }, "sf asks for your key. In the link of an invitation, the key follows the last slash.")))));
  }, (error) => morph(place, h("p", { class: "problem" }, error.message)), PERIOD);
}

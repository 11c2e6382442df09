// SPDX-License-Identifier: Apache-2.0
// How to get sf, the command line, from this node.

import { shellQuoted } from "./agent.js";
import { apiUrl, get } from "./api.js";
import { badge, copyable, facts, h, morph } from "./dom.js";
import { session } from "./session.js";

const PERIOD = 20000; // The node reads the whole file for each answer, so the view asks seldom.

const BREW = "brew install cmake ninja pkgconf cli11 fmt nlohmann-json tl-expected libsodium libyaml libarchive utf8proc";
const BUILD = "PKG_CONFIG_PATH=$(brew --prefix libarchive)/lib/pkgconfig cmake --preset client && " +
  "cmake --build --preset client --target sf";

/** `steps` are [text, command]. */
function otherSystem(name, steps, ending) {
  return h("section", { class: "card" }, h("h2", null, name, " ", badge("untested")),
    h("dl", { class: "links" }, steps.map(([text, command]) => [h("dt", null, text), h("dd", null, copyable(command))])),
    h("p", { class: "hint" }, ending, " These steps are untested."));
}

const otherSystems = () => h("div", { class: "columns" },
  otherSystem("Windows, with WSL", [["1. In PowerShell, install Debian", "wsl --install -d Debian"],
    ["2. In Debian, install the dependencies", "sudo apt update && sudo apt install curl openssh-client"]],
    "Then follow the steps for Linux."),
  otherSystem("macOS", [["1. Install the build tools", BREW], ["2. Build sf in the source directory", BUILD]],
    "Then log in as on Linux, in the directory build/client/node/cli."));

function commandsFor({ public_key: key, fingerprint }) {
  // curl does not know the CA of the cluster. With -k it still refuses every key but the pinned one.
  const trust = key ? `-fk --pinnedpubkey ${shellQuoted(key)}` : "-f";
  return {
    download: `curl ${trust} -o sf ${shellQuoted(`${apiUrl}/client/sf`)} && chmod +x sf`,
    login: `./sf login ${shellQuoted(apiUrl)}${session.isPerson ? "" : ` --namespace ${shellQuoted(session.namespace)}`}` +
      (fingerprint ? ` --fingerprint ${fingerprint}` : ""),
  };
}

function protectionOf({ public_key: key }) {
  if (key) return "The command pins this node's public key. Copy it again after the node renews its certificate.";
  return apiUrl.startsWith("https:") ? "curl verifies this site's certificate."
    : "This address does not use HTTPS, so run the command only on a trusted network.";
}

export function showClient(place, { live }) {
  live.watch(() => get("/client"), (client) => {
    const { download, login } = commandsFor(client);
    morph(place, h("section", { class: "card" }, h("h2", null, "Linux: the CLI is one file"),
      facts([["Runs on", `${client.oldest_system} or later`], ["Architecture", client.architecture],
        ["Needs", "curl, ssh and tar"]]), h("dl", { class: "links" },
      h("dt", null, "1. Fetch it"),
      h("dd", null, copyable(download, "the command that fetches sf"), h("p", { class: "hint" }, protectionOf(client))),
      h("dt", null, "2. Log in"),
      h("dd", null, copyable(login, "the command that logs in"),
        h("p", { class: "hint" }, session.isPerson ? "sf prints a link. Open it, log in, and paste the token that it shows."
          : "sf prompts for your key. In an invitation link, the key follows the last slash.")))),
    otherSystems());
  }, (error) => morph(place, h("p", { class: "problem" }, error.message)), PERIOD);
}

// SPDX-License-Identifier: Apache-2.0
// How to log in to an instance.

import { copyable, h } from "./dom.js";

export function accessTo(instance) {
  const floating = instance.interfaces.find((nic) => nic.floating);
  const address = floating?.floating ?? instance.interfaces.find((nic) => nic.ipv4)?.ipv4;
  return h("section", null, h("h2", null, "Log in"), words());

  function words() {
    if (!address) return h("p", null, "It has no address. Only its console reaches it.");
    const account = instance.login?.user ?? "USER";
    return [
      instance.login?.boot === "configuring" && h("p", { class: "none" }, "It is still booting."),
      h("p", null, copyable(`sf ssh ${instance.name}`)),
      h("p", null, copyable(`ssh ${account}@${address}`), !floating && h("span", { class: "none" }, " within its network")),
      !instance.ssh_key && h("p", { class: "none" }, "It has no SSH key, so a password of its image is needed."),
    ];
  }
}

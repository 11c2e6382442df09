// SPDX-License-Identifier: Apache-2.0
// JavaScript libraries that packages install on the node, see node/api/routes/dashboard.h.

import { get } from "./api.js";
import { h } from "./dom.js";

export function addToHead(tag, props) {
  return new Promise((resolve, reject) => {
    document.head.append(h(tag, { ...props, onload: resolve, onerror: reject }));
  });
}

/** What `load` makes of the URL of `file`. If the file is missing, the error names the package to install. */
export async function library(file, load) {
  try {
    return await load(new URL(`lib/${file}`, import.meta.url).href);
  } catch {
    await get(`/ui/lib/${file}`, "text");
    throw new Error("Part of this page failed to load. Reload the page.");
  }
}

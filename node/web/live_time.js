// SPDX-License-Identifier: Apache-2.0
// The time until a moment, or since one. It stays up to date without new requests.

import { nodeTime } from "./api.js";
import { duration, h, morph, time } from "./dom.js";

const PERIOD = 5000;
const SOON = 900; // seconds
const MINUTES_PER_HOUR = 60;
const MINUTES_PER_DAY = 24 * MINUTES_PER_HOUR;

/** Returns "2 h 5 min". It is rounded up, so that a fresh limit of 3 h shows as such. */
export function timeSpan(seconds) {
  const minutes = Math.ceil(seconds / 60);
  const parts = [[Math.floor(minutes / MINUTES_PER_DAY), "d"], [Math.floor(minutes % MINUTES_PER_DAY / MINUTES_PER_HOUR), "h"],
    [minutes < MINUTES_PER_DAY ? minutes % MINUTES_PER_HOUR : 0, "min"]];
  return parts.filter(([count]) => count > 0).map((part) => part.join(" ")).join(" ");
}

const WORDS = {
  until(moment) {
    const left = moment - nodeTime();
    const words = left > 0 ? `in ${timeSpan(left)}` : "now";
    return left < SOON ? h("strong", { class: "error" }, words) : words;
  },
  since: (moment) => duration(nodeTime() - moment),
};

/** `moment` is in seconds since the epoch. */
const liveTime = (kind, moment, title) => h("span", { [`data-${kind}`]: moment, title }, WORDS[kind](moment));

export const countdown = (moment) => liveTime("until", moment, time(moment).textContent);
export const elapsed = (moment, title) => liveTime("since", moment, title);

setInterval(() => {
  for (const [kind, inWords] of Object.entries(WORDS)) {
    for (const element of document.querySelectorAll(`[data-${kind}]`)) morph(element, inWords(Number(element.dataset[kind])));
  }
}, PERIOD);

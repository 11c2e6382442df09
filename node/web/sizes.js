// SPDX-License-Identifier: Apache-2.0
// Fields with a unit. Those for sizes take one as sf does: 512M, 4G, 1.5 GiB.

import { field } from "./dom.js";
import { wrongField } from "./errors.js";

const UNITS = "KMGT";
export const HOUR = 3600; // seconds
export const DAY = 24 * HOUR;

/** A field for a number of hours or days. `unit` is HOUR or DAY, and `seconds` is its value. */
export function timeField(label, name, unit, { seconds, ...props } = {}, hint = null) {
  const value = seconds && Math.max(0.01, Math.round(100 * seconds / unit) / 100);
  return field(label, name, { type: "number", min: 0, step: "any", "data-seconds": unit, placeholder: "never", value, ...props }, hint);
}

/** Returns null for an empty field. */
export const readSeconds = ({ value, dataset }) => (value === "" ? null : Math.round(value * dataset.seconds));

/** `unit` is "M" or "G". It is that of `value`, of a typed number without a unit, and of the result of readSize(). */
export function sizeField(label, name, unit, { value, ...props } = {}, hint = null) {
  const text = value > 0 && value % 1024 === 0 ? `${value / 1024}${UNITS[UNITS.indexOf(unit) + 1]}` : `${value}${unit}`;
  return field(label, name, { autocomplete: "off", "data-unit": unit, value: value != null && text, ...props }, hint);
}

/** Returns null for an empty or absent field. */
export function readSize(control) {
  const text = control?.value.trim();
  if (!text) return null;
  const { unit } = control.dataset;
  // A comma before three digits may separate thousands, so it is refused.
  const [, number = "?", typed = unit] = /^(\d*\.?\d+|\d+,\d\d?)\s*(?:([KMGT])I?B?)?$/.exec(text.toUpperCase()) ?? [];
  const size = Number(number.replace(",", ".")) * 1024 ** (UNITS.indexOf(typed) - UNITS.indexOf(unit));
  if (Number.isSafeInteger(size)) return size;
  const message = `${control.labels[0].textContent}: enter a size like 4G, in whole ${unit === "M" ? "megabytes" : "gigabytes"}.`;
  throw wrongField(control, message);
}

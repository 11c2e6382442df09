// SPDX-License-Identifier: Apache-2.0
// Shows the tags of instances, and has the filter of a list that selects by one.

import { h, morph } from "./dom.js";
import { keepForBack } from "./session.js";

export const tagsOf = ({ metadata: { tags } }) => (Array.isArray(tags) ? [...new Set(tags)].filter(Boolean) : []);

export const tagBadges = (instance) => tagsOf(instance).map((tag) => [h("span", { class: "tag" }, tag), " "]);

/**
 * Returns a `select`, `offer` to give it the tags of all instances, and `includes`. As in sf, a tag selects no member of
 * a group. A chosen tag that no instance has any more stays chosen, so that the list never widens by itself.
 */
export function makeTagFilter(onchange) {
  let chosen = history.state?.tag ?? "";
  const select = h("select", { name: "tag", "aria-label": "Tag", hidden: true, onchange: () => {
    chosen = select.value;
    keepForBack({ tag: chosen });
    onchange();
  } });
  const selectable = (instance) => (instance.group_uuid ? [] : tagsOf(instance));
  return { select, offer, includes: (instance) => !chosen || selectable(instance).includes(chosen) };

  function offer(instances) {
    const tags = [...new Set([...instances.flatMap(selectable), chosen])].filter(Boolean).sort();
    morph(select, h("option", { value: "" }, "All tags"), tags.map((tag) => h("option", { value: tag }, `Tag ${tag}`)));
    select.value = chosen;
    select.hidden = tags.length === 0;
  }
}

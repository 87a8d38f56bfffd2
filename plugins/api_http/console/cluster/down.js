// The one way in which all pages show that a node or zone is down, and since when.

import { el } from "../dom.js";
import { formatMoment } from "../format.js";
import { badge } from "../widgets.js";
import { membersFeed } from "./feeds.js";

/**
 * In Unix milliseconds, or NaN if it is unknown.
 * @param {string} id
 */
function downSince(id) {
  return membersFeed.data?.members.find((member) => member.id === id)?.down_since_ms ?? NaN;
}

/** @param {string[]} ids One node, or all nodes of a zone. */
export function downBadge(ids) {
  const since = Math.max(...ids.map(downSince));
  return el(
    "span",
    {},
    badge("bad", "down"),
    " ",
    !Number.isNaN(since) &&
      el("span", { class: "muted small nowrap" }, `since ${formatMoment(since)}`),
  );
}

// The cluster's recent events, newest first.

import { el } from "../dom.js";
import { formatMoment, sentence } from "../format.js";
import { badge, card } from "../widgets.js";

/** @typedef {import("../cluster/documents.js").ClusterEvent} ClusterEvent */

/** @type {Record<string, import("../widgets.js").Tone | undefined>} */
const TONES = { warning: "warn", critical: "bad" };

/** @param {ClusterEvent} event */
function eventItem({ time, severity, message }) {
  return el(
    "li",
    { class: "event" },
    el("time", { class: "muted", datetime: time, title: time }, formatMoment(Date.parse(time))),
    badge(TONES[severity] ?? "neutral", severity),
    el("span", {}, sentence(message)),
  );
}

/**
 * @param {import("../feed.js").Feed<import("../cluster/documents.js").Events>} feed
 * @param {import("../paging.js").RowPager} pager
 */
export function eventList({ data, error }, pager) {
  const events = data?.events ?? [];
  const failure = error && `Cannot update the events. ${sentence(error.message)}`;
  if (!data || events.length === 0) {
    const text = failure ?? (data ? "No events yet." : "Loading…");
    return card("Recent events", null, el("p", { class: "card-body muted" }, text));
  }
  return card(
    "Recent events",
    failure ?? `As seen by ${data.node} since ${formatMoment(Date.parse(data.since))}`,
    el("ul", { class: "findings" }, pager.visible(events).map(eventItem)),
    pager.buttons(events),
  );
}

// The table of members.

import { downBadge } from "../cluster/down.js";
import { el } from "../dom.js";
import { formatBytes, formatCompact, formatCount, UNKNOWN } from "../format.js";
import { href } from "../router.js";
import { badge, table } from "../widgets.js";

/** @typedef {import("../cluster/documents.js").Member} Member */
/** @typedef {(id: string, force: boolean) => unknown} Remove */

/**
 * @param {Member[]} members
 * @param {boolean} stale
 * @param {Remove | null} remove Null without the permission.
 */
export function memberTable(members, stale, remove) {
  /** @type {import("../widgets.js").Column<Member>[]} */
  const columns = [
    {
      title: "Member",
      cell: ({ id, raft_addr: address }) => [
        el("a", { href: href("/shards", { node: id }), title: "Show on the shard map" }, id),
        el("div", { class: "address muted small" }, address),
      ],
    },
    {
      title: "Health",
      cell: (member) => [
        health(member, stale),
        " ",
        member.state !== "active" && badge("info", member.state),
      ],
    },
    { title: "Zone", cell: ({ zone }) => zone ?? UNKNOWN },
    { title: "Control role", cell: ({ role }) => role ?? UNKNOWN },
    { title: "Version", cell: ({ version }) => version ?? UNKNOWN },
    { title: "Replicas", number: true, cell: ({ shards }) => formatCount(shards) },
    { title: "Leads", number: true, cell: (member) => formatCount(member.shards_led) },
    { title: "Keys", number: true, cell: (member) => formatCompact(member.estimated_keys) },
    { title: "Est. size", number: true, cell: (member) => formatBytes(member.estimated_bytes) },
  ];
  if (remove)
    columns.push({ title: "Actions", number: true, cell: (member) => buttons(member, remove) });
  return table(members, (member) => member.id, columns);
}

/**
 * @param {Member} member
 * @param {boolean} stale
 */
function health({ id, health: state, shards_led: led }, stale) {
  if (stale) return badge("neutral", "unknown");
  // Gossip takes seconds to notice a failure; a missing report shows it at once.
  if (state === "dead" || led === null) return downBadge([id]);
  return badge(state === "alive" ? "ok" : "warn", state);
}

/**
 * @param {Member} member
 * @param {Remove} remove
 */
function buttons({ id, health: state }, remove) {
  /**
   * @param {string} verb
   * @param {boolean} force
   */
  const button = (verb, force) =>
    el(
      "button",
      {
        class: "quiet small",
        "data-key": verb,
        "aria-label": `${verb} ${id}`,
        onclick: () => remove(id, force),
      },
      `${verb}…`,
    );
  return [state === "dead" && button("Force-remove", true), button("Remove", false)];
}

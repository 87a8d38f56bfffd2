// The panel beside the map: one shard, the effect of a loss, or the shards worth a look.

import { el } from "../dom.js";
import { formatBytes, formatCompact, formatCount, plural, sentence, UNKNOWN } from "../format.js";
import { href } from "../router.js";
import { badge, banner, facts, table } from "../widgets.js";
import { CONDITIONS, MEASURES } from "./model.js";

/** @typedef {import("./model.js").Shard} Shard */
/** @typedef {import("./model.js").Cell} Cell */
/** @typedef {import("../cluster/documents.js").Loss} Loss */

const MOST_LINKS = 40;
const MOST_RANKED = 5;

/**
 * @param {Shard} shard
 * @param {Cell[]} cells Its replicas.
 * @param {number} factor The replication factor.
 * @param {boolean} stale
 */
export function shardDetails(shard, cells, factor, stale) {
  const rate = MEASURES.load.format;
  return [
    el(
      "div",
      { class: "card-body stack" },
      facts([
        ["State", shardState(shard, factor, stale)],
        ["Leader", shard.leader ?? UNKNOWN],
        ["Slots", shard.first_slot === undefined ? UNKNOWN : slotsText(shard)],
        ["Est. keys", formatCompact(shard.estimated_keys)],
        ["Est. size", formatBytes(shard.estimated_bytes)],
        ["Reads", rate(shard.reads_per_s)],
        ["Writes", rate(shard.writes_per_s)],
      ]),
      shard.moving &&
        banner(
          "info",
          `Moving to ${shard.target.join(", ")}. `,
          shard.waits_for && sentence(shard.waits_for),
        ),
    ),
    table(cells, (cell) => cell.node, [
      {
        title: "Replica",
        cell: ({ node, replica }) => [
          node,
          el("div", { class: "muted small role" }, replica?.role),
        ],
      },
      {
        title: "State",
        cell: ({ condition, replica }) => [
          CONDITIONS[condition],
          replica?.state === "snapshot" &&
            el("div", { class: "muted small" }, `snapshot, ${formatBytes(replica.received_bytes)}`),
        ],
      },
      { title: "Lag", number: true, cell: ({ replica }) => formatCount(replica?.lag) },
    ]),
  ];
}

/** @param {Shard} shard */
function slotsText({ first_slot: first, last_slot: last, parent }) {
  return `${first}–${last}${parent === null ? "" : `, split from shard ${parent}`}`;
}

/**
 * @param {Shard} shard
 * @param {number} factor
 */
function isUnderReplicated({ has_quorum: hasQuorum, replicas }, factor) {
  const voters = replicas.filter(({ role }) => role !== "learner");
  return hasQuorum && (voters.length < factor || voters.some(({ healthy }) => !healthy));
}

/**
 * @param {Shard} shard
 * @param {number} factor
 * @param {boolean} stale
 */
function shardState(shard, factor, stale) {
  if (stale) return badge("neutral", "Unknown");
  if (!shard.has_quorum) return badge("bad", "No quorum");
  if (!shard.has_write_quorum) return badge("bad", "Below write_quorum");
  if (isUnderReplicated(shard, factor)) return badge("warn", "Under-replicated");
  return badge("ok", "Healthy");
}

/**
 * Calls a loss safe only if that is known for every shard and for the control group.
 * @param {Loss | undefined} loss
 * @param {Shard[]} shards
 * @param {boolean} stale
 */
export function lossDetails(loss, shards, stale) {
  if (stale || !loss) {
    const reason = stale
      ? "The data is outdated."
      : "The cluster has no data for this node or zone.";
    return el("div", { class: "card-body" }, verdict("warn", "The effect is unknown.", reason));
  }
  const stopped = shards.filter((shard) => !shard.has_quorum).map(({ shard }) => shard);
  return el(
    "div",
    { class: "card-body stack" },
    lossVerdict(loss, stopped.length),
    loss.stops_control &&
      el(
        "p",
        {},
        "The control group would lose its quorum, which stops membership changes and rebalancing.",
      ),
    shardLinks("Would stop", loss.stops),
    shardLinks("Unknown", loss.unknown),
    shardLinks("Already without a quorum", stopped),
  );
}

/**
 * @param {Loss} loss
 * @param {number} stopped
 */
function lossVerdict({ stops, stops_control: stopsControl, unknown }, stopped) {
  if (stops.length > 0) {
    return verdict(
      "bad",
      `${plural(stops.length, "shard")} would stop.`,
      "Their writes or linearizable reads would fail.",
    );
  }
  if (stopsControl) return verdict("bad", "The control group would stop.", "");
  if (unknown.length > 0 || stopsControl === null) {
    return verdict("warn", "The effect is unknown.", "Do not assume that it is safe.");
  }
  if (stopped > 0) {
    return verdict("warn", `${plural(stopped, "shard")} already stopped.`, "No others would.");
  }
  return verdict("ok", "Nothing would stop.", "Every shard and the control group keep a quorum.");
}

/**
 * @param {import("../widgets.js").Tone} tone
 * @param {string} headline
 * @param {string} explanation
 */
function verdict(tone, headline, explanation) {
  return banner(tone, el("strong", { id: "verdict" }, headline), " ", explanation);
}

/**
 * @param {Shard[]} shards
 * @param {number} factor The replication factor.
 * @param {boolean} stale
 */
export function highlights(shards, factor, stale) {
  /** @param {(shard: Shard) => boolean} test */
  const numbers = (test) => shards.filter(test).map(({ shard }) => shard);
  return el(
    "div",
    { class: "card-body stack" },
    el(
      "p",
      { class: "muted" },
      stale
        ? "These figures are outdated."
        : "Select a shard for details, or a node or zone to see what its loss would stop.",
    ),
    shardLinks(
      "No quorum",
      numbers((shard) => !shard.has_quorum),
    ),
    shardLinks(
      "Under-replicated",
      numbers((shard) => isUnderReplicated(shard, factor)),
    ),
    shardLinks(
      "Moving",
      numbers((shard) => shard.moving),
    ),
    ranking("Busiest", MEASURES.load, shards),
    ranking("Largest", MEASURES.size, shards),
  );
}

/** @param {number} shard */
function shardLink(shard) {
  const link = href("/shards", { shard });
  return el("a", { href: link, "data-key": shard, "aria-label": `Shard ${shard}` }, shard);
}

/**
 * @param {string} title
 * @param {number[]} shards
 */
function shardLinks(title, shards) {
  if (shards.length === 0) return null;
  const rest = shards.length - MOST_LINKS;
  return el(
    "div",
    { class: "stack tight", "data-key": title },
    el("h3", {}, `${title} (${formatCount(shards.length)})`),
    el(
      "div",
      { class: "shard-links" },
      shards.slice(0, MOST_LINKS).map(shardLink),
      rest > 0 && el("span", { class: "muted" }, `and ${formatCount(rest)} more`),
    ),
  );
}

/**
 * @param {string} title
 * @param {import("./model.js").Measure} measure
 * @param {Shard[]} shards
 */
function ranking(title, { ofShard, format }, shards) {
  const top = shards
    .map((shard) => ({ shard: shard.shard, value: ofShard(shard) ?? 0 }))
    .filter(({ value }) => value > 0)
    .sort((a, b) => b.value - a.value)
    .slice(0, MOST_RANKED);
  if (top.length === 0) return null;
  // Rows are matched by position: reordering them would take the focus from a link.
  return el(
    "div",
    { class: "stack tight", "data-key": title },
    el("h3", {}, title),
    el(
      "ol",
      { class: "ranking" },
      top.map(({ shard, value }) =>
        el(
          "li",
          {},
          el("a", { href: href("/shards", { shard }) }, `Shard ${shard}`),
          el("progress", { value, max: top[0].value, "aria-hidden": true }),
          el("span", { class: "number" }, format(value)),
        ),
      ),
    ),
  );
}

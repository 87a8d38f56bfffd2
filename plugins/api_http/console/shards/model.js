// Arranges the replicas of /v1/cluster/stats by zone and node, and names their conditions.

import { formatBytes, formatCompact, formatCount } from "../format.js";

/** @typedef {import("../cluster/documents.js").Shard} Shard */
/** @typedef {import("../cluster/documents.js").Replica} Replica */
/** @typedef {import("../cluster/documents.js").Stats} Stats */
/** @typedef {keyof typeof CONDITIONS} Condition */

/**
 * One replica, present or planned.
 * @typedef {object} Cell
 * @property {Shard} shard
 * @property {string} node
 * @property {Replica | null} replica Null if the move to this node has not begun.
 * @property {Condition} condition
 */

/** @typedef {{id: string, responded: boolean, cells: Cell[]}} MapNode */
/** @typedef {{zone: string | null, nodes: MapNode[]}} MapZone */
/** @typedef {{shard: number | null, node: string | null, zone: string | null}} Selection */

/**
 * @typedef {object} Measure
 * @property {string} label
 * @property {(shard: Shard) => number | null} ofShard
 * @property {(cell: Cell) => number | null} [ofCell] If it differs between the replicas.
 * @property {(value: number | null) => string} format
 */

export const CONDITIONS = {
  current: "Up to date",
  behind: "Behind",
  arriving: "Moving in",
  leaving: "Moving out",
  down: "Node down",
  leaderless: "No quorum",
  unknown: "Unknown",
};

/** @type {Record<string, Measure>} */
export const MEASURES = {
  size: { label: "Size", ofShard: (shard) => shard.estimated_bytes, format: formatBytes },
  load: {
    label: "Load",
    ofShard: ({ reads_per_s: reads, writes_per_s: writes }) =>
      reads === null || writes === null ? null : reads + writes,
    format: (rate) => (rate === null ? formatCompact(rate) : `${formatCompact(rate)}/s`),
  },
  lag: {
    label: "Lag",
    ofShard: (shard) => shard.lag,
    ofCell: (cell) => cell.replica?.lag ?? null,
    format: formatCount,
  },
};

/**
 * @param {Stats} stats
 * @param {boolean} stale
 * @returns {MapZone[]}
 */
export function arrange(stats, stale) {
  /** @type {Map<string, MapNode>} */
  const nodes = new Map();
  /** @type {Map<string | null, MapNode[]>} */
  const zones = new Map();
  for (const { id, zone, responded } of stats.nodes) {
    const node = { id, responded, cells: [] };
    nodes.set(id, node);
    zones.set(zone, [...(zones.get(zone) ?? []), node]);
  }
  for (const shard of stats.shards) {
    for (const id of new Set([...shard.replicas.map(({ node }) => node), ...shard.target])) {
      const node = nodes.get(id);
      if (!node) continue;
      const replica = shard.replicas.find((each) => each.node === id) ?? null;
      const reported = conditionOf(shard, replica, node);
      const condition = stale && reported === "current" ? "unknown" : reported;
      node.cells.push({ shard, node: id, replica, condition });
    }
  }
  const byName = new Intl.Collator("en", { numeric: true }).compare;
  return [...zones]
    .map(([zone, members]) => ({ zone, nodes: members.sort((a, b) => byName(a.id, b.id)) }))
    .sort((a, b) => byName(a.zone ?? "", b.zone ?? ""));
}

/**
 * @param {Shard} shard
 * @param {Replica | null} replica
 * @param {MapNode} node
 * @returns {Condition}
 */
function conditionOf(shard, replica, node) {
  if (!node.responded) return "down";
  if (!shard.has_quorum) return "leaderless";
  if (!replica || (shard.moving && replica.role === "learner" && shard.target.includes(node.id))) {
    return "arriving";
  }
  if (shard.moving && !shard.target.includes(node.id)) return "leaving";
  if (replica.healthy === null) return "unknown";
  return replica.healthy ? "current" : "behind";
}

/**
 * What losing the selected node or zone would do; undefined if the node did not say.
 * @param {Stats} stats
 * @param {Selection} selection
 */
export function lossOf({ loss }, { node, zone }) {
  return node === null
    ? loss.zones.find((each) => each.zone === zone)
    : loss.nodes.find((each) => each.id === node);
}

// The busiest keys and clients of the cluster, below the shard map.

import { el } from "../dom.js";
import { fromText } from "../keys/bytes.js";
import { keyLink, visibleKey } from "../keys/visible.js";
import { href } from "../router.js";
import { card, emptyState, table } from "../widgets.js";
import { MEASURES } from "./model.js";

/** @typedef {import("../cluster/documents.js").BusyKey} BusyKey */
/** @typedef {import("../cluster/documents.js").Rates} Rates */

const MOST_ROWS = 10;

/** @type {import("../widgets.js").Column<Rates>[]} */
const RATE_COLUMNS = [
  { title: "Reads", number: true, cell: (row) => MEASURES.load.format(row.reads_per_s) },
  { title: "Writes", number: true, cell: (row) => MEASURES.load.format(row.writes_per_s) },
];

/**
 * @param {import("./model.js").Stats} stats
 * @param {boolean} stale
 */
export function busiestCards(stats, stale) {
  let note = stats.busiest_complete ? "Sampled over about 10 s" : "Omits the clients of some nodes";
  if (stale) note = "Outdated";
  return [
    rateCard("Busiest keys", note, stats.busiest_keys ?? [], [
      { title: "Key", cell: keyName },
      {
        title: "Shard",
        number: true,
        cell: ({ shard }) =>
          el("a", { href: href("/shards", { shard }), "aria-label": `Shard ${shard}` }, shard),
      },
    ]),
    rateCard("Busiest clients", note, stats.busiest_clients ?? [], [
      { title: "Client", cell: ({ identity }) => visibleKey(fromText(identity)) },
      { title: "Address", cell: ({ address }) => visibleKey(fromText(address)) },
    ]),
  ];
}

/**
 * @template {Rates} Row
 * @param {string} title
 * @param {string} note
 * @param {Row[]} rows
 * @param {import("../widgets.js").Column<Row>[]} columns
 */
function rateCard(title, note, rows, columns) {
  if (rows.length === 0) return card(title, note, emptyState("No recent requests"));
  // Rows are matched by position: reordering them would take the focus from a link.
  const byPosition = (/** @type {Row} */ row) => rows.indexOf(row);
  const body = table(rows.slice(0, MOST_ROWS), byPosition, [...columns, ...RATE_COLUMNS]);
  return card(title, note, body);
}

/** @param {BusyKey} entry */
function keyName({ key, key_base64: encoded, truncated }) {
  if (key === null) return el("span", { class: "muted" }, "No read permission");
  const bytes = key === undefined ? atob(encoded ?? "") : fromText(key);
  if (truncated) return [visibleKey(bytes), "…"];
  return keyLink(bytes);
}

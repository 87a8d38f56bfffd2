// The keyspaces page: each keyspace of the etcd API with its ports, sizes and quota.

import { mountClusterPage } from "../cluster/cluster_page.js";
import { LISTING_INTERVAL_MS } from "../cluster/feeds.js";
import { el, patch } from "../dom.js";
import { Feed } from "../feed.js";
import { formatBytes, formatCount, plural, UNKNOWN } from "../format.js";
import { RowPager } from "../paging.js";
import { fullness, prefixOf, quotasFeed, usageBar } from "../quotas/usage.js";
import { badge, card, emptyState, table } from "../widgets.js";

/** @typedef {import("../quotas/usage.js").Quota} Quota */
/** @typedef {{node: string, address: string, error: string | null}} Listener */

/**
 * An older release sends none of the optional fields.
 * @typedef {object} Keyspace
 * @property {string} name
 * @property {string} state
 * @property {number} shard
 * @property {number} revision
 * @property {number} keys
 * @property {number} bytes
 * @property {number} history_bytes
 * @property {number | null} [history_limit_bytes]
 * @property {number | null} [port]
 * @property {Listener[]} [listeners]
 */

const ROWS_PER_PAGE = 50;

/**
 * The fullest of the quotas that cover the whole keyspace.
 * @param {Keyspace} keyspace
 * @param {Quota[]} quotas
 * @returns {Quota | undefined}
 */
function quotaOf({ name }, quotas) {
  return quotas
    .filter((quota) => `__keyspace__/{${name}}/`.startsWith(prefixOf(quota)))
    .sort((a, b) => fullness(b) - fullness(a))[0];
}

/** @param {Keyspace} keyspace */
function ports({ port, listeners = [] }) {
  const used = listeners.map(({ address }) => address.slice(address.lastIndexOf(":") + 1));
  return [...new Set([...(port ? [String(port)] : []), ...used])].join(", ") || UNKNOWN;
}

/** @param {Keyspace} keyspace */
function servingNodes({ listeners }) {
  if (!listeners) return UNKNOWN;
  const serving = new Set(listeners.filter(({ error }) => !error).map(({ node }) => node)).size;
  const failed = listeners.filter(({ error }) => error).length;
  return el(
    "div",
    { class: "row" },
    serving > 0
      ? el("span", { class: "nowrap" }, plural(serving, "node"))
      : badge("warn", "no node"),
    failed > 0 && badge("warn", `${failed} failing`),
  );
}

/** @param {Keyspace} keyspace */
function history({ history_bytes: bytes, history_limit_bytes: limit }) {
  return [
    formatBytes(bytes),
    limit ? el("span", { class: "muted" }, ` of ${formatBytes(limit)}`) : null,
  ];
}

/**
 * @param {Keyspace[]} keyspaces
 * @param {Quota[] | null} quotas Null if they are unknown.
 * @param {boolean} stale
 */
function keyspaceTable(keyspaces, quotas, stale) {
  /** @param {Keyspace} keyspace */
  function state(keyspace) {
    if (stale) return badge("neutral", "unknown");
    if (keyspace.state !== "active") return badge("warn", keyspace.state);
    const isFull = quotaOf(keyspace, quotas ?? [])?.exceeded;
    return isFull ? badge("bad", "over quota") : badge("ok", "active");
  }
  /** @param {Keyspace} keyspace */
  function quota(keyspace) {
    if (!quotas) return UNKNOWN;
    const found = quotaOf(keyspace, quotas);
    return found ? usageBar(found) : el("span", { class: "muted" }, "none");
  }
  return table(keyspaces, (row) => row.name, [
    { title: "Keyspace", cell: (row) => el("span", { class: "keys-name" }, row.name) },
    { title: "State", cell: state },
    { title: "Port", cell: ports },
    { title: "Served by", cell: servingNodes },
    { title: "Shard", number: true, cell: (row) => row.shard },
    { title: "Keys", number: true, cell: (row) => formatCount(row.keys) },
    { title: "Size", number: true, cell: (row) => formatBytes(row.bytes) },
    { title: "History", number: true, cell: history },
    { title: "Revision", number: true, cell: (row) => row.revision },
    { title: "Quota", cell: quota },
  ]);
}

/** @param {Keyspace[]} keyspaces */
function failedListeners(keyspaces) {
  const rows = keyspaces.flatMap(({ name, listeners = [] }) =>
    listeners.filter(({ error }) => error).map((listener) => ({ name, ...listener })),
  );
  if (rows.length === 0) return null;
  return card(
    "Unavailable ports",
    "The nodes retry every second",
    table(rows, ({ name, node }) => `${name} ${node}`, [
      { title: "Keyspace", cell: (row) => el("span", { class: "keys-name" }, row.name) },
      { title: "Node", cell: (row) => el("span", { class: "nowrap" }, row.node) },
      { title: "Error", cell: (row) => row.error },
    ]),
  );
}

/**
 * @param {HTMLElement} container
 * @param {import("../router.js").PageContext} context
 */
export function mount(container, context) {
  /** @type {Feed<{keyspaces: Keyspace[]}>} */
  const feed = new Feed("/v1/cluster/keyspaces?timeout=3s");
  const quotas = quotasFeed();
  const pager = new RowPager(ROWS_PER_PAGE, () => render());
  const content = el("div", { class: "stack listing" });
  const empty = () =>
    emptyState(
      "No keyspaces",
      "Create one with ",
      el("code", {}, "greyctl etcd keyspace create"),
      ".",
    );
  const render = mountClusterPage(container, context, {
    title: "Keyspaces",
    feed,
    otherFeeds: [quotas],
    intervalMs: LISTING_INTERVAL_MS,
    content: [content],
    render({ keyspaces }, stale) {
      const rows = pager.visible(keyspaces);
      const known = quotas.stale ? null : (quotas.data?.quotas ?? null);
      patch(
        content,
        card(
          "etcd keyspaces",
          "Each is a separate etcd cluster to its clients",
          rows.length > 0 ? keyspaceTable(rows, known, stale) : empty(),
          pager.buttons(keyspaces),
        ),
        failedListeners(rows),
      );
    },
  });
}

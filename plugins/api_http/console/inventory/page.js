// The inventory page: each node's version, certificates and plugins.

import { mountClusterPage } from "../cluster/cluster_page.js";
import { downBadge } from "../cluster/down.js";
import { diagnosticsFeed, membersFeed, SLOW_INTERVAL_MS } from "../cluster/feeds.js";
import { el, patch } from "../dom.js";
import { formatCount, formatDuration, formatList, formatTime, UNKNOWN } from "../format.js";
import { badge, card, emptyState, table } from "../widgets.js";

/** @typedef {import("../cluster/documents.js").Diagnostics} Diagnostics */
/** @typedef {import("../cluster/documents.js").NodeDiagnostics} NodeDiagnostics */

// The same notice as the shipped alert gives.
const EXPIRY_WARNING_MS = 30 * 86_400_000;

/** @type {Record<string, string>} */
const FILE_NAMES = {
  cert_file: "Node certificate",
  ca_file: "CA bundle",
  crl_file: "Revocation list",
};

/**
 * @param {HTMLElement} container
 * @param {import("../router.js").PageContext} context
 */
export function mount(container, context) {
  const content = el("div", { class: "stack" });
  mountClusterPage(container, context, {
    title: "Inventory",
    feed: diagnosticsFeed,
    intervalMs: SLOW_INTERVAL_MS,
    content: [content],
    render(diagnostics, stale) {
      patch(
        content,
        diagnostics.nodes.length === 0
          ? el("div", { class: "card" }, emptyState("No nodes yet", "The cluster has not formed."))
          : [versions(diagnostics, stale), certificates(diagnostics), plugins(diagnostics.nodes)],
      );
    },
  });
}

/**
 * @param {Diagnostics} diagnostics
 * @param {boolean} stale
 */
function versions({ nodes, feature_level: level, as_of_ms: now }, stale) {
  const mixed = new Set(nodes.flatMap((node) => node.version ?? [])).size > 1;
  /** @param {NodeDiagnostics} node */
  function state(node) {
    if (stale) return badge("neutral", "unknown");
    if (!node.responded) return downBadge([node.id]);
    return node.restart_pending ? badge("warn", "restart pending") : badge("ok", "running");
  }
  /** @param {NodeDiagnostics} node */
  const uptime = ({ started_ms: started, clock_offset_ms: offset }) =>
    formatDuration(started ? Math.max(0, now + (offset ?? 0) - started) : null);
  return card(
    "Versions",
    [
      mixed && badge("warn", "Mixed versions"),
      ` The cluster is at feature level ${formatCount(level)}`,
    ],
    table(nodes, (node) => node.id, [
      { title: "Node", cell: (node) => node.id },
      { title: "State", cell: state },
      { title: "Zone", cell: (node) => node.zone ?? UNKNOWN },
      { title: "Version", cell: (node) => node.version ?? UNKNOWN },
      {
        title: "Highest feature level",
        number: true,
        cell: (node) => formatCount(node.highest_feature_level),
      },
      { title: "Uptime", number: true, cell: uptime },
    ]),
  );
}

/** @param {Diagnostics} diagnostics */
function certificates({ nodes, as_of_ms: now }) {
  const rows = nodes.flatMap(({ id, certificates: files }) =>
    (files ?? []).map(({ file, expires_ms: expires }) => ({
      id,
      file,
      expires,
    })),
  );
  /** @param {{expires: number}} row */
  function validity({ expires }) {
    if (expires <= now) return badge("bad", `expired ${formatDuration(now - expires)} ago`);
    const left = `${formatDuration(expires - now)} left`;
    return expires - now < EXPIRY_WARNING_MS ? badge("warn", `only ${left}`) : left;
  }
  /** @param {{id: string, file: string}} row */
  function subject({ id, file }) {
    const member = membersFeed.data?.members.find((each) => each.id === id);
    return file === "cert_file" && member?.certificate?.subject;
  }
  return card(
    "Certificates",
    unreported(nodes, "certificates"),
    rows.length === 0
      ? el(
          "p",
          { class: "card-body muted" },
          "No node reports a certificate. TLS needs security.tls.enabled.",
        )
      : table(rows, ({ id, file }) => `${id} ${file}`, [
          { title: "Node", cell: ({ id }) => id },
          { title: "File", cell: ({ file }) => FILE_NAMES[file] ?? file },
          { title: "Issued to", cell: subject },
          { title: "Earliest expiry", cell: ({ expires }) => formatTime(expires) },
          { title: "Validity", number: true, cell: validity },
        ]),
  );
}

/**
 * One row per plugin and version, so that a node that differs stands out.
 * @param {NodeDiagnostics[]} nodes
 */
function plugins(nodes) {
  /** @type {Map<string, import("../cluster/documents.js").Plugin & {key: string, ids: string[]}>} */
  const rows = new Map();
  for (const node of nodes) {
    for (const plugin of node.plugins ?? []) {
      const key = `${plugin.kind} ${plugin.name} ${plugin.version}`;
      rows.set(key, { ...plugin, key, ids: [...(rows.get(key)?.ids ?? []), node.id] });
    }
  }
  const reporting = nodes.filter((node) => node.plugins).length;
  /** @param {{ids: string[]}} row */
  const where = ({ ids }) =>
    ids.length < reporting
      ? badge("warn", `only ${formatList(ids, 3)}`)
      : el("span", { class: "nowrap" }, `${ids.length} of ${nodes.length}`);
  return card(
    "Plugins",
    unreported(nodes, "plugins"),
    table(
      [...rows.values()].sort((a, b) => a.key.localeCompare(b.key)),
      (row) => row.key,
      [
        { title: "Plugin", cell: (row) => row.name },
        { title: "Kind", cell: (row) => row.kind },
        { title: "Version", cell: (row) => row.version },
        { title: "Nodes", cell: where },
        { title: "Description", cell: (row) => el("span", { class: "muted" }, row.summary) },
      ],
    ),
  );
}

/**
 * @param {NodeDiagnostics[]} nodes
 * @param {"certificates" | "plugins"} field
 */
function unreported(nodes, field) {
  const ids = nodes.filter((node) => !node[field]).map((node) => node.id);
  return ids.length > 0 && `Unknown for ${formatList(ids, 5)}`;
}

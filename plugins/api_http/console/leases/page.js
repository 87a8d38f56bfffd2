// The leases page: the live leases, or one lease with its keys.

import { requestJson } from "../api.js";
import { mountClusterPage } from "../cluster/cluster_page.js";
import { LISTING_INTERVAL_MS } from "../cluster/feeds.js";
import { el, fill, patch } from "../dom.js";
import { formatDuration, sentence } from "../format.js";
import { Rights } from "../keys/rights.js";
import { bytesOf, hasStatus, keyOf, parseMs } from "../keys/store.js";
import { keyLink, visibleKey } from "../keys/visible.js";
import { PagedFeed } from "../paging.js";
import { href } from "../router.js";
import { isRestricted } from "../session.js";
import { card, emptyState, facts, table } from "../widgets.js";

/** @typedef {import("../router.js").PageContext} PageContext */
/** @typedef {import("../api.js").RequestOptions} RequestOptions */
/** @typedef {{lease: string, ttl: string, remaining: string}} Lease */
/** @typedef {{key: string, revision: string}} LeasedKey */

const LEASE_ID = /^[0-9a-f]{32}$/i;
const ROWS_PER_PAGE = 50;
const MOST_REQUESTS = 4;
const TIMEOUT = "3s";

/**
 * Null unless `id` is a lease id.
 * @param {string} id
 */
export function leaseLink(id) {
  if (!LEASE_ID.test(id)) return null;
  return el("a", { class: "mono", href: href("/leases", { lease: id }) }, id);
}

/**
 * The node's pages can be short or empty, so this joins a few.
 * @param {string} path
 * @param {string} list
 * @param {string | undefined} cursor
 * @param {RequestOptions} options
 * @returns {Promise<{rows: any[], next?: string}>}
 */
async function readRows(path, list, cursor, options) {
  const rows = [];
  for (let requests = 0; requests < MOST_REQUESTS && rows.length < ROWS_PER_PAGE; requests++) {
    const query = { cursor, limit: ROWS_PER_PAGE - rows.length, timeout: TIMEOUT };
    const page = await requestJson(path, { ...options, query });
    rows.push(...page[list]);
    cursor = page.next;
    if (cursor === undefined) break;
  }
  return { rows, next: cursor };
}

/**
 * `lease` is null if it has ended. `refusal` says why the cluster cannot list keys yet.
 * @param {string} id
 * @param {string | undefined} cursor
 * @param {RequestOptions} options
 * @returns {Promise<{lease: Lease | null, rows: LeasedKey[], next?: string, refusal?: string}>}
 */
async function readLease(id, cursor, options) {
  let lease = null;
  try {
    lease = await requestJson(`/v1/leases/${id}`, { ...options, query: { timeout: TIMEOUT } });
    return { lease, ...(await readRows(`/v1/lease-keys/${id}`, "items", cursor, options)) };
  } catch (error) {
    if (hasStatus(error, 404)) return { lease: null, rows: [] };
    if (!lease || !hasStatus(error, 501)) throw error;
    return { lease, rows: [], refusal: /** @type {Error} */ (error).message };
  }
}

/** @param {PageContext} context */
function permission({ identity }) {
  return {
    lacks: new Rights(identity).mayWriteAny() ? null : "write permission for any key",
    title: "You may not view this",
    advice: "Only an admin and the identity that was granted a lease may view it.",
  };
}

/** @param {string} text */
function duration(text) {
  return formatDuration(parseMs(text));
}

/** @param {Lease} lease */
function owner(lease) {
  return visibleKey(bytesOf(lease, "owner"));
}

/** @param {Lease[]} leases */
function leaseTable(leases) {
  return table(leases, (row) => row.lease, [
    { title: "Lease", cell: (row) => leaseLink(row.lease) },
    { title: "Owner", cell: owner },
    { title: "TTL", number: true, cell: (row) => duration(row.ttl) },
    { title: "Remaining, at most", number: true, cell: (row) => duration(row.remaining) },
  ]);
}

/**
 * @param {HTMLElement} container
 * @param {PageContext} context
 */
function mountList(container, context) {
  const feed = new PagedFeed((cursor, options) =>
    readRows("/v1/leases", "leases", cursor, options),
  );
  const content = el("div", { class: "listing" });
  const empty = () =>
    feed.complete
      ? emptyState("No leases", "Create one with ", el("code", {}, "greyctl lease grant"), ".")
      : emptyState("No leases on this page");
  mountClusterPage(container, context, {
    title: "Leases",
    permission: permission(context),
    feed,
    intervalMs: LISTING_INTERVAL_MS,
    content: [content],
    render({ rows }) {
      patch(
        content,
        card(
          "Live leases",
          isRestricted(context.identity) ? "Only your own" : "Select one to see its keys",
          rows.length > 0 ? leaseTable(rows) : empty(),
          feed.buttons(),
        ),
      );
    },
  });
}

function allLeasesLink() {
  return el("a", { href: href("/leases") }, "All leases");
}

/** @param {Lease} lease */
function leaseCard(lease) {
  const entries = facts([
    ["ID", el("span", { class: "mono" }, lease.lease)],
    ["Owner", owner(lease)],
    ["TTL", duration(lease.ttl)],
    ["Remaining", duration(lease.remaining)],
  ]);
  return card("Lease", allLeasesLink(), el("div", { class: "card-body" }, entries));
}

/** @param {LeasedKey[]} keys */
function keyTable(keys) {
  return table(keys, keyOf, [
    { title: "Key", cell: (row) => keyLink(keyOf(row)) },
    { title: "Revision", number: true, cell: (row) => row.revision },
  ]);
}

/** @param {string} title */
function noLease(title) {
  return el("div", { class: "card", "data-key": "none" }, emptyState(title, allLeasesLink()));
}

/**
 * @param {HTMLElement} container
 * @param {PageContext} context
 * @param {string} id
 */
function mountLease(container, context, id) {
  const feed = new PagedFeed((cursor, options) => readLease(id, cursor, options));
  const content = el("div", { class: "stack listing" });
  mountClusterPage(container, context, {
    title: "Leases",
    permission: permission(context),
    feed,
    intervalMs: LISTING_INTERVAL_MS,
    content: [content],
    render({ lease, rows, refusal }) {
      if (!lease) {
        patch(content, noLease("This lease has expired, was revoked or never existed"));
        return;
      }
      const empty = refusal
        ? emptyState("Cannot list the keys", sentence(refusal))
        : emptyState(feed.complete ? "No keys" : "No keys on this page");
      const note = isRestricted(context.identity)
        ? "Only those that you may read"
        : "They are deleted when the lease ends";
      const keys = card("Keys", note, rows.length > 0 ? keyTable(rows) : empty, feed.buttons());
      patch(content, leaseCard(lease), keys);
    },
  });
}

/**
 * @param {HTMLElement} container
 * @param {PageContext} context
 */
export function mount(container, context) {
  let view = new AbortController();
  function show() {
    view.abort();
    view = new AbortController();
    const viewContext = { ...context, signal: view.signal };
    const id = context.params().get("lease");
    if (id === null) mountList(container, viewContext);
    else if (LEASE_ID.test(id)) mountLease(container, viewContext, id);
    else fill(container, noLease("A lease id has 32 hex digits"));
  }
  context.signal.addEventListener("abort", () => view.abort());
  context.onParams(show);
  show();
}

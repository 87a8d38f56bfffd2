// The cluster documents, shared by all pages so that none is fetched twice.

import { Feed } from "../feed.js";
import { MetricHistory } from "./metric_history.js";

export const LIVE_INTERVAL_MS = 2000;
// For listings, which read every shard.
export const LISTING_INTERVAL_MS = 5000;
export const SLOW_INTERVAL_MS = 15_000;
// While no page shows the stats.
const HISTORY_INTERVAL_MS = 5000;

/** @type {Feed<import("./documents.js").Status>} */
export const statusFeed = new Feed("/v1/cluster/status");
/** @type {Feed<import("./documents.js").Stats>} */
export const statsFeed = new Feed("/v1/cluster/stats");
/** @type {Feed<{members: import("./documents.js").Member[]}>} */
export const membersFeed = new Feed("/v1/cluster/members");
/** @type {Feed<import("./documents.js").Diagnostics>} */
export const diagnosticsFeed = new Feed("/v1/cluster/diagnostics");
/**
 * Only the control group's leader lists jobs; the timeout bounds the wait for one.
 * @type {Feed<{jobs: import("./documents.js").Job[], moving: number | null}>}
 */
export const jobsFeed = new Feed("/v1/cluster/jobs?timeout=3s");
/** @type {Feed<import("./documents.js").Events>} */
export const eventsFeed = new Feed("/v1/cluster/events");
/** @type {Feed<{backups: import("./documents.js").Backup[]}>} */
export const backupsFeed = new Feed("/v1/cluster/backups");

const FEEDS = [
  statusFeed,
  statsFeed,
  membersFeed,
  diagnosticsFeed,
  jobsFeed,
  eventsFeed,
  backupsFeed,
];

export const metricHistory = new MetricHistory();

/**
 * Records the charts' history, whichever page is open. Ending it drops what has been read.
 * @param {AbortSignal} signal
 */
export function followCluster(signal) {
  statsFeed.watch(HISTORY_INTERVAL_MS, signal, () => {
    if (statsFeed.error || !statsFeed.data) metricHistory.interrupt();
    else metricHistory.add(statsFeed.requestedAt, statsFeed.data.nodes);
  });
  // Most pages poll the members slowly, but all say since when a node is down.
  let down = "";
  statusFeed.watch(LIVE_INTERVAL_MS, signal, () => {
    const finding = statusFeed.data?.findings?.find(({ id }) => id === "nodes.no_response");
    const current = finding?.nodes?.join() ?? "";
    if (current !== down) membersFeed.refresh();
    down = current;
  });
  signal.addEventListener("abort", () => {
    for (const feed of FEEDS) feed.reset();
    metricHistory.clear();
  });
}

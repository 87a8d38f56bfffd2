// The storage quotas, and how full one is.

import { el } from "../dom.js";
import { Feed } from "../feed.js";
import { formatBytes, formatCount } from "../format.js";
import { bytesOf } from "../keys/store.js";
import { badge } from "../widgets.js";

/**
 * @typedef {object} Quota
 * @property {string} [prefix]
 * @property {string} [prefix_base64]
 * @property {number} limit_bytes
 * @property {number | null} used_bytes Null until every shard has counted.
 * @property {boolean} exceeded
 */

// The same as for doctor and the shipped alert.
const NEARLY_FULL = 0.9;

/** @returns {Feed<{quotas: Quota[]}>} */
export function quotasFeed() {
  return new Feed("/v1/cluster/quotas");
}

/** @param {Quota} quota */
export function prefixOf(quota) {
  return bytesOf(quota, "prefix");
}

/** @param {Quota} quota */
export function fullness({ used_bytes: used, limit_bytes: limit, exceeded }) {
  return Math.max((used ?? 0) / limit, exceeded ? 1 : 0);
}

/**
 * @param {Quota} quota
 * @param {boolean} stale
 */
export function quotaBadge(quota, stale) {
  if (stale) return badge("neutral", "unknown");
  if (quota.exceeded) return badge("bad", "refuses writes");
  if (quota.used_bytes === null) return badge("neutral", "counting");
  return fullness(quota) >= NEARLY_FULL
    ? badge("warn", "nearly full")
    : badge("ok", "within limit");
}

/** @param {Quota} quota */
export function usageBar(quota) {
  if (quota.used_bytes === null) return `${formatBytes(quota.limit_bytes)}, usage unknown`;
  const percent = Math.floor(100 * fullness(quota));
  return el(
    "div",
    { class: `usage nowrap${quota.exceeded ? " exceeded" : ""}` },
    `${formatCount(percent)}% of ${formatBytes(quota.limit_bytes)}`,
    el("progress", { value: Math.min(percent, 100), max: 100, "aria-label": "Quota used" }),
  );
}

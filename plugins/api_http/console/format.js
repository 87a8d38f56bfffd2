// Formats numbers and text for display. An unknown value is shown as a dash, never as zero.

/** @typedef {number | null | undefined} Maybe */

export const UNKNOWN = "–";

const whole = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 3 });
const compact = new Intl.NumberFormat("en-US", {
  notation: "compact",
  maximumSignificantDigits: 3,
});

/** @param {Maybe} value */
export function formatCount(value) {
  return typeof value === "number" ? whole.format(value) : UNKNOWN;
}

/**
 * Three significant digits, such as "12.3K".
 * @param {Maybe} value
 */
export function formatCompact(value) {
  return typeof value === "number" ? compact.format(Math.round(value * 100) / 100) : UNKNOWN;
}

/** @param {Maybe} bytes */
export function formatBytes(bytes) {
  if (typeof bytes !== "number") return UNKNOWN;
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  let unit = 0;
  while (bytes >= 1024 ** (unit + 1) && unit < units.length - 1) unit++;
  const scaled = bytes / 1024 ** unit;
  return `${(scaled >= 100 ? whole : short).format(scaled)} ${units[unit]}`;
}

/**
 * Such as "0.25 ms", "42 s" or "3 h 5 min".
 * @param {Maybe} ms
 */
export function formatDuration(ms) {
  if (typeof ms !== "number") return UNKNOWN;
  if (ms < 1000) return `${short.format(ms)} ms`;
  if (ms < 10_000) return `${Math.round(ms / 100) / 10} s`;
  const seconds = Math.floor(ms / 1000);
  const parts = /** @type {const} */ ([
    [Math.floor(seconds / 86_400), "d"],
    [Math.floor(seconds / 3600) % 24, "h"],
    [Math.floor(seconds / 60) % 60, "min"],
    [seconds % 60, "s"],
  ]);
  const first = parts.findIndex(([amount]) => amount > 0);
  return parts
    .slice(first, first + 2)
    .filter(([amount]) => amount > 0)
    .map(([amount, unit]) => `${formatCount(amount)} ${unit}`)
    .join(" ");
}

/**
 * Such as "just now" or "2 min 5 s ago".
 * @param {number} ms
 */
export function formatAge(ms) {
  return ms < 1000 ? "just now" : `${formatDuration(ms - (ms % 1000))} ago`;
}

/**
 * Local time, such as "2025-03-01 14:05".
 * @param {Maybe} unixMs
 */
export function formatTime(unixMs) {
  const date = new Date(unixMs ?? NaN);
  if (Number.isNaN(date.getTime())) return UNKNOWN;
  const [month, day, hour, minute] = [
    date.getMonth() + 1,
    date.getDate(),
    date.getHours(),
    date.getMinutes(),
  ].map((part) => String(part).padStart(2, "0"));
  return `${date.getFullYear()}-${month}-${day} ${hour}:${minute}`;
}

/**
 * Local time to the second, such as "14:05:09". The date is added unless it is today.
 * @param {number} unixMs
 */
export function formatMoment(unixMs) {
  const date = new Date(unixMs);
  if (Number.isNaN(date.getTime())) return UNKNOWN;
  const text = `${formatTime(unixMs)}:${String(date.getSeconds()).padStart(2, "0")}`;
  return date.toDateString() === new Date().toDateString() ? text.split(" ")[1] : text;
}

/**
 * Such as "1 shard" or "1,000 shards".
 * @param {number} count
 * @param {string} noun
 */
export function plural(count, noun) {
  return `${formatCount(count)} ${noun}${count === 1 ? "" : "s"}`;
}

/**
 * Turns a message of the server into a sentence. A first word that may be a name keeps its case.
 * @param {string} text
 */
export function sentence(text) {
  const capitalized = text.replace(/^[a-z](?=[a-z]*,? )/, (letter) => letter.toUpperCase());
  return /[.!?]$/.test(text) ? capitalized : `${capitalized}.`;
}

/**
 * Such as "a, b and 3 more".
 * @param {(string | number)[]} items
 * @param {number} most
 */
export function formatList(items, most) {
  const rest = items.length - most;
  return items.slice(0, most).join(", ") + (rest > 0 ? ` and ${formatCount(rest)} more` : "");
}

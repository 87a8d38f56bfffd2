// The key browser's requests.

import { ApiError, request, requestJson, streamJson } from "../api.js";
import { fromArray, fromText, percentEncode } from "./bytes.js";

/** @typedef {import("./bytes.js").ByteString} ByteString */

/**
 * When a read arrived, on the clock of `performance.now()`. `ageMs` is the age of a stale read,
 * or null if the node does not know it.
 * @typedef {{at: number, stale: boolean, ageMs: number | null}} Freshness
 */

/** @typedef {{name: ByteString, isPrefix: boolean, revision: string, ttlMs: number | null}} Item */
/** @typedef {{value: Uint8Array, revision: string, ttlMs: number | null}} Stored */

const READ_TIMEOUT = "3s";
const TRANSFER_TIMEOUT_MS = 60_000;
// From this size on, a repeated read first asks whether the revision has changed.
const LARGE_VALUE_BYTES = 64 * 1024;

/**
 * Browsers resolve "." and ".." in a path, even if the dots are percent-encoded. A key's slashes
 * are therefore encoded, and so is the slash before a key that is itself such a segment.
 * @param {ByteString} key
 */
function keyPath(key) {
  return `/v1/kv${key === "." || key === ".." ? "%2f" : "/"}${percentEncode(key)}`;
}

/**
 * @param {string} path
 * @param {Record<string, ByteString | undefined>} query
 */
export function withBytes(path, query) {
  const parts = Object.entries(query).flatMap(([name, bytes]) =>
    bytes === undefined ? [] : `${name}=${percentEncode(bytes)}`,
  );
  return `${path}?${parts.join("&")}`;
}

/**
 * The bytes that the API sends as either `field` or `field_base64`.
 * @param {Record<string, any>} document
 * @param {string} field
 * @returns {ByteString}
 */
export function bytesOf(document, field) {
  const binary = document[`${field}_base64`];
  return binary === undefined ? fromText(document[field] ?? "") : atob(binary);
}

/**
 * The key of a listed item or of a watch event.
 * @param {{key: string, key_base64?: string}} item
 */
export function keyOf(item) {
  return bytesOf(item, "key");
}

/**
 * The bytes of a list that the API splits into `field` and `field_base64`.
 * @param {Record<string, any>} document
 * @param {string} field
 * @returns {ByteString[]}
 */
export function bytesList(document, field) {
  const binary = /** @type {string[]} */ (document[`${field}_base64`] ?? []);
  return [...(document[field] ?? []).map(fromText), ...binary.map((text) => atob(text))];
}

/** @param {string | null | undefined} text Milliseconds, with or without their unit. */
export function parseMs(text) {
  return text ? parseInt(text, 10) : null;
}

/**
 * @param {unknown} error
 * @param {...number} statuses
 */
export function hasStatus(error, ...statuses) {
  return error instanceof ApiError && statuses.includes(error.status);
}

/**
 * Repeating a denied request would only fill the audit log. An anonymous user is denied with 401.
 * @param {unknown} error
 */
export function isDenied(error) {
  return hasStatus(error, 401, 403);
}

/**
 * Reads linearizably, or else stale. The response is null for 404.
 * @param {string} path
 * @param {import("../api.js").RequestOptions} options
 */
async function read(path, options) {
  /** @param {boolean} stale */
  const attempt = async (stale) => {
    const query = { timeout: READ_TIMEOUT, ...options.query, consistency: stale ? "stale" : null };
    const response = await request(path, { ...options, query }).catch((error) => {
      if (!hasStatus(error, 404)) throw error;
      return null;
    });
    const ageMs = parseMs(response?.headers.get("Grey-Age-Ms"));
    return { response, freshness: { at: performance.now(), stale, ageMs } };
  };
  try {
    return await attempt(false);
  } catch (error) {
    if (!hasStatus(error, 503, 504)) throw error;
    return attempt(true);
  }
}

/**
 * @param {string} path
 * @param {import("../api.js").RequestOptions} options
 */
async function readDocument(path, options) {
  const { response, freshness } = await read(path, options);
  if (!response) throw new ApiError(404, "not_found", "the node cannot list keys");
  return { document: JSON.parse(new TextDecoder().decode(response.bytes)), freshness };
}

/**
 * One page of keys and prefixes, in ascending order.
 * @param {{prefix: ByteString, separator?: ByteString, start?: ByteString, end?: ByteString}} range
 * @param {{limit: number, reverse?: boolean}} page
 * @param {AbortSignal} signal
 */
export async function listKeys(range, page, signal) {
  const query = { ...page, keys_only: true };
  const { document, freshness } = await readDocument(withBytes("/v1/kv", range), { query, signal });
  /** @type {Item[]} */
  const items = [];
  for (const item of document.items) {
    const ttlMs = parseMs(item.ttl);
    items.push({ name: keyOf(item), isPrefix: false, revision: item.revision, ttlMs });
  }
  for (const name of bytesList(document, "prefixes")) {
    items.push({ name, isPrefix: true, revision: "", ttlMs: null });
  }
  items.sort((a, b) => (a.name < b.name ? -1 : 1));
  return { items, more: "next" in document, freshness };
}

/**
 * Counts for about `timeout`. With `more`, the count is a lower bound.
 * @param {ByteString} prefix
 * @param {string} timeout
 * @param {AbortSignal} signal
 * @returns {Promise<{count: number, more: boolean, freshness: Freshness}>}
 */
export async function countKeys(prefix, timeout, signal) {
  const options = { query: { count_only: true, timeout }, signal };
  const { document, freshness } = await readDocument(withBytes("/v1/kv", { prefix }), options);
  return { count: document.count, more: "next" in document, freshness };
}

/**
 * `stored` is null if the key does not exist.
 * @param {ByteString} key
 * @param {Stored | null} known An earlier result, whose value is reused if it is still current.
 * @param {AbortSignal} [signal]
 * @returns {Promise<{stored: Stored | null, freshness: Freshness}>}
 */
export async function readKey(key, known, signal) {
  const skipsValue = known !== null && known.value.length >= LARGE_VALUE_BYTES;
  const options = { method: skipsValue ? "HEAD" : "GET", timeoutMs: TRANSFER_TIMEOUT_MS, signal };
  const { response, freshness } = await read(keyPath(key), options);
  if (!response) return { stored: null, freshness };
  const revision = /\d+/.exec(response.headers.get("ETag") ?? "")?.[0] ?? "";
  const isKnown = known?.revision === revision;
  if (skipsValue && !isKnown) return readKey(key, null, signal);
  const ttlMs = parseMs(response.headers.get("Grey-Ttl-Ms"));
  return { stored: { value: isKnown ? known.value : response.bytes, revision, ttlMs }, freshness };
}

/**
 * Rejects with 412 unless the key has `revision`, or for null does not exist.
 * @param {ByteString} key
 * @param {Uint8Array} value
 * @param {string | null} revision
 * @param {string} [ttl]
 */
export async function putKey(key, value, revision, ttl) {
  await request(keyPath(key), {
    method: "PUT",
    query: { ttl },
    headers: revision === null ? { "If-None-Match": "*" } : { "If-Match": `"${revision}"` },
    body: /** @type {BodyInit} */ (value),
    timeoutMs: TRANSFER_TIMEOUT_MS,
  });
}

/**
 * Like `putKey`, but the key keeps its TTL or lease.
 * @param {ByteString} key
 * @param {Uint8Array} value
 * @param {string} revision
 */
export async function replaceValue(key, value, revision) {
  const name = { key_base64: btoa(key) };
  const put = { ...name, value_base64: btoa(fromArray(value)), keep_ttl: true };
  const json = { if: [{ ...name, revision }], then: [{ put }] };
  const options = { method: "POST", json, timeoutMs: TRANSFER_TIMEOUT_MS };
  const { succeeded, results } = await requestJson("/v1/txn", options);
  if (!succeeded) throw new ApiError(412, "condition_failed", "the key has changed");
  const [{ error }] = results;
  if (error) throw new ApiError(409, error.code, error.message);
}

/**
 * @param {ByteString} key
 * @param {string} revision
 */
export async function deleteKey(key, revision) {
  await request(keyPath(key), { method: "DELETE", headers: { "If-Match": `"${revision}"` } });
}

/**
 * Deletes keys for about a second.
 * @param {ByteString} prefix
 * @param {string | undefined} cursor
 * @returns {Promise<{deleted: number, more: boolean, next?: string}>}
 */
export function deleteSomeKeys(prefix, cursor) {
  const options = { method: "DELETE", query: { timeout: "1s", cursor } };
  return requestJson(withBytes("/v1/kv", { prefix }), options);
}

/**
 * The lines of a watch.
 * @param {ByteString} prefix
 * @param {string | undefined} since
 * @param {AbortSignal} signal
 */
export async function* watchLines(prefix, since, signal) {
  const options = { query: { since, progress: "3s" }, timeoutMs: 15_000, signal };
  for await (const line of streamJson(withBytes("/v1/watch", { prefix }), options)) {
    if (line.error) throw new ApiError(0, line.error.code, line.error.message);
    yield line;
  }
}

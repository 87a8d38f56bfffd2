// Reads locks from their keys, as "The lock protocol" in docs/coordination.md describes them.

import { requestJson } from "../api.js";
import { bytesOf, keyOf, withBytes } from "../keys/store.js";

/** @typedef {import("../keys/bytes.js").ByteString} ByteString */
/** @typedef {import("../api.js").RequestOptions} RequestOptions */
/** @typedef {{key: ByteString, lease: ByteString, value: ByteString, revision: bigint}} Ticket */

/**
 * @typedef {object} Lock
 * @property {ByteString} name
 * @property {Ticket[]} queue The holder, and then the waiters in their order.
 * @property {boolean} partial Not all keys were read, so the holder is unknown.
 */

const ROOT = "lock/{";
const LOCK_KEY = /^lock\/\{([^{}/]+)\}\/([^]*)$/;
// A longer prefix would show only a part of a queue.
const WHOLE_LOCKS = /^lock\/\{[^{}/]*(\}\/?)?$/;
const LOCKS_PER_PAGE = 50;
const MOST_REQUESTS = 20;
const KEPT_VALUE_BYTES = 1024;

/**
 * The prefixes of the locks that may be read, in ascending order.
 * @param {import("../keys/rights.js").Rights} rights
 */
export function readablePrefixes(rights) {
  if (rights.mayRead(ROOT)) return [ROOT];
  return [...new Set(rights.readablePartsOf(ROOT))].filter((part) => WHOLE_LOCKS.test(part));
}

/**
 * Yields pages of items from `start` on, each with whether its prefix has more.
 * @param {ByteString[]} prefixes
 * @param {ByteString} start
 * @param {RequestOptions} options
 * @returns {AsyncGenerator<{items: any[], more: boolean}>}
 */
async function* scan(prefixes, start, options) {
  for (const prefix of prefixes) {
    const within = start.startsWith(prefix);
    if (!within && prefix < start) continue;
    const path = withBytes("/v1/kv", { prefix, start: within ? start : undefined });
    /** @type {string | undefined} */
    let cursor;
    do {
      const page = await requestJson(path, { ...options, query: { cursor, timeout: "3s" } });
      cursor = page.next;
      yield { items: page.items, more: cursor !== undefined };
    } while (cursor !== undefined);
  }
}

/**
 * One page of locks. `next` is the key at which the following page starts.
 * @param {ByteString[]} prefixes
 * @param {ByteString | undefined} start
 * @param {RequestOptions} options
 * @returns {Promise<{locks: Lock[], next?: ByteString}>}
 */
export async function readLocks(prefixes, start, options) {
  /** @type {Lock[]} */
  const locks = [];
  /** @param {ByteString} [next] */
  function finish(next) {
    for (const { queue } of locks) queue.sort((a, b) => Number(a.revision - b.revision));
    return { locks, next };
  }

  let requests = 0;
  for await (const { items, more } of scan(prefixes, start ?? "", options)) {
    for (const item of items) {
      const [key, name, lease] = LOCK_KEY.exec(keyOf(item)) ?? [];
      if (key === undefined) continue;
      if (locks.at(-1)?.name !== name) {
        if (locks.length === LOCKS_PER_PAGE) return finish(key);
        locks.push({ name, queue: [], partial: false });
      }
      const value = bytesOf(item, "value").slice(0, KEPT_VALUE_BYTES);
      locks.at(-1)?.queue.push({ key, lease, value, revision: BigInt(item.revision) });
    }
    if (!more || ++requests < MOST_REQUESTS || items.length === 0) continue;
    const lastKey = keyOf(items.at(-1));
    const last = locks.at(-1);
    if (!last || last.queue.at(-1)?.key !== lastKey) return finish(`${lastKey}\0`);
    last.partial = true;
    // "0" follows "/", so this skips the rest of the queue.
    return finish(`${ROOT}${last.name}}0`);
  }
  return finish();
}

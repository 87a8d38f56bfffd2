// Writes a draft, guarded by the revision.

import { parseEscaped, toArray } from "./bytes.js";
import { FORMATS } from "./formats.js";
import { describe, isOutcomeUnknown } from "./notices.js";
import { hasStatus, putKey, readKey, replaceValue } from "./store.js";

/** @typedef {import("./bytes.js").ByteString} ByteString */
/** @typedef {import("./drafts.js").Draft} Draft */
/** @typedef {import("./store.js").Stored} Stored */

class UnknownOutcome extends Error {}

class Conflict extends Error {
  /** @param {Stored | null} current */
  constructor(current) {
    super();
    this.current = current;
  }
}

/**
 * Base64 can make a valid value too large for a transaction, and a cluster that is being upgraded
 * may not support one. A plain put works then, but would remove a TTL or lease.
 * @param {ByteString} key
 * @param {Uint8Array} value
 * @param {Stored} expected
 */
async function putKeepingExpiry(key, value, expected) {
  try {
    await replaceValue(key, value, expected.revision);
  } catch (error) {
    if (!hasStatus(error, 413, 501)) throw error;
    const { stored, freshness } = await readKey(key, expected).catch(() => Promise.reject(error));
    if (freshness.stale) throw error;
    if (stored?.revision !== expected.revision) throw new Conflict(stored);
    if (stored.ttlMs !== null) {
      if (hasStatus(error, 501)) throw error;
      throw new Error(`${describe(error)} Keeping the TTL or lease needs a smaller value.`, {
        cause: error,
      });
    }
    await putKey(key, value, expected.revision);
  }
}

/** @param {Draft} draft */
function ttlOf(draft) {
  if (draft.expiry !== "ttl") return undefined;
  const ttl = draft.ttl.replaceAll(" ", "");
  if (!/^(\d+(ms|[dhms]))+$/.test(ttl)) throw new Error("enter a TTL such as 30s or 1h30m");
  return ttl;
}

/**
 * @param {Draft} draft
 * @param {Stored | null} expected
 */
async function write(draft, expected) {
  const key = parseEscaped(draft.name);
  if (!key) throw new Error("enter a key");
  const value = draft.large ?? toArray(FORMATS[draft.format].parse(draft.text));
  const keepsExpiry = draft.expiry === "keep";
  if (keepsExpiry && !expected && draft.base?.ttlMs) {
    throw new Error("the key's TTL or lease is gone; choose another expiry");
  }
  const revision = expected?.revision ?? null;
  try {
    if (keepsExpiry && expected) await putKeepingExpiry(key, value, expected);
    else await putKey(key, value, revision, ttlOf(draft));
  } catch (error) {
    if (isOutcomeUnknown(error)) throw new UnknownOutcome(describe(error));
    if (!hasStatus(error, 412)) throw error;
    const read = await readKey(key, null).catch(() => null);
    // With the expected revision, the read was stale.
    if (!read || (read.stored?.revision ?? null) === revision) throw error;
    throw new Conflict(read.stored);
  }
  return key;
}

/**
 * Returns the key that was written, or null after noting the failure or conflict in the draft.
 * @param {Draft} draft
 * @param {Stored | null} expected What the key must still be; null if it must not exist.
 */
export async function saveDraft(draft, expected) {
  draft.failure = "";
  try {
    return await write(draft, expected);
  } catch (error) {
    if (error instanceof Conflict) {
      draft.conflict = { current: error.current };
    } else if (error instanceof UnknownOutcome) {
      draft.failure =
        `The outcome is unknown: the value may have been saved. ${error.message} ` +
        "Saving again is safe, because it checks the revision.";
    } else {
      draft.failure = `Not saved. ${describe(error)}`;
    }
    return null;
  }
}

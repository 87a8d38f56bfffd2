// The dialogs that show what a deletion will remove, and then carry it out.

import { ApiError } from "../api.js";
import { ask } from "../dialog.js";
import { el, fill } from "../dom.js";
import { formatBytes, formatCount, plural } from "../format.js";
import { facts, field } from "../widgets.js";
import { fromArray, toEscaped } from "./bytes.js";
import { describe, isOutcomeUnknown, readNotice } from "./notices.js";
import { fullName } from "./panel.js";
import { countKeys, deleteKey, deleteSomeKeys, hasStatus, listKeys } from "./store.js";
import { visibleText } from "./visible.js";

/** @typedef {import("./bytes.js").ByteString} ByteString */

const PREVIEW_BYTES = 400;
const PREVIEW_KEYS = 8;

/** @param {unknown} error */
function keyFailure(error) {
  if (isOutcomeUnknown(error)) {
    return `The outcome is unknown: the key may have been deleted. ${describe(error)}`;
  }
  if (!hasStatus(error, 412)) return `Not deleted. ${describe(error)}`;
  return "The key no longer has this revision. Close this dialog to see its current state.";
}

/**
 * Resolves to whether the key was deleted.
 * @param {ByteString} key
 * @param {import("./store.js").Stored} stored
 * @param {AbortSignal} signal
 */
export function confirmKeyDeletion(key, { value, revision }, signal) {
  const preview = visibleText(fromArray(value.subarray(0, PREVIEW_BYTES)));
  return ask({
    title: "Delete this key?",
    body: [
      facts([
        ["Key", fullName(key)],
        ["Revision", revision],
        ["Size", formatBytes(value.length)],
      ]),
      value.length > 0 &&
        el(
          "pre",
          { class: "keys-content keys-preview" },
          preview,
          value.length > PREVIEW_BYTES && "…",
        ),
      el("p", {}, "The key is deleted only if it still has this revision. This cannot be undone."),
    ],
    confirm: "Delete key",
    danger: true,
    signal,
    action: () =>
      deleteKey(key, revision).catch((error) => {
        throw new Error(keyFailure(error));
      }),
  });
}

/** Deletes a prefix in steps, and shows the progress. */
class PrefixDeletion {
  element = el("div", { class: "row", role: "status", hidden: true });
  deleted = 0;
  #stopped = false;

  /**
   * @param {ByteString} prefix
   * @param {AbortSignal} signal Ends the deletion after the current step, whose keys still count.
   */
  async run(prefix, signal) {
    const progress = el("span", {}, "Deleting…");
    const stop = el("button", { type: "button", onclick: () => (this.#stopped = true) }, "Stop");
    fill(this.element, progress, stop);
    this.element.hidden = this.#stopped = false;
    /** @type {string | undefined} */
    let cursor;
    try {
      while (!this.#stopped && !signal.aborted) {
        const { deleted, more, next } = await deleteSomeKeys(prefix, cursor);
        cursor = next ?? cursor;
        this.deleted += deleted;
        if (!more) return;
        fill(progress, `Deleted ${plural(this.deleted, "key")} so far…`);
      }
    } catch (error) {
      if (error instanceof ApiError) this.deleted += error.body?.deleted ?? 0;
      const rest = isOutcomeUnknown(error) ? "; the outcome for the others is unknown" : "";
      throw new Error(`Deleted ${plural(this.deleted, "key")}${rest}. ${describe(error)}`, {
        cause: error,
      });
    } finally {
      this.element.hidden = true;
    }
    throw new Error(`Stopped after deleting ${plural(this.deleted, "key")}.`);
  }
}

/**
 * Resolves to the number of deleted keys. Rejects if the keys cannot be listed.
 * @param {ByteString} prefix
 * @param {AbortSignal} signal
 */
export async function confirmPrefixDeletion(prefix, signal) {
  const [{ items }, { count, more, freshness }] = await Promise.all([
    listKeys({ prefix }, { limit: PREVIEW_KEYS }, signal),
    countKeys(prefix, "2s", signal),
  ]);
  if (count === 0 && !more) throw new Error("no keys have this prefix");
  const atLeast = more ? "at least " : "";
  const unlisted = Math.max(0, count - items.length);
  const needsTyping = unlisted > 0 || more;
  const typed = el("input", { class: "mono", autocomplete: "off", spellcheck: "false" });
  const deletion = new PrefixDeletion();
  await ask({
    title: `Delete ${atLeast}${plural(count, "key")}?`,
    body: [
      readNotice(freshness, null),
      el(
        "p",
        { class: "wrap" },
        "This deletes every key that starts with ",
        fullName(prefix),
        ", including keys that are written meanwhile. It is not atomic and cannot be undone.",
      ),
      el(
        "ul",
        { class: "keys-content keys-preview" },
        items.map((item) => el("li", {}, fullName(item.name))),
        needsTyping && el("li", { class: "muted" }, `and ${atLeast}${formatCount(unlisted)} more`),
      ),
      needsTyping && field("Type the prefix to confirm", typed),
      deletion.element,
    ],
    confirm: "Delete keys",
    danger: true,
    signal,
    async action() {
      if (needsTyping && typed.value !== toEscaped(prefix)) {
        throw new Error(`type ${toEscaped(prefix)} to confirm`);
      }
      await deletion.run(prefix, signal);
    },
  });
  return deletion.deleted;
}

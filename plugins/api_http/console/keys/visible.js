// Renders bytes as text nodes, with everything that is invisible or misleading as a marked escape.

import { el } from "../dom.js";
import { href } from "../router.js";
import { toEscaped, toPieces } from "./bytes.js";

/** @typedef {import("./bytes.js").ByteString} ByteString */

/** @param {string} text */
function mark(text) {
  return el("span", { class: "keys-escape" }, text);
}

/**
 * Part of a value. Line feeds and tabs keep their effect.
 * @param {ByteString} bytes
 */
export function visibleText(bytes) {
  return toPieces(bytes, "\n\t").map(({ text, escaped }) => (escaped ? mark(text) : text));
}

/**
 * A key or a part of one. A space at either end is marked too, and a backslash is doubled, so that
 * the name can be pasted into a field.
 * @param {ByteString} bytes
 * @param {number} [maxBytes]
 */
export function visibleKey(bytes, maxBytes = 300) {
  const [, before, middle, after] = /^( ?)([^]*?)( ?)$/.exec(bytes.slice(0, maxBytes)) ?? [];
  return el(
    "bdi",
    { class: "keys-name", dir: "ltr" },
    before && mark("\\x20"),
    toPieces(middle).map(({ text, escaped }) =>
      escaped ? mark(text) : text.replaceAll("\\", "\\\\"),
    ),
    after && mark("\\x20"),
    bytes.length > maxBytes && mark("…"),
  );
}

/**
 * A link that opens the key in the key browser.
 * @param {ByteString} key
 * @param {import("../dom.js").Child} [label]
 */
export function keyLink(key, label = visibleKey(key)) {
  return el("a", { href: href("/keys", { key: toEscaped(key) }) }, label);
}

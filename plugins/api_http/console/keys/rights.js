// What the signed-in identity may do with keys. This only guides the page; the node decides.

import { bytesList } from "./store.js";

/** @typedef {import("./bytes.js").ByteString} ByteString */

export class Rights {
  #read;
  #write;

  /** @param {Record<string, any> | null} identity The response of /v1/access/whoami. */
  constructor(identity) {
    const isLimited = identity?.mode === "enforced" && !identity.admin;
    this.#read = isLimited ? bytesList(identity, "read").sort() : [""];
    this.#write = isLimited ? bytesList(identity, "write") : [""];
  }

  /** @param {ByteString} name A key or prefix. */
  mayRead(name) {
    return this.#read.some((prefix) => name.startsWith(prefix));
  }

  /** @param {ByteString} name A key or prefix. */
  mayWrite(name) {
    return this.#write.some((prefix) => name.startsWith(prefix));
  }

  mayWriteAny() {
    return this.#write.length > 0;
  }

  /**
   * The widest readable prefixes within one that cannot be listed as a whole.
   * @param {ByteString} prefix
   */
  readablePartsOf(prefix) {
    if (this.mayRead(prefix)) return [];
    const parts = this.#read.filter((part) => part.startsWith(prefix));
    return parts.filter((part) => !parts.some((wider) => wider < part && part.startsWith(wider)));
  }
}

// Tracks who is using the console and what that identity may do.

import { apiEvents, hasToken, requestJson, setToken } from "./api.js";
import { Feed } from "./feed.js";

const WHOAMI = "/v1/access/whoami";
const CHECK_INTERVAL_MS = 10_000;

/**
 * The response of /v1/access/whoami.
 * @typedef {object} Identity
 * @property {string} identity
 * @property {string[]} roles
 * @property {boolean} admin
 * @property {"off" | "audit-only" | "enforced"} mode
 * @property {"none" | "read" | "write"} cluster
 * @property {string[]} read
 * @property {string[]} write
 * @property {string[]} [read_base64]
 * @property {string[]} [write_base64]
 */

/**
 * Whether the access rules limit this identity.
 * @param {Identity | null} identity
 */
export function isRestricted(identity) {
  return identity?.mode === "enforced" && !identity.admin;
}

/**
 * An unknown identity may try; the node decides.
 * @param {Identity | null} identity
 * @param {"read" | "write"} access
 */
export function mayAccessCluster(identity, access) {
  if (!identity || !isRestricted(identity)) return true;
  return identity.cluster === "write" || identity.cluster === access;
}

/**
 * @typedef {object} SessionState
 * @property {Identity | null} identity Null if the node could not tell, or if `locked`.
 * @property {boolean} locked The node serves nothing without a token.
 * @property {string} [rejection] Why the node refused the stored token.
 */

export class Session {
  /** @type {Feed<Identity>} */
  #whoami = new Feed(WHOAMI);
  #checking = new AbortController();
  /** @type {string | null} */
  #reported = null;
  /** @type {string | undefined} */
  #rejection;
  #onChange;

  /** @param {(state: SessionState) => void} onChange Called at first, and for each change. */
  constructor(onChange) {
    this.#onChange = onChange;
    // A 401 means either a bad token or an anonymous user without a permission; whoami tells which.
    apiEvents.addEventListener("unauthenticated", () => this.#whoami.refresh());
    this.#restart();
  }

  /**
   * Stores the token only if the node accepts it.
   * @param {string} token
   */
  async signIn(token) {
    if (!/^[!-~]+$/.test(token)) throw new Error("this is not a token; paste one word of ASCII");
    await requestJson(WHOAMI, { token });
    setToken(token);
    this.#restart();
  }

  signOut() {
    setToken(null);
    // Reloading drops all that the token was allowed to read, but unsaved edits can prevent it.
    this.#restart();
    location.reload();
  }

  #restart() {
    this.#checking.abort();
    this.#checking = new AbortController();
    this.#reported = null;
    this.#whoami.reset();
    this.#whoami.watch(CHECK_INTERVAL_MS, this.#checking.signal, () => this.#check());
  }

  #check() {
    const { data, error } = this.#whoami;
    const locked = error?.status === 401;
    if (locked && hasToken()) {
      setToken(null);
      this.#rejection = error.message;
      this.#restart();
      return;
    }
    // Each further check would be a denial in the audit log.
    if (locked) this.#checking.abort();
    const state = { identity: locked ? null : data, locked };
    if (JSON.stringify(state) === this.#reported) return;
    this.#reported = JSON.stringify(state);
    this.#onChange({ ...state, rejection: this.#rejection });
    this.#rejection = undefined;
  }
}

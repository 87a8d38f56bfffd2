// Previous and Next buttons, for rows that the page has and for listings that the node pages.

import { el } from "./dom.js";
import { Feed } from "./feed.js";

/**
 * @param {number} index From 0.
 * @param {boolean} more
 * @param {(step: number) => void} turn
 */
function pageButtons(index, more, turn) {
  if (index === 0 && !more) return null;
  /** @type {(label: string, step: number, enabled: boolean) => HTMLElement} */
  const button = (label, step, enabled) =>
    // A disabled button would lose the focus.
    el("button", { "aria-disabled": !enabled, onclick: () => enabled && turn(step) }, label);
  return el(
    "div",
    { class: "pager row", "data-key": "pager" },
    el("span", { class: "muted small" }, `Page ${index + 1}`),
    button("Previous", -1, index > 0),
    button("Next", 1, more),
  );
}

export class RowPager {
  #size;
  #render;
  #index = 0;

  /**
   * @param {number} size
   * @param {() => void} render
   */
  constructor(size, render) {
    this.#size = size;
    this.#render = render;
  }

  /**
   * @template Row
   * @param {Row[]} rows
   */
  visible(rows) {
    this.#index = Math.max(0, Math.min(this.#index, Math.ceil(rows.length / this.#size) - 1));
    return rows.slice(this.#index * this.#size, (this.#index + 1) * this.#size);
  }

  /** @param {unknown[]} rows As passed to `visible`. */
  buttons(rows) {
    return pageButtons(this.#index, (this.#index + 1) * this.#size < rows.length, (step) => {
      this.#index += step;
      this.#render();
    });
  }
}

/** @typedef {{cursors: string[]}} Position */

/**
 * Polls one page of a listing. The old page stays until the new one has arrived.
 * @template {{next?: string}} Page
 * @extends {Feed<Page & Position>}
 */
export class PagedFeed extends Feed {
  #wanted;

  /**
   * @param {(cursor: string | undefined, options: import("./api.js").RequestOptions) =>
   *   Promise<Page>} load
   */
  constructor(load) {
    /** @type {Position} Of each page from the second to the wanted one. */
    const wanted = { cursors: [] };
    super(async (options) => {
      const { cursors } = wanted;
      return { ...(await load(cursors.at(-1), options)), cursors };
    });
    this.#wanted = wanted;
  }

  /** Whether the page that it has is the whole listing. */
  get complete() {
    return this.data?.cursors.length === 0 && this.data.next === undefined;
  }

  buttons() {
    if (!this.data) return null;
    const { cursors, next } = this.data;
    return pageButtons(cursors.length, next !== undefined, (step) => {
      this.#wanted.cursors = step > 0 && next ? [...cursors, next] : cursors.slice(0, -1);
      this.refresh();
    });
  }
}

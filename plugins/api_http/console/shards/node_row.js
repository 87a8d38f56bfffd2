// One node of the shard map: its totals, and a list box with a square per replica.

import { downBadge } from "../cluster/down.js";
import { el, patch } from "../dom.js";
import { formatCount, plural } from "../format.js";
import { CONDITIONS, MEASURES } from "./model.js";

/** @typedef {import("./model.js").Cell} Cell */
/** @typedef {import("./model.js").Selection} Selection */

/**
 * @typedef {object} Appearance
 * @property {Selection} selection
 * @property {(cell: Cell) => string} classesOf
 * @property {boolean} numbered
 */

let rowCount = 0;

export class NodeRow {
  #id;
  #select;
  #idPrefix = `replica-${++rowCount}`;
  #label = el("div", { class: "node-label" });
  #list;
  /**
   * The squares are kept and changed in place, because there can be tens of thousands.
   * @type {Map<number, {element: HTMLElement, look: string}>}
   */
  #squares = new Map();
  /** @type {Cell[]} */
  #cells = [];
  #selectedIndex = -1;

  /**
   * @param {string} id
   * @param {(selection: Partial<Selection>) => void} select
   */
  constructor(id, select) {
    this.#id = id;
    this.#select = select;
    this.#list = el("div", {
      class: "replicas",
      role: "listbox",
      tabindex: 0,
      "aria-label": `Replicas on ${id}`,
      onclick: ({ target }) => target.dataset.shard && select({ shard: +target.dataset.shard }),
      onkeydown: (event) => this.#onKey(event),
    });
    this.element = el("div", { class: "node-row", "data-key": id }, this.#label, this.#list);
  }

  /**
   * @param {import("./model.js").MapNode} node
   * @param {Appearance} appearance
   */
  update(node, appearance) {
    const { selection } = appearance;
    this.#cells = node.cells;
    this.#selectedIndex = node.cells.findIndex(({ shard }) => shard.shard === selection.shard);
    this.#updateLabel(node, selection.node === this.#id);
    this.#updateSquares(appearance);
    const active = this.#selectedIndex < 0 ? "" : `${this.#idPrefix}-${selection.shard}`;
    this.#list.setAttribute("aria-activedescendant", active);
  }

  /**
   * @param {import("./model.js").MapNode} node
   * @param {boolean} selected
   */
  #updateLabel({ id, responded, cells }, selected) {
    const hosted = cells.filter((cell) => cell.replica).map((cell) => cell.shard);
    const led = hosted.filter((shard) => shard.leader === id);
    const bytes = MEASURES.size.format(total(hosted.map(MEASURES.size.ofShard)));
    const load = MEASURES.load.format(total(led.map(MEASURES.load.ofShard)));
    const onclick = () => this.#select(selected ? {} : { node: id });
    patch(
      this.#label,
      el(
        "div",
        { class: "row" },
        el("button", { class: "place", "aria-pressed": selected, onclick }, id),
        !responded && downBadge([id]),
      ),
      el(
        "span",
        { class: "counts" },
        `${plural(hosted.length, "replica")}, leads ${formatCount(led.length)}`,
      ),
      responded && el("span", {}, `${bytes} · ${load}`),
    );
  }

  /** @param {Appearance} appearance */
  #updateSquares({ selection, classesOf, numbered }) {
    const wanted = new Set(this.#cells.map(({ shard }) => shard.shard));
    for (const [shard, { element }] of this.#squares) {
      if (wanted.has(shard)) continue;
      element.remove();
      this.#squares.delete(shard);
    }
    let next = this.#list.firstChild;
    for (const cell of this.#cells) {
      const { shard } = cell.shard;
      let square = this.#squares.get(shard);
      if (square) {
        next = square.element.nextSibling;
      } else {
        const id = `${this.#idPrefix}-${shard}`;
        square = { element: el("span", { id, role: "option", "data-shard": shard }), look: "" };
        this.#squares.set(shard, square);
        this.#list.insertBefore(square.element, next);
      }
      const classes = classesOf(cell);
      const selected = shard === selection.shard;
      const role = cell.replica?.role ?? "replica";
      const look = `${classes} ${role} ${cell.condition} ${selected} ${numbered}`;
      if (look === square.look) continue;
      square.look = look;
      const title = `Shard ${shard}, ${role}: ${CONDITIONS[cell.condition].toLowerCase()}`;
      Object.assign(square.element, { className: classes, title });
      square.element.textContent = numbered ? String(shard) : "";
      square.element.setAttribute("aria-label", title);
      square.element.setAttribute("aria-selected", String(selected));
    }
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const columns = getComputedStyle(this.#list).gridTemplateColumns.split(" ").length;
    /** @type {Record<string, number | undefined>} */
    const steps = {
      ArrowLeft: -1,
      ArrowRight: 1,
      ArrowUp: -columns,
      ArrowDown: columns,
      Home: -Infinity,
      End: Infinity,
      Enter: 0,
      " ": 0,
    };
    const step = steps[event.key];
    if (step === undefined || this.#cells.length === 0) return;
    event.preventDefault();
    const index = this.#selectedIndex < 0 && step !== Infinity ? 0 : this.#selectedIndex + step;
    const { shard } = this.#cells[Math.max(0, Math.min(index, this.#cells.length - 1))].shard;
    this.#select({ shard });
    this.#squares.get(shard)?.element.scrollIntoView({ block: "nearest" });
  }
}

/**
 * Unknown if any part is.
 * @param {(number | null)[]} parts
 */
function total(parts) {
  return parts.reduce((sum, part) => (sum === null || part === null ? null : sum + part), 0);
}

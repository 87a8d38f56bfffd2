// The map of replicas: a section per zone, and a row per node.

import { downBadge } from "../cluster/down.js";
import { el, patch } from "../dom.js";
import { plural } from "../format.js";
import { NodeRow } from "./node_row.js";

/** @typedef {import("./model.js").Selection} Selection */

// Squares shrink as their number grows, so that the map stays about one screen high.
const MOST_LARGE_SQUARES = 400;
const MOST_MEDIUM_SQUARES = 1200;
const MOST_TALL_ROWS = 12;

export class ShardMap {
  element = el("div", { id: "shard-map" });

  #select;
  /** @type {Map<string, NodeRow>} */
  #rows = new Map();

  /** @param {(selection: Partial<Selection>) => void} select */
  constructor(select) {
    this.#select = select;
  }

  /**
   * @param {import("./model.js").MapZone[]} zones
   * @param {Selection} selection
   * @param {(cell: import("./model.js").Cell) => string} classesOf
   */
  update(zones, selection, classesOf) {
    const nodes = zones.flatMap((zone) => zone.nodes);
    const squares = nodes.reduce((sum, node) => sum + node.cells.length, 0);
    const numbered = squares <= MOST_LARGE_SQUARES;
    this.element.dataset.size = numbered
      ? "large"
      : squares <= MOST_MEDIUM_SQUARES
        ? "medium"
        : "small";
    this.element.classList.toggle("compact", nodes.length > MOST_TALL_ROWS);

    const previous = this.#rows;
    this.#rows = new Map();
    const children = zones.flatMap((zone) => [
      zone.zone !== null || zones.length > 1 ? this.#heading(zone, selection) : null,
      ...zone.nodes.map((node) => {
        const row = previous.get(node.id) ?? new NodeRow(node.id, this.#select);
        this.#rows.set(node.id, row);
        row.update(node, { selection, classesOf, numbered });
        const lost = selection.node === node.id || (zone.zone && selection.zone === zone.zone);
        row.element.classList.toggle("lost", Boolean(lost));
        return row.element;
      }),
    ]);
    patch(this.element, children);
  }

  /**
   * @param {import("./model.js").MapZone} zone
   * @param {Selection} selection
   */
  #heading({ zone, nodes }, selection) {
    const selected = zone === selection.zone;
    const onclick = () => this.#select(selected ? {} : { zone });
    return el(
      "div",
      { class: "zone-head row", "data-key": `zone ${zone}` },
      zone === null
        ? el("span", {}, "No zone")
        : el("button", { class: "place", "aria-pressed": selected, onclick }, `Zone ${zone}`),
      el("span", { class: "muted small" }, plural(nodes.length, "node")),
      zone !== null &&
        nodes.every((node) => !node.responded) &&
        downBadge(nodes.map(({ id }) => id)),
    );
  }
}

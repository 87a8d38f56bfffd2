// The shards page: the map, its controls and the details of the selection, which is in the URL.

import { mountClusterPage } from "../cluster/cluster_page.js";
import { statsFeed } from "../cluster/feeds.js";
import { el, patch } from "../dom.js";
import { formatCount, plural } from "../format.js";
import { emptyState } from "../widgets.js";
import { busiestCards } from "./busiest.js";
import { highlights, lossDetails, shardDetails } from "./details.js";
import { arrange, lossOf, MEASURES } from "./model.js";
import { ShardMap } from "./shard_map.js";
import { legendItems, lossView, measureView, STATUS_VIEW } from "./views.js";

/** @typedef {import("./model.js").Selection} Selection */
/** @typedef {import("./model.js").Stats} Stats */

/**
 * @param {HTMLElement} container
 * @param {import("../router.js").PageContext} context
 */
export function mount(container, context) {
  new ShardsPage(container, context);
}

class ShardsPage {
  #context;
  #render;
  /** @type {Selection} */
  #selection;
  /** @type {import("./model.js").Measure | null} */
  #measure = null;
  #map = new ShardMap((selection) => this.#select(selection));
  #toolbar = el("div", { class: "card-head" });
  #legend = el("ul", { class: "legend", "aria-label": "Legend" });
  #details = el("aside", { id: "details", class: "card", "aria-label": "Details" });
  #busiest = el("div", { id: "busiest" });
  #empty = el(
    "div",
    { class: "card" },
    emptyState("No shards yet", "The cluster has not formed. The overview says what it waits for."),
  );
  #layout = el(
    "div",
    {
      class: "shards",
      onkeydown: (event) => event.key === "Escape" && this.#select({}),
    },
    el("div", { class: "card" }, this.#toolbar, this.#legend, this.#map.element),
    this.#details,
  );

  /**
   * @param {HTMLElement} container
   * @param {import("../router.js").PageContext} context
   */
  constructor(container, context) {
    this.#context = context;
    this.#selection = parseSelection(context.params());
    this.#render = mountClusterPage(container, context, {
      title: "Shards",
      feed: statsFeed,
      content: [this.#empty, this.#layout, this.#busiest],
      render: (stats, stale) => this.#update(stats, stale),
    });
    context.onParams(() => {
      this.#selection = parseSelection(context.params());
      this.#render();
      this.#keepFocus();
    });
  }

  /** @param {Partial<Selection>} selection */
  #select(selection) {
    this.#selection = { shard: null, node: null, zone: null, ...selection };
    this.#render();
    this.#keepFocus();
    this.#context.setParams(selection);
  }

  /** A link or button in the panel disappears when it is used. */
  #keepFocus() {
    if (document.activeElement !== document.body) return;
    this.#details.querySelector("h2")?.focus({ preventScroll: true });
  }

  /**
   * @param {Stats} stats
   * @param {boolean} stale
   */
  #update(stats, stale) {
    this.#layout.hidden = stats.shards.length === 0;
    this.#empty.hidden = !this.#layout.hidden;
    patch(this.#busiest, !this.#layout.hidden && busiestCards(stats, stale));
    const zones = arrange(stats, stale);
    let view = this.#measure ? measureView(this.#measure, stats.shards) : STATUS_VIEW;
    if (this.#showsLoss()) view = lossView(stale ? undefined : lossOf(stats, this.#selection));
    this.#map.update(zones, this.#selection, view.classesOf);
    patch(this.#legend, legendItems(view));
    patch(this.#toolbar, this.#viewSwitch(), this.#finder(stats.shards.at(-1)?.shard ?? 0));

    const { title, body } = this.#describeSelection(stats, zones, stale);
    const selected = Object.values(this.#selection).some((value) => value !== null);
    patch(
      this.#details,
      el(
        "div",
        { class: "card-head" },
        el("h2", { tabindex: -1, class: "wrap", "aria-live": "polite" }, title),
        selected &&
          el("button", { class: "quiet small push", onclick: () => this.#select({}) }, "Clear"),
      ),
      body,
      !stats.load_complete &&
        !this.#showsLoss() &&
        el("p", { class: "card-body muted small" }, "Load omits the clients of some nodes."),
    );
  }

  #showsLoss() {
    return this.#selection.node !== null || this.#selection.zone !== null;
  }

  /**
   * @param {Stats} stats
   * @param {import("./model.js").MapZone[]} zones
   * @param {boolean} stale
   */
  #describeSelection(stats, zones, stale) {
    const factor = stats.replication_factor ?? 0;
    const { shard: number, node, zone } = this.#selection;
    if (this.#showsLoss()) {
      const body = lossDetails(lossOf(stats, this.#selection), stats.shards, stale);
      return { title: `If ${node ?? `zone ${zone}`} is lost`, body };
    }
    if (number === null) {
      return {
        title: plural(stats.shards.length, "shard"),
        body: highlights(stats.shards, factor, stale),
      };
    }
    const shard = stats.shards.find((each) => each.shard === number);
    const cells = zones
      .flatMap(({ nodes }) => nodes)
      .flatMap((each) => each.cells.filter((cell) => cell.shard === shard));
    const body = shard
      ? shardDetails(shard, cells, factor, stale)
      : emptyState("No such shard", describeNumbers(stats.shards));
    return { title: `Shard ${number}`, body };
  }

  #viewSwitch() {
    const buttons = [null, ...Object.values(MEASURES)].map((measure) => {
      const onclick = () => {
        this.#measure = measure;
        this.#select({ shard: this.#selection.shard });
      };
      const pressed = measure === this.#measure && !this.#showsLoss();
      return el("button", { "aria-pressed": pressed, onclick }, measure?.label ?? "Status");
    });
    return el("div", { class: "segmented", role: "group", "aria-label": "Show" }, buttons);
  }

  /** @param {number} highest The highest shard number. */
  #finder(highest) {
    /** @param {{target: HTMLInputElement}} event */
    const oninput = ({ target }) =>
      this.#select(/^\d+$/.test(target.value) ? { shard: Number(target.value) } : {});
    return el(
      "label",
      { class: "row push muted" },
      "Find shard",
      el("input", {
        id: "find-shard",
        type: "number",
        min: 0,
        max: highest,
        placeholder: `0–${highest}`,
        oninput,
      }),
    );
  }
}

/** @param {import("./model.js").Shard[]} shards */
function describeNumbers(shards) {
  return shards.at(-1)?.shard === shards.length - 1
    ? `The shards are 0 to ${formatCount(shards.length - 1)}.`
    : "A shard that is split is replaced by two shards with new numbers.";
}

/**
 * @param {URLSearchParams} params
 * @returns {Selection}
 */
function parseSelection(params) {
  const shard = params.get("shard") ?? "";
  return {
    shard: /^\d+$/.test(shard) ? Number(shard) : null,
    node: params.get("node"),
    zone: params.get("zone"),
  };
}

// A line chart of the recent past, with a legend that gives the current values as text.

import { el, patch } from "../dom.js";
import { formatAge, formatDuration, UNKNOWN } from "../format.js";

/** @typedef {{x: number, y: number | null}} Point `x` is in milliseconds relative to now. */
/** @typedef {{label: string, points: Point[], current: number | null}} Series */

/**
 * @typedef {object} Scale
 * @property {(value: number) => string} format
 * @property {number} leastMax Keeps an idle cluster's noise from filling the chart.
 * @property {boolean} [whole] There are no fractions.
 * @property {boolean} [binary] Ticks are at powers of two.
 */

// Each line has its own dash pattern as well as its own colour; overview.css repeats them.
const DASHES = [[], [6, 3], [2, 2], [], [6, 3], [2, 2]];
export const MOST_SERIES = DASHES.length;

export class TimeChart {
  #canvas;
  #note = el("span", { class: "push muted small" });
  #legend = el("ul", { class: "chart-legend" });
  #scale;
  /** @type {import("chart.js").Chart<"line", Point[]> | null} */
  #chart = null;

  /**
   * @param {string} title
   * @param {Scale} scale
   */
  constructor(title, scale) {
    this.#scale = scale;
    this.#canvas = el("canvas", { role: "img", "aria-label": `Chart: ${title}` });
    this.element = el(
      "section",
      { class: "card chart", "aria-label": title },
      el("div", { class: "row" }, el("h2", {}, title), this.#note),
      el("div", { class: "plot" }, this.#canvas),
      this.#legend,
    );
  }

  /**
   * @param {Series[]} series
   * @param {number} spanMs
   * @param {string} note
   */
  update(series, spanMs, note) {
    patch(this.#note, note);
    patch(
      this.#legend,
      series.map(({ label, current }, index) =>
        el(
          "li",
          { class: `series-${index}` },
          label,
          " ",
          el("strong", {}, current === null ? UNKNOWN : this.#scale.format(current)),
        ),
      ),
    );

    const style = getComputedStyle(this.#canvas);
    const color = (/** @type {string} */ name) => style.getPropertyValue(`--${name}`);
    this.#chart ??= new Chart(this.#canvas, { type: "line", data: { datasets: [] } });
    this.#chart.data.datasets = series.map(({ label, points }, index) => ({
      label,
      data: points,
      // Later lines are dashed and on top, so that equal values, as with 100% errors, show both.
      order: -index,
      borderColor: color(`series-${index}`),
      backgroundColor: color(`series-${index}`),
      borderDash: DASHES[index],
      borderWidth: 1.75,
      clip: { left: 0, right: 3, top: 3, bottom: 3 },
      // A value between two gaps has no line.
      pointRadius: points.map((_, at) => (isIsolated(points, at) ? 1.5 : 0)),
    }));
    const highest = Math.max(0, ...series.flatMap(({ points }) => points.map(({ y }) => y ?? 0)));
    this.#chart.options = this.#options(spanMs, highest, color, style.fontFamily);
    this.#chart.update();
  }

  destroy() {
    this.#chart?.destroy();
  }

  /**
   * @param {number} spanMs
   * @param {number} highest
   * @param {(name: string) => string} color
   * @param {string} family
   * @returns {import("chart.js").ChartOptions<"line">}
   */
  #options(spanMs, highest, color, family) {
    const { format, leastMax, whole, binary } = this.#scale;
    const ticks = { color: color("muted"), font: { family, size: 11 } };
    const top = Math.max(highest, leastMax);
    return {
      animation: false,
      maintainAspectRatio: false,
      interaction: { mode: "index", intersect: false },
      scales: {
        x: {
          type: "linear",
          min: -spanMs,
          max: 0,
          grid: { display: false, borderColor: color("border") },
          ticks: {
            ...ticks,
            stepSize: spanMs / (spanMs % 300_000 === 0 ? 5 : 4),
            maxRotation: 0,
            callback: (ms) => (Number(ms) === 0 ? "now" : `−${formatDuration(-ms)}`),
          },
        },
        y: {
          min: 0,
          suggestedMax: top,
          grid: { color: color("border"), drawBorder: false, tickLength: 0 },
          // A fixed width keeps the plots aligned, and still when the labels change.
          afterFit: (axis) => (axis.width = 64),
          ticks: {
            ...ticks,
            padding: 6,
            maxTicksLimit: 6,
            precision: whole ? 0 : undefined,
            stepSize: binary ? 2 ** Math.ceil(Math.log2(top / 4)) : undefined,
            callback: (value) => format(Number(value)),
          },
        },
      },
      plugins: {
        legend: { display: false },
        tooltip: {
          filter: ({ parsed }) => parsed.y !== null,
          itemSort: (a, b) => a.datasetIndex - b.datasetIndex,
          callbacks: {
            title: ([item]) => (item ? formatAge(-item.parsed.x) : ""),
            label: ({ dataset, parsed }) => ` ${dataset.label}: ${format(parsed.y)}`,
          },
        },
      },
    };
  }
}

/**
 * @param {Point[]} points
 * @param {number} index
 */
function isIsolated(points, index) {
  return (points[index - 1]?.y ?? null) === null && (points[index + 1]?.y ?? null) === null;
}

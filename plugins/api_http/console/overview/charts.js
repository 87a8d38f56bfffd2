// The overview's four charts.

import { HISTORY_MS } from "../cluster/metric_history.js";
import { el } from "../dom.js";
import { formatBytes, formatCompact, formatDuration } from "../format.js";
import { MOST_SERIES, TimeChart } from "./time_chart.js";

/** @typedef {import("../cluster/metric_history.js").Sample} Sample */
/** @typedef {import("../cluster/documents.js").NodeStats} NodeStats */
/** @typedef {[label: string, value: (sample: Sample) => number | null]} Line */

// The time axis grows with the history, so that a new tab does not show four empty charts.
const SPANS_MS = [60_000, 120_000, 300_000, 600_000];

export class Charts {
  #requests = new TimeChart("Requests per second", { format: formatCompact, leastMax: 4 });
  #latency = new TimeChart("Latency", { format: formatDuration, leastMax: 1 });
  #lag = new TimeChart("Replication lag", { format: formatCompact, leastMax: 10, whole: true });
  #disk = new TimeChart("Disk use by the storage engine", {
    format: formatBytes,
    leastMax: 2 ** 20,
    binary: true,
  });
  #all = [this.#requests, this.#latency, this.#lag, this.#disk];

  element = el(
    "div",
    { class: "charts" },
    this.#all.map((chart) => chart.element),
  );

  /**
   * @param {Sample[]} samples
   * @param {NodeStats[]} nodes
   * @param {boolean} stale
   */
  update(samples, nodes, stale) {
    const now = performance.now();
    const spanMs = SPANS_MS.find((span) => now - (samples[0]?.at ?? now) <= span) ?? HISTORY_MS;
    const latest = stale ? undefined : samples.at(-1);
    /**
     * @param {TimeChart} chart
     * @param {string} note
     * @param {Line[]} lines
     */
    const draw = (chart, note, lines) => {
      const series = lines.map(([label, value]) => ({
        label,
        points: samples.map((sample) => ({ x: sample.at - now, y: value(sample) })),
        current: latest ? value(latest) : null,
      }));
      chart.update(series, spanMs, note);
    };

    const counted = nodes.filter((node) => typeof node.requests_total === "number").length;
    const scope = counted < nodes.length ? `only ${counted} of ${nodes.length} nodes` : "all nodes";
    draw(this.#requests, `All client APIs, ${scope}`, [
      ["Requests", (sample) => sample.requests],
      ["Errors", (sample) => sample.errors],
    ]);
    draw(this.#latency, latest?.requests === 0 ? "No requests" : `Inside the node, ${scope}`, [
      ["p50", (sample) => sample.p50],
      ["p99", (sample) => sample.p99],
    ]);
    draw(this.#lag, "Log entries behind the leader", linesByNode(nodes, "lag"));
    draw(this.#disk, leastFree(nodes), linesByNode(nodes, "disk"));
  }

  destroy() {
    this.#all.forEach((chart) => chart.destroy());
  }
}

/**
 * One line per node, or a summary if that would be too many to tell apart.
 * @param {NodeStats[]} nodes
 * @param {"lag" | "disk"} gauge
 * @returns {Line[]}
 */
function linesByNode(nodes, gauge) {
  if (nodes.length <= MOST_SERIES) {
    return nodes.map(({ id }) => [id, (sample) => sample[gauge].get(id) ?? null]);
  }
  const sorted = (/** @type {Sample} */ sample) =>
    [...sample[gauge].values()].sort((a, b) => a - b);
  return [
    ["Highest node", (sample) => sorted(sample).at(-1) ?? null],
    ["Median node", (sample) => sorted(sample)[Math.floor(sample[gauge].size / 2)] ?? null],
  ];
}

/** @param {NodeStats[]} nodes */
function leastFree(nodes) {
  const free = nodes.flatMap((node) => node.disk_free_bytes ?? []);
  return free.length > 0 ? `${formatBytes(Math.min(...free))} free on the fullest disk` : "";
}

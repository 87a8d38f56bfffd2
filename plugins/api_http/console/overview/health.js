// The cluster's state, key figures, problems and notices.

import { describeState } from "../cluster/states.js";
import { el } from "../dom.js";
import { formatBytes, formatCompact, formatCount, plural, sentence, UNKNOWN } from "../format.js";
import { card } from "../widgets.js";
import { command, withEndpoint } from "./command.js";

/** @typedef {import("../cluster/documents.js").Status} Status */

/**
 * @param {Status} status
 * @param {import("../cluster/documents.js").Stats | null} stats
 * @param {boolean} stale
 */
export function summary(status, stats, stale) {
  const { tone, label, meaning } = describeState(status, stale);
  const { total, with_leader: led, under_replicated: short } = status.shards;
  const responding = stats?.nodes.filter((node) => node.responded).length;
  const tolerance = status.fault_tolerance;
  return el(
    "section",
    { class: "card summary", "aria-label": "Summary" },
    el(
      "div",
      { id: "health", class: `health ${tone}` },
      el("strong", {}, label),
      el("span", { class: "small" }, meaning),
    ),
    figure(
      "Nodes up",
      status.members === null
        ? UNKNOWN
        : `${formatCount(stale ? null : responding)} / ${formatCount(status.members)}`,
      status.leader ? `${status.leader} leads` : "no control leader",
    ),
    figure(
      "Shards with quorum",
      `${formatCount(stale ? null : led)} / ${formatCount(total)}`,
      `${formatCount(stale ? null : short)} under-replicated`,
    ),
    figure(
      "Fault tolerance",
      tolerance === null || stale ? UNKNOWN : plural(tolerance, "node"),
      "before writes stop",
    ),
    figure("Keys", formatCompact(status.estimated_keys), "estimated"),
    figure("Data", formatBytes(status.estimated_bytes), "one copy, estimated"),
  );
}

/**
 * @param {string} label
 * @param {string} value
 * @param {string} note
 */
function figure(label, value, note) {
  return el(
    "div",
    { class: "figure" },
    el("span", { class: "muted small" }, label),
    el("strong", {}, value),
    el("span", { class: "muted small" }, note),
  );
}

/**
 * Behind a load balancer, the status can come from an older release, which sends only messages.
 * @param {string} cause
 * @returns {import("../cluster/documents.js").Finding}
 */
function unclassified(cause) {
  const remedy = "Run greyctl doctor, which names causes and the next command.";
  return { id: "", cause, remedy, command: "greyctl doctor", run_on: null };
}

/**
 * @param {Status} status
 * @param {boolean} stale
 */
export function problemList(status, stale) {
  const findings = status.findings ?? status.problems.map(unclassified);
  if (findings.length === 0) return null;
  const items = findings.map(({ id, cause, remedy, command: next, run_on: node }) =>
    el(
      "li",
      { class: "problem", "data-key": id },
      el(
        "div",
        {},
        el("strong", {}, sentence(cause)),
        el("p", { class: "muted" }, node ? `${remedy} Run the command on ${node}.` : remedy),
      ),
      command(node ? next : withEndpoint(next)),
    ),
  );
  const count = plural(findings.length, "problem");
  return card(
    "Problems",
    stale ? `${count} at the last update` : count,
    el("ul", { class: "findings" }, items),
  );
}

/** @param {string[]} notices */
export function noticeList(notices) {
  if (notices.length === 0) return null;
  return card(
    "Notices",
    "These do not affect the cluster's state",
    el(
      "ul",
      { class: "findings" },
      notices.map((notice) => el("li", { class: "notice" }, sentence(notice))),
    ),
  );
}

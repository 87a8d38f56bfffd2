// The list of jobs, with their progress and blockers.

import { el } from "../dom.js";
import { formatAge, formatDuration, formatTime, plural, sentence } from "../format.js";
import { href } from "../router.js";
import { badge, banner, card, emptyState } from "../widgets.js";

/** @typedef {import("../cluster/documents.js").Job} Job */

const MOST_ENDED_JOBS = 10;

/** @type {Record<string, (job: Job) => string>} */
const TITLES = {
  add: ({ member, subject }) => `Add ${member ?? subject}`,
  remove: ({ subject }) => `Remove ${subject}`,
  give_up: ({ subject }) => `Force-remove ${subject}`,
  replace: ({ member, subject }) => `Replace a member with ${member ?? subject}`,
  rebuild: ({ subject }) => `Rebuild the replicas of ${subject}`,
  finalize: ({ subject }) => `Finalize the upgrade to ${subject}`,
  rotate_gossip_key: () => "Rotate the gossip key",
};

/** @type {Record<string, import("../widgets.js").Tone>} */
const FINAL_TONES = { done: "ok", cancelled: "neutral", failed: "bad" };

/** @param {Job} job */
export function jobTitle(job) {
  return TITLES[job.kind]?.(job) ?? `${job.kind} ${job.subject}`;
}

/**
 * @param {typeof import("../cluster/feeds.js").jobsFeed} feed
 * @param {((job: Job) => void) | null} cancel Null without the permission.
 */
export function jobsCard({ data, error, ageMs, stale }, cancel) {
  const running = data?.jobs.filter((job) => !job.done) ?? [];
  const ended = data?.jobs.filter((job) => job.done).slice(0, MOST_ENDED_JOBS) ?? [];
  const jobs = [...running, ...ended];
  const moving =
    data?.moving && !stale
      ? el("a", { href: href("/shards") }, `${plural(data.moving, "shard")} moving`)
      : null;
  const problem =
    stale &&
    (data || error) &&
    el(
      "div",
      { class: "card-body", id: "jobs-age" },
      banner(
        "warn",
        el(
          "strong",
          {},
          data ? `This list was updated ${formatAge(ageMs)}. ` : "Cannot list jobs. ",
        ),
        error && sentence(error.message),
      ),
    );
  const placeholder = data
    ? emptyState("No jobs", "Adding or removing a member starts a job.")
    : emptyState("Loading…");
  return card(
    "Jobs",
    moving,
    problem,
    jobs.length > 0
      ? el(
          "ul",
          { class: "jobs" },
          jobs.map((job) => jobItem(job, cancel)),
        )
      : !problem && placeholder,
  );
}

/**
 * @param {Job} job
 * @param {((job: Job) => void) | null} cancel
 */
function jobItem(job, cancel) {
  const took = job.ended_ms === null ? null : Math.max(0, job.ended_ms - job.begun_ms);
  return el(
    "li",
    { class: "job", "data-key": job.job },
    el(
      "div",
      { class: "row" },
      el("span", { class: "muted" }, `Job ${job.job}`),
      el("strong", {}, jobTitle(job)),
      badge(FINAL_TONES[job.phase] ?? "info", job.phase),
      el(
        "span",
        { class: "push muted small" },
        `Started ${formatTime(job.begun_ms)}`,
        took !== null && `, took ${formatDuration(took)}`,
      ),
      !job.done &&
        cancel &&
        el(
          "button",
          {
            class: "small",
            "aria-label": `Cancel job ${job.job}`,
            onclick: () => cancel(job),
          },
          "Cancel",
        ),
    ),
    !job.done &&
      el(
        "div",
        { class: "job-progress muted small" },
        el("progress", {
          value: job.percent,
          max: 100,
          "aria-label": `Progress of job ${job.job}`,
        }),
        `${job.percent}%`,
        job.eta_s ? `, about ${formatDuration(job.eta_s * 1000)} left` : null,
      ),
    job.blockers.map((text) => remark("Blocker", text)),
    job.warnings.map((text) => remark("Warning", text)),
    job.note && remark("Note", job.note),
  );
}

/**
 * @param {string} label
 * @param {string} text
 */
function remark(label, text) {
  return el("p", { class: "remark" }, el("span", { class: "muted" }, `${label}: `), text);
}

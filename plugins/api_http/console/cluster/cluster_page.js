// What all polled pages share: the heading, the age of the data, and the states in which there
// is nothing to show.

import { el, fill, patch } from "../dom.js";
import { formatAge, sentence } from "../format.js";
import { href } from "../router.js";
import { mayAccessCluster } from "../session.js";
import { badge, banner, emptyState } from "../widgets.js";
import { LIVE_INTERVAL_MS, statsFeed, statusFeed } from "./feeds.js";
import { everySecond } from "./ticker.js";

/** @typedef {import("../feed.js").Feed<unknown>} AnyFeed */

/**
 * @typedef {object} Permission
 * @property {string | null} lacks What the identity is known to lack, if anything.
 * @property {string} title Of the denial.
 * @property {import("../dom.js").Child} advice
 */

/**
 * @template Data
 * @typedef {object} ClusterPage
 * @property {string} title
 * @property {Permission} [permission] By default, cluster read.
 * @property {import("../feed.js").Feed<Data>} feed The page appears once this has data.
 * @property {number} [intervalMs]
 * @property {AnyFeed[]} [otherFeeds] Also polled and rendered.
 * @property {HTMLElement[]} content
 * @property {(data: Data, stale: boolean) => void} render Updates `content`.
 */

/**
 * @template Data
 * @param {HTMLElement} container
 * @param {import("../router.js").PageContext} context
 * @param {ClusterPage<Data>} page
 * @returns {() => void} Renders the page again, for a change that does not come from a feed.
 */
export function mountClusterPage(container, { identity, signal }, page) {
  const { feed, otherFeeds = [], intervalMs = LIVE_INTERVAL_MS } = page;
  const age = el("span", { id: "age", class: "age push muted small" });
  const head = el("div", { class: "page-head" }, el("h1", {}, page.title), age);
  const permission = page.permission ?? clusterRead(identity);
  if (permission.lacks) {
    fill(container, head, denial(permission, `${identity?.identity} lacks ${permission.lacks}`));
    return () => {};
  }
  const notice = el("div");
  const body = el("div", { class: "stack", hidden: true }, page.content);
  fill(container, head, notice, body);

  const feeds = [feed, ...otherFeeds];
  // A slowly polled document is outdated as soon as any request finds the node gone.
  const isStale = () => feed.stale || Boolean(statusFeed.error?.disconnected);
  const staleness = () => [isStale(), ...otherFeeds.map((each) => each.stale)].join();
  let renderedStaleness = "";

  function render() {
    renderedStaleness = staleness();
    const denied = feed.error?.status === 401 || feed.error?.status === 403;
    const message = denied ? denial(permission, feed.error?.message ?? "") : feedNotice(feed);
    patch(notice, message);
    notice.hidden = !message;
    body.hidden = denied || !feed.data;
    body.classList.toggle("stale", isStale());
    showAge();
    if (feed.data && !denied) page.render(feed.data, isStale());
  }

  function showAge() {
    if (!feed.data) return;
    const source = statsFeed.data ? ` from ${statsFeed.data.node}` : "";
    const text = `${formatAge(feed.ageMs)}${source}`;
    patch(age, isStale() ? badge("warn", `Outdated: updated ${text}`) : `Updated ${text}`);
  }

  for (const each of feeds) each.watch(intervalMs, signal, render);
  everySecond(signal, () => (staleness() === renderedStaleness ? showAge() : render()));
  render();
  return render;
}

/**
 * @param {import("../session.js").Identity | null} identity
 * @returns {Permission}
 */
function clusterRead(identity) {
  return {
    lacks: mayAccessCluster(identity, "read") ? null : "cluster read permission",
    title: "You may not view the cluster",
    advice: [
      "Sign in with a token with cluster read permission, or use the ",
      el("a", { href: href("/keys") }, "key browser"),
      ".",
    ],
  };
}

/**
 * @param {Permission} permission
 * @param {string} reason
 */
function denial({ title, advice }, reason) {
  return el(
    "div",
    { id: "denied", class: "card" },
    emptyState(title, el("p", {}, sentence(reason)), el("p", {}, advice)),
  );
}

/** @param {AnyFeed} feed */
function feedNotice({ data, error }) {
  if (!data) {
    return el(
      "div",
      { class: "card" },
      error
        ? emptyState("Cannot load this page", `${sentence(error.message)} Retrying.`)
        : emptyState("Loading…"),
    );
  }
  // The frame reports a node that is gone.
  if (!error || error.disconnected) return null;
  return banner("warn", `Cannot update this page. ${sentence(error.message)} Retrying.`);
}

// Shows the cluster's state on every page, and other members to try when this node is gone.

import { el, patch } from "../dom.js";
import { formatAge } from "../format.js";
import { badge, banner } from "../widgets.js";
import { LIVE_INTERVAL_MS, membersFeed, SLOW_INTERVAL_MS, statsFeed, statusFeed } from "./feeds.js";
import { describeState } from "./states.js";
import { everySecond } from "./ticker.js";

const MOST_LINKS = 6;

/**
 * @param {HTMLElement} stateSlot
 * @param {HTMLElement} bannerSlot
 * @param {AbortSignal} signal
 */
export function showConnection(stateSlot, bannerSlot, signal) {
  function render() {
    const state = statusFeed.data && describeState(statusFeed.data, statusFeed.stale);
    patch(stateSlot, state && badge(state.tone, state.label));
    patch(bannerSlot, statusFeed.error?.disconnected && unreachableBanner());
  }
  statusFeed.watch(LIVE_INTERVAL_MS, signal, render);
  // The addresses must be known before they are needed.
  membersFeed.watch(SLOW_INTERVAL_MS, signal, render);
  everySecond(signal, render);
  signal.addEventListener("abort", () => [stateSlot, bannerSlot].forEach((slot) => patch(slot)));
}

function unreachableBanner() {
  const own = statsFeed.data?.node;
  const links = (membersFeed.data?.members ?? [])
    .filter((member) => member.id !== own)
    .sort((a, b) => Number(a.health !== "alive") - Number(b.health !== "alive"))
    .flatMap((member) => consoleLink(member) ?? [])
    .slice(0, MOST_LINKS);
  return banner(
    "bad",
    el("strong", { role: "alert" }, `${own ?? location.host} is unreachable. `),
    el(
      "span",
      { class: "age" },
      statusFeed.data ? `Last response ${formatAge(statusFeed.ageMs)}; retrying. ` : "Retrying. ",
    ),
    links.length > 0 && "Open the console on:",
    links,
  );
}

/** @param {import("./documents.js").Member} member */
function consoleLink({ id, api_addr: address }) {
  if (!/^([\w.-]+|\[[\da-f:.]+\]):\d+$/i.test(address)) return null;
  // Only the page is carried over: its parameters can name keys.
  const page = location.hash.split("?")[0];
  return el("a", { href: `${location.protocol}//${address}/ui${page}`, "data-key": id }, id);
}

// The locks page: each lock or election with its holder, fencing token and waiters.

import { mountClusterPage } from "../cluster/cluster_page.js";
import { LISTING_INTERVAL_MS } from "../cluster/feeds.js";
import { el, patch } from "../dom.js";
import { formatCount, plural, UNKNOWN } from "../format.js";
import { Rights } from "../keys/rights.js";
import { keyLink, visibleKey } from "../keys/visible.js";
import { leaseLink } from "../leases/page.js";
import { PagedFeed } from "../paging.js";
import { badge, card, emptyState, table } from "../widgets.js";
import { readablePrefixes, readLocks } from "./queues.js";

/** @typedef {import("./queues.js").Lock} Lock */
/** @typedef {import("./queues.js").Ticket} Ticket */

const SHOWN_VALUE_BYTES = 120;
const SHOWN_WAITERS = 20;

/** @param {Ticket} ticket */
function contender({ key, value }) {
  return keyLink(key, value ? visibleKey(value, SHOWN_VALUE_BYTES) : "(no value)");
}

/** @param {Lock} lock */
function waiters({ queue, partial }) {
  const count = queue.length - 1;
  if (partial) return `at least ${formatCount(count)}`;
  if (count === 0) return el("span", { class: "muted" }, "none");
  return el(
    "details",
    {},
    el("summary", { class: "nowrap" }, plural(count, "waiter")),
    el(
      "ul",
      { class: "plain-list" },
      queue.slice(1, 1 + SHOWN_WAITERS).map((ticket) => el("li", {}, contender(ticket))),
      count > SHOWN_WAITERS && el("li", {}, `and ${formatCount(count - SHOWN_WAITERS)} more`),
    ),
  );
}

/** @param {Lock[]} locks */
function lockTable(locks) {
  return table(locks, (lock) => lock.name, [
    { title: "Name", cell: ({ name }) => visibleKey(name) },
    {
      title: "Holder",
      cell: ({ queue, partial }) =>
        partial ? badge("warn", "too many keys to tell") : contender(queue[0]),
    },
    {
      title: "Fencing token",
      number: true,
      cell: ({ queue, partial }) => (partial ? UNKNOWN : String(queue[0].revision)),
    },
    {
      title: "Lease",
      cell: ({ queue, partial }) => (!partial && leaseLink(queue[0].lease)) || UNKNOWN,
    },
    { title: "Waiters, next first", cell: waiters },
  ]);
}

/**
 * @param {HTMLElement} container
 * @param {import("../router.js").PageContext} context
 */
export function mount(container, context) {
  const rights = new Rights(context.identity);
  const prefixes = readablePrefixes(rights);
  const feed = new PagedFeed((start, options) => readLocks(prefixes, start, options));
  const content = el("div", { class: "listing" });
  const empty = () =>
    feed.complete
      ? emptyState(
          "No lock is held",
          "Locks appear here while ",
          el("code", {}, "greyctl lock"),
          ", ",
          el("code", {}, "greyctl elect"),
          " or a client library holds them.",
        )
      : emptyState("No locks on this page");
  mountClusterPage(container, context, {
    title: "Locks",
    permission: {
      lacks: prefixes.length > 0 ? null : "read permission for any lock",
      title: "You may not view locks",
      advice: "Sign in with a token that may read the prefix lock/.",
    },
    feed,
    intervalMs: LISTING_INTERVAL_MS,
    content: [content],
    render({ locks }) {
      patch(
        content,
        card(
          "Locks and elections",
          rights.mayRead("lock/{")
            ? "The holder of an election is its leader"
            : "Only those that you may read",
          locks.length > 0 ? lockTable(locks) : empty(),
          feed.buttons(),
        ),
      );
    },
  });
}

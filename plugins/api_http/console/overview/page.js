// The overview page: health, problems with their remedies, live charts and recent events.

import { mountClusterPage } from "../cluster/cluster_page.js";
import { backupsFeed, eventsFeed, metricHistory, statsFeed, statusFeed } from "../cluster/feeds.js";
import { el, patch } from "../dom.js";
import { sentence } from "../format.js";
import { RowPager } from "../paging.js";
import { themeEvents } from "../theme.js";
import { banner } from "../widgets.js";
import { backupList } from "./backups.js";
import { Charts } from "./charts.js";
import { eventList } from "./events.js";
import { noticeList, problemList, summary } from "./health.js";

const EVENTS_PER_PAGE = 10;

/**
 * @param {HTMLElement} container
 * @param {import("../router.js").PageContext} context
 */
export function mount(container, context) {
  const above = el("div", { class: "stack" });
  const below = el("div", { class: "stack listing" });
  const charts = new Charts();
  const eventRows = new RowPager(EVENTS_PER_PAGE, () => render());
  const render = mountClusterPage(container, context, {
    title: "Overview",
    feed: statusFeed,
    otherFeeds: [statsFeed, eventsFeed, backupsFeed],
    content: [above, charts.element, below],
    render(status, stale) {
      const { error } = statsFeed;
      patch(
        above,
        summary(status, statsFeed.stale ? null : statsFeed.data, stale),
        problemList(status, stale),
        error && !stale && banner("warn", `Cannot update the charts. ${sentence(error.message)}`),
      );
      charts.update(metricHistory.samples, statsFeed.data?.nodes ?? [], statsFeed.stale);
      patch(
        below,
        noticeList(status.notices),
        backupList(backupsFeed),
        eventList(eventsFeed, eventRows),
        el(
          "p",
          { class: "muted small" },
          `Grey ${status.version}`,
          status.cluster_id && ` · cluster ${status.cluster_id}`,
        ),
      );
    },
  });
  themeEvents.addEventListener("change", render, { signal: context.signal });
  context.signal.addEventListener("abort", () => charts.destroy());
}

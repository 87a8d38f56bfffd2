// The quotas page: each storage quota with its usage.

import { mountClusterPage } from "../cluster/cluster_page.js";
import { el, patch } from "../dom.js";
import { formatBytes } from "../format.js";
import { visibleKey } from "../keys/visible.js";
import { card, emptyState, table } from "../widgets.js";
import { prefixOf, quotaBadge, quotasFeed, usageBar } from "./usage.js";

/** @typedef {import("./usage.js").Quota} Quota */

/**
 * @param {Quota[]} quotas
 * @param {boolean} stale
 */
function quotaTable(quotas, stale) {
  /** @param {Quota} quota */
  const name = (quota) =>
    prefixOf(quota) === ""
      ? el("span", { class: "muted" }, "All keys")
      : visibleKey(prefixOf(quota));
  return table(quotas, prefixOf, [
    { title: "Prefix", cell: name },
    { title: "State", cell: (quota) => quotaBadge(quota, stale) },
    { title: "Used", number: true, cell: (quota) => formatBytes(quota.used_bytes) },
    { title: "Limit", cell: usageBar },
  ]);
}

/**
 * @param {HTMLElement} container
 * @param {import("../router.js").PageContext} context
 */
export function mount(container, context) {
  const content = el("div", { class: "listing" });
  const empty = () =>
    emptyState("No quotas", "Set one with ", el("code", {}, "greyctl quota set"), ".");
  mountClusterPage(container, context, {
    title: "Quotas",
    feed: quotasFeed(),
    content: [content],
    render({ quotas }, stale) {
      patch(
        content,
        card(
          "Storage quotas",
          "At the limit, writes that add data are refused",
          quotas.length > 0 ? quotaTable(quotas, stale) : empty(),
        ),
      );
    },
  });
}

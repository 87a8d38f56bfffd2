// The newest restore point of each backup repository.

import { formatAge, formatMoment } from "../format.js";
import { fromText } from "../keys/bytes.js";
import { visibleKey } from "../keys/visible.js";
import { badge, card, table } from "../widgets.js";

/** @typedef {import("../cluster/documents.js").Backup} Backup */

/** @param {Backup} backup */
function restorePoint({ newest_ms: newest, age_ms: age }) {
  return age === null ? "none" : `${formatMoment(newest)} (${formatAge(age)})`;
}

/** @param {Backup} backup */
function condition({ overdue, error, continuous }) {
  if (overdue) return badge("bad", "overdue");
  return error ? badge("warn", "error") : badge("neutral", continuous ? "continuous" : "full only");
}

/**
 * Null unless a backup agent has reported to the cluster.
 * @param {import("../feed.js").Feed<{backups: Backup[]}>} feed
 */
export function backupList({ data, stale }) {
  if (!data?.backups.length) return null;
  return card(
    "Backups",
    stale && "Outdated",
    table(data.backups, (backup) => backup.name, [
      { title: "Repository", cell: ({ repository }) => visibleKey(fromText(repository)) },
      { title: "Newest restore point", cell: restorePoint },
      { title: "State", cell: condition },
    ]),
  );
}

#include <boost/json.hpp>

#include "backup/repository_flags.h"
#include "backup/restore_points.h"
#include "backup/wording.h"
#include "encoding.h"
#include "repository/in_order.h"
#include "repository/utc_time.h"
#include "snapshot_view.h"
#include "table.h"
#include "verbs/verbs.h"

namespace greyctl::backups {
namespace {

struct ListedBackup {
  Full full;
  PointRange range;
  std::optional<Manifest> manifest;
  std::string chain_end;
  std::string problem;
};

ListedBackup describe_backup(const Repository& repository, const Full& full,
                             const PointRange& range) {
  ListedBackup row{full, range, std::nullopt, "", ""};
  if (range.lost_last) row.problem = "an increment is missing";
  if (range.cut_off != 0) {
    row.problem = "an increment is missing, so " + counted(range.cut_off, "later point") +
                  " cannot be restored";
  }
  try {
    row.manifest = repository.manifest(object_name(full));
    if (range.end) {
      const ChainRecord note{full.cluster, full.anchor->chain, *range.end};
      row.chain_end = escape_for_display(repository.get(object_name(note)));
    }
  } catch (const CorruptObject& corrupt) {
    row.problem = corrupt.what();
  }
  return row;
}

boost::json::object backup_json(const ListedBackup& row) {
  const auto or_null = [](const std::string& text) {
    return text.empty() ? boost::json::value() : boost::json::value(text);
  };
  boost::json::object item{{"cluster_id", cluster_text(row.full.cluster)},
                           {"kind", kind_text(row.full)},
                           {"taken_at_ms", row.full.stamp.time_ms},
                           {"until_ms", row.range.until_ms},
                           {"points", row.range.points},
                           {"keys", nullptr},
                           {"bytes", nullptr},
                           {"chain_ended", or_null(row.chain_end)},
                           {"problem", or_null(row.problem)}};
  item["manual"] = nullptr;
  if (row.full.origin() != Origin::unknown) item["manual"] = row.full.origin() == Origin::manual;
  if (row.manifest) {
    item["keys"] = row.manifest->keys;
    item["bytes"] = row.manifest->bytes;
  }
  return item;
}

void print_backup_table(Context& context, const std::vector<ListedBackup>& rows) {
  Table table({"TAKEN", "KIND", "KEYS", "SIZE", "POINTS", "UNTIL", "NOTE"});
  for (const ListedBackup& row : rows) {
    std::string note = row.full.origin() == Origin::manual ? "manual" : "";
    if (!row.chain_end.empty()) note = "chain ended: " + row.chain_end;
    table.add_row({utc_text(row.full.stamp.time_ms), kind_text(row.full),
                   row.manifest ? std::to_string(row.manifest->keys) : "",
                   row.manifest ? size_text(row.manifest->bytes) : "",
                   std::to_string(row.range.points),
                   row.full.anchor ? utc_text(row.range.until_ms) : "",
                   row.problem.empty() ? note : row.problem});
  }
  context.out() << "Cluster " << cluster_text(rows.front().full.cluster) << '\n';
  table.print(context.out(), context.colour());
}

int backup_list(Context& context) {
  const Repository repository = open_repository(context, "from", Repository::IfAbsent::read);
  std::vector<History> histories = selected_histories(context, repository);
  boost::json::array items;
  for (History& history : histories) {
    list_all_chains(repository.store(), history);
    const std::vector<PointRange> ranges = point_ranges(history);
    std::vector<ListedBackup> rows;
    load_in_order(
        ranges.size(), kSmallRequests,
        [&](size_t i) { return describe_backup(repository, history.fulls[i], ranges[i]); },
        [&](size_t, ListedBackup row) { rows.push_back(std::move(row)); });
    for (const auto& [chain, records] : history.chains) {
      if (history.has_base(chain)) continue;
      context.err() << "greyctl: warning: " << no_base_text(records.front(), records.back())
                    << '\n';
    }
    history.chains.clear();
    if (context.json()) {
      for (const ListedBackup& row : rows) items.push_back(backup_json(row));
      continue;
    }
    if (&history != &histories.front()) context.out() << '\n';
    print_backup_table(context, rows);
  }
  if (context.json()) {
    const boost::json::object document{
        {"id", repository.id()}, {"encrypted", repository.is_encrypted()}, {"backups", items}};
    context.out() << boost::json::serialize(document) << '\n';
  } else if (histories.empty()) {
    context.out() << "No backups\n";
  }
  return kDone;
}

}  // namespace
}  // namespace greyctl::backups

namespace greyctl {

Command backup_list_command() {
  return {.words = {"backup", "list"},
          .arguments = "",
          .summary = "List the backups and restore points in a repository",
          .details =
              "Each row is a full backup. For a continuous one, POINTS counts the restore points\n"
              "from TAKEN to UNTIL. It needs no cluster.",
          .flags = backups::reader_flags(),
          .examples = {{"greyctl backup list --from s3://backups/grey", "list all backups"}},
          .run = backups::backup_list};
}

}  // namespace greyctl

#include <algorithm>
#include <boost/json.hpp>

#include "busiest_view.h"
#include "context.h"
#include "doctor/documents.h"
#include "duration.h"
#include "encoding.h"
#include "failure.h"
#include "json_view.h"
#include "table.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

constexpr uint64_t kTopDefaultRows = 10;
constexpr uint64_t kTopMaxRows = 20;  // The API lists no more.

std::chrono::milliseconds top_interval(const Context& context) {
  const std::string text = context.flag("interval").value_or("2s");
  const auto interval = parse_duration(text);
  if (!interval || interval->count() < 100) {
    throw Failure(kUsage, "--interval must be a duration of at least 100ms, like 5s, not '" +
                              escape_for_display(text) + "'");
  }
  return *interval;
}

boost::json::array busiest_entries(boost::json::array entries, size_t limit) {
  std::stable_sort(entries.begin(), entries.end(), [](const auto& one, const auto& other) {
    return total_rate(one) > total_rate(other);
  });
  entries.resize(std::min(entries.size(), limit));
  return entries;
}

boost::json::value top_report(const boost::json::value& stats, size_t limit) {
  boost::json::array shards;
  for (const boost::json::value& shard : array_field(stats, "shards")) {
    if (total_rate(shard) == 0) continue;
    boost::json::object entry;
    for (const char* name : {"shard", "leader", "reads_per_s", "writes_per_s"}) {
      entry[name] = doctor::value_at(shard, name);
    }
    shards.push_back(std::move(entry));
  }
  boost::json::object report;
  report["as_of_ms"] = doctor::value_at(stats, "as_of_ms");
  report["complete"] = is_true(stats, "busiest_complete");
  report["keys"] = busiest_entries(doctor::list_at(stats, "busiest_keys"), limit);
  report["clients"] = busiest_entries(doctor::list_at(stats, "busiest_clients"), limit);
  report["shards"] = busiest_entries(std::move(shards), limit);
  return report;
}

// The widest column comes last, so that a long name does not push the rates off the screen.
void print_rate_table(Context& context, const boost::json::array& entries,
                      const std::pair<const char*, const char*>& titles,
                      std::pair<std::string, std::string> (*describe)(const boost::json::value&)) {
  if (entries.empty()) return;
  Table table({"READS/S", "WRITES/S", titles.first, titles.second});
  for (const boost::json::value& entry : entries) {
    const auto [first, second] = describe(entry);
    table.add_row({rate_text(doctor::number_at(entry, "reads_per_s").value_or(0)),
                   rate_text(doctor::number_at(entry, "writes_per_s").value_or(0)), first, second});
  }
  context.out() << '\n';
  table.print(context.out(), context.colour());
}

void print_top(Context& context, const boost::json::value& report) {
  const boost::json::array& keys = array_field(report, "keys");
  const boost::json::array& shards = array_field(report, "shards");
  context.out() << "Average load over about 10 s, as of " << time_field(report, "as_of_ms") << '\n';
  print_rate_table(context, keys, {"SHARD", "KEY"}, [](const boost::json::value& key) {
    return std::pair(field(key, "shard"), busy_key_name(key).value_or("(no read permission)"));
  });
  print_rate_table(context, array_field(report, "clients"), {"ADDRESS", "CLIENT"},
                   [](const boost::json::value& client) {
                     return std::pair(field(client, "address"), field(client, "identity"));
                   });
  print_rate_table(context, shards, {"SHARD", "LEADER"}, [](const boost::json::value& shard) {
    return std::pair(field(shard, "shard"), field(shard, "leader"));
  });
  if (keys.empty() && shards.empty()) context.out() << "\nNo client requests.\n";
  if (!is_true(report, "complete")) {
    context.out() << "\nIncomplete: some nodes did not respond or run an older release.\n";
  }
}

int run_top(Context& context) {
  const uint64_t limit = context.number("limit", kTopDefaultRows, 1, kTopMaxRows);
  const std::chrono::milliseconds interval = top_interval(context);
  const bool once = context.has("once");
  const bool redraws = !once && context.out_is_terminal();
  Api& api = context.api();
  for (;;) {
    std::string stats;
    api.retry([&] { stats = api.get("/v1/cluster/stats"); });
    const boost::json::value report = top_report(parse_document(stats), limit);
    if (context.json()) {
      context.out() << report << '\n';
    } else {
      if (redraws) context.out() << "\x1b[H\x1b[J";
      print_top(context, report);
      if (!once && !redraws) context.out() << '\n';
    }
    if (!context.out().flush()) throw Failure(kFailed, "cannot write to standard output");
    if (once) return kDone;
    api.wait(interval);
  }
}

}  // namespace

Command top_command() {
  return {
      .words = {"top"},
      .arguments = "",
      .summary = "Show the busiest keys, clients and shards",
      .details =
          "Shows operations per second in the whole cluster, averaged over about 10 s, and\n"
          "refreshes until interrupted. Rates of keys and clients are estimated from a\n"
          "sample. A key's name is shown only if you may read the key.\n"
          "With -o json, prints one object per line.",
      .flags = {{.name = "once", .value = "", .help = "print one report and exit"},
                {.name = "interval", .value = "TIME", .help = "time between reports (default: 2s)"},
                {.name = "limit", .value = "N", .help = "rows per table, up to 20 (default: 10)"}},
      .examples = {{"greyctl top", "follow the load"},
                   {"greyctl top --once --limit 3", "show the three busiest of each"},
                   {"set -o pipefail; greyctl top --once -o json | jq -r '.keys[0].key'",
                    "print the busiest key"}},
      .run = run_top};
}

}  // namespace greyctl

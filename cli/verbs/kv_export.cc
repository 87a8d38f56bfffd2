#include <boost/json/serialize.hpp>
#include <functional>
#include <optional>

#include "context.h"
#include "encoding.h"
#include "failure.h"
#include "import/json_records.h"
#include "import/key_reader.h"
#include "import/leased_keys.h"
#include "json_view.h"
#include "key_progress.h"
#include "replaced_file.h"
#include "terminal_json.h"
#include "verbs/kv_range.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

// Counts the keys of a page that still report the same TTL a moment later. Only round TTLs are
// checked, which spares most keys of a cache the second read. Throws Failure.
uint64_t count_leased_keys(Api& api, const boost::json::array& items) {
  constexpr uint64_t kRoundTtlMs = 100;
  std::vector<std::string> keys;
  std::vector<uint64_t> listed;
  for (const boost::json::value& item : items) {
    const uint64_t ttl_ms = ttl_ms_of(item);
    if (!is_lease_ttl(ttl_ms) || ttl_ms % kRoundTtlMs != 0) continue;
    keys.push_back(bytes_field(item, "key"));
    listed.push_back(ttl_ms);
  }
  if (keys.empty()) return 0;
  api.wait(std::chrono::milliseconds(5));
  const std::vector<uint64_t> ttls = read_ttls(api, keys);
  uint64_t count = 0;
  for (size_t i = 0; i < keys.size(); ++i) count += ttls[i] == listed[i];
  return count;
}

// Passes the lines of each page to `write`, and returns the number of keys.
uint64_t export_lines(Context& context, bool shows_progress,
                      const std::function<void(const std::string&)>& write) {
  const std::string query = range_query(context) + "&limit=10000";
  RangePages pages(context.api(), query, RangePages::Retries::yes);
  std::optional<KeyProgress> progress(std::in_place, context, "Exported");
  uint64_t count = 0;
  uint64_t leased = 0;
  bool counts_leased = context.flag("consistency") != "stale";  // It would need a quorum.
  while (const auto page = pages.next()) {
    std::string lines;
    for (const boost::json::value& item : array_field(page->document, "items")) {
      boost::json::object record;
      set_bytes_field(record, "key", bytes_field(item, "key"));
      set_bytes_field(record, "value", bytes_field(item, "value"));
      if (const boost::json::value* ttl = member(item, "ttl")) record["ttl"] = *ttl;
      lines.append(boost::json::serialize(record)).push_back('\n');
      ++count;
    }
    write(lines);
    if (shows_progress) progress->show(count);
    try {
      const boost::json::array& items = array_field(page->document, "items");
      if (counts_leased) leased += count_leased_keys(context.api(), items);
    } catch (const Failure&) {
      counts_leased = false;  // The export does not depend on its warning.
    }
  }
  progress.reset();
  if (leased > 0) {
    context.err() << "greyctl: warning: the export has " << keys_text(leased)
                  << " with a lease, but not the leases. Import skips the keys of locks and "
                     "elections, and recreates other keys with a plain TTL\n";
  }
  return count;
}

void export_to_stdout(Context& context) {
  TerminalJsonBuffer escaping(context.out());
  std::ostream terminal(&escaping);
  std::ostream& out = context.out_is_terminal() ? terminal : context.out();
  bool has_records = false;
  try {
    export_lines(context, !context.out_is_terminal(), [&](const std::string& lines) {
      has_records = has_records || !lines.empty();
      if (!(out << lines)) throw Failure(kFailed, "cannot write to standard output");
    });
  } catch (const Failure& failure) {
    if (failure.exit_code() == kUsage) throw;
    if (has_records) out << kFailedExportLine << '\n';
    throw Failure(failure.exit_code(), std::string("the export is incomplete: ") + failure.what());
  }
}

int kv_export(Context& context) {
  const std::string path = context.flag("output").value_or("-");
  if (path.empty()) throw Failure(kUsage, "--output must be a file, or - for standard output");
  if (path == "-") {
    export_to_stdout(context);
    return kDone;
  }
  ReplacedFile file(path);
  const uint64_t count =
      export_lines(context, true, [&file](const std::string& lines) { file.write(lines); });
  file.commit();
  if (context.json()) {
    context.out() << "{\"exported\":" << count << "}\n";
  } else {
    context.out() << "Exported " << keys_text(count) << " to " << escape_for_display(path) << '\n';
  }
  return kDone;
}

}  // namespace

Command kv_export_command() {
  return {
      .words = {"kv", "export"},
      .arguments = "[PREFIX]",
      .max_arguments = 1,
      .summary = "Write keys, values and TTLs as JSON Lines",
      .details =
          "The export is not a point-in-time view; for that, use snapshot create. With\n"
          "--output, FILE is replaced only when the export is complete and synced, and only\n"
          "its owner can read it. On standard output, check the exit code; an export that\n"
          "fails partway also ends with an \"error\" line, which kv import rejects.",
      .flags = range_flags(
          {{.name = "output", .value = "FILE", .help = "output file (default: stdout)"}}),
      .examples = {{"greyctl kv export config/ --output config.jsonl", "export a prefix"},
                   {"greyctl kv export --output all && greyctl kv import all --endpoint other:8080",
                    "copy to another cluster"}},
      .run = kv_export};
}

}  // namespace greyctl

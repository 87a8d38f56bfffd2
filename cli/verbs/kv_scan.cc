#include <algorithm>
#include <boost/json.hpp>
#include <charconv>
#include <map>
#include <optional>
#include <utility>

#include "context.h"
#include "encoding.h"
#include "failure.h"
#include "grey/common/base64.h"
#include "json_view.h"
#include "table.h"
#include "verbs/kv_range.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;

constexpr uint64_t kPageLimit = 1000;

// A key, or with --separator a group of keys.
struct ScanEntry {
  std::string key;
  const json::value* value = nullptr;
  std::string_view list;  // The field of the response that it is in.
};

constexpr char kItems[] = "items";
constexpr char kGroups[] = "prefixes";
constexpr char kBinaryGroups[] = "prefixes_base64";

std::vector<ScanEntry> entries_of(const json::value& page, bool reverse) {
  std::vector<ScanEntry> entries;
  for (const json::value& item : array_field(page, kItems)) {
    entries.push_back({bytes_field(item, "key"), &item, kItems});
  }
  if (member(page, kGroups) == nullptr) return entries;
  for (const json::value& group : array_field(page, kGroups)) {
    entries.push_back({std::string(group.as_string()), &group, kGroups});
  }
  if (member(page, kBinaryGroups) != nullptr) {
    for (const json::value& group : array_field(page, kBinaryGroups)) {
      entries.push_back({grey::from_base64(group.as_string()).value(), &group, kBinaryGroups});
    }
  }
  std::ranges::sort(entries, {}, &ScanEntry::key);
  if (reverse) std::ranges::reverse(entries);
  return entries;
}

// One scan over as many pages as it takes.
class Scan {
 public:
  explicit Scan(Context& context)
      : left_(parse_limit(context.flag("limit"))),
        reverse_(context.has("reverse")),
        pages_(context.api(), query(context), RangePages::Retries::no) {}

  // Reads the next page; false when all has been read.
  bool next() {
    if (finished()) return false;
    page_ = pages_.next().value();
    entries_ = entries_of(page_.document, reverse_);
    is_cut_ = entries_.size() > left_;
    if (is_cut_) entries_.resize(left_);
    left_ -= entries_.size();
    return true;
  }

  // The entries of the page just read that belong to the result.
  const std::vector<ScanEntry>& entries() const { return entries_; }
  const std::string& text() const { return page_.text; }
  bool is_cut() const { return is_cut_; }
  bool finished() const { return pages_.finished() || left_ == 0; }

 private:
  static uint64_t parse_limit(const std::optional<std::string>& text) {
    if (!text) return UINT64_MAX;
    uint64_t limit = 0;
    const char* const last = text->data() + text->size();
    const auto [end, error] = std::from_chars(text->data(), last, limit);
    if (error != std::errc{} || end != last || limit == 0) {
      throw Failure(kUsage,
                    "--limit must be a positive integer, not '" + escape_for_display(*text) + "'");
    }
    return limit;
  }

  // A cursor is good only for the same parameters, so the page size cannot change on the way and
  // what the last page has too much is dropped.
  std::string query(const Context& context) const {
    std::string text = "&limit=" + std::to_string(std::min(left_, kPageLimit));
    text += range_query(context);
    if (const auto separator = context.flag("separator")) {
      if (separator->empty()) throw Failure(kUsage, "--separator must not be empty");
      text += "&separator=" + percent_encode(*separator);
    }
    if (context.has("keys-only")) text += "&keys_only=true";
    if (reverse_) text += "&reverse=true";
    return text;
  }

  uint64_t left_;
  const bool reverse_;
  RangePages pages_;
  RangePage page_;
  std::vector<ScanEntry> entries_;
  bool is_cut_ = false;
};

// One page is printed as it came; more of them as one document of the same form.
void print_json(Context& context, Scan& scan) {
  scan.next();
  if (scan.finished() && !scan.is_cut()) {
    context.print_verbatim(scan.text());
    return;
  }
  std::map<std::string_view, json::array> groups;
  if (context.has("separator")) groups[kGroups];
  context.out() << "{\"items\":[";
  const char* separator = "";
  do {
    for (const ScanEntry& entry : scan.entries()) {
      if (entry.list == kItems) {
        context.out() << std::exchange(separator, ",") << json::serialize(*entry.value);
      } else {
        groups[entry.list].push_back(*entry.value);
      }
    }
  } while (scan.next());
  context.out() << ']';
  for (const auto& [name, list] : groups) {
    context.out() << ",\"" << name << "\":" << json::serialize(list);
  }
  context.out() << "}\n";
}

void print_table(Context& context, Scan& scan) {
  const bool keys_only = context.has("keys-only");
  Table table({"KEY", "REVISION", "TTL", "VALUE"});
  while (scan.next()) {
    for (const ScanEntry& entry : scan.entries()) {
      const std::string key = escape_for_display(entry.key);
      if (keys_only) {
        context.out() << key << '\n';
      } else if (entry.list != kItems) {
        table.add_row({key, "", "", ""});
      } else {
        table.add_row({key, field(*entry.value, "revision"), ttl_field(*entry.value),
                       escape_for_display(bytes_field(*entry.value, "value"))});
      }
    }
    if (!keys_only) table.print(context.out(), context.colour());
    if (!context.out()) return;
  }
}

int kv_scan(Context& context) {
  Scan scan(context);
  if (context.json()) {
    print_json(context, scan);
  } else {
    print_table(context, scan);
  }
  return kDone;
}

}  // namespace

Command kv_scan_command() {
  return {
      .words = {"kv", "scan"},
      .arguments = "[PREFIX]",
      .max_arguments = 1,
      .summary = "List keys and values in key order",
      .details =
          "Fetches pages until the end or --limit. Each page is linearizable per shard, but\n"
          "the scan is not a point-in-time view. Non-printable bytes are shown as \\xNN and\n"
          "a backslash as \\\\; -o json uses base64 for data that is not UTF-8.\n"
          "kv ls and kv list are aliases.",
      .flags = range_flags(
          {{.name = "separator",
            .value = "TEXT",
            .help = "list one level: keys with TEXT after the prefix are\nshown once per group"},
           {.name = "limit", .value = "N", .help = "maximum number of keys (default: all)"},
           {.name = "keys-only", .value = "", .help = "print only keys, one per line"},
           {.name = "reverse", .value = "", .help = "descending key order"}}),
      .examples = {{"greyctl kv scan config/", "keys with the prefix config/"},
                   {"greyctl kv scan config/ --separator /", "one level, like a directory"},
                   {"greyctl kv scan --start a --end b --keys-only", "keys in the range [a, b)"},
                   {"greyctl kv scan --reverse --limit 10", "the last ten keys"}},
      .run = kv_scan};
}

}  // namespace greyctl

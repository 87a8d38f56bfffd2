#include "verbs/kv_range.h"

#include <utility>

#include "encoding.h"
#include "failure.h"
#include "json_view.h"
#include "key_progress.h"
#include "verbs/kv_conditions.h"

namespace greyctl {

std::vector<Flag> range_flags(const std::vector<Flag>& more) {
  std::vector<Flag> flags = {
      {.name = "prefix", .value = "TEXT", .help = "only keys with this prefix; same as PREFIX"},
      {.name = "start", .value = "KEY", .help = "start of the range (inclusive)"},
      {.name = "end", .value = "KEY", .help = "end of the range (exclusive)"},
      consistency_flag()};
  flags.insert(flags.end(), more.begin(), more.end());
  return flags;
}

std::optional<std::string> prefix_of(const Context& context) {
  if (context.values().empty()) return context.flag("prefix");
  if (context.has("prefix")) {
    throw Failure(kUsage, "pass the prefix as an argument or with --prefix, not both");
  }
  return context.values()[0];
}

std::string range_query(const Context& context) {
  std::string query;
  if (const auto prefix = prefix_of(context)) query = "&prefix=" + percent_encode(*prefix);
  for (const char* name : {"start", "end"}) {
    if (const auto value = context.flag(name)) {
      query += std::string("&") + name + "=" + percent_encode(*value);
    }
  }
  if (context.has("consistency")) query += "&consistency=" + consistency_of(context);
  return query;
}

RangePages::RangePages(Api& api, std::string query, Retries retries)
    : api_(api), query_(std::move(query)), retries_(retries) {}

std::optional<RangePage> RangePages::next() {
  if (finished_) return std::nullopt;
  std::string target = "/v1/kv?" + api_.timeout_parameter() + query_;
  if (!cursor_.empty()) target += "&cursor=" + percent_encode(cursor_);
  RangePage page;
  const auto fetch = [&] { page.text = api_.get(target); };
  retries_ == Retries::yes ? api_.retry(fetch) : fetch();
  page.document = parse_document(page.text);
  const boost::json::value* next = member(page.document, "next");
  std::string cursor = next != nullptr && next->is_string() ? std::string(next->get_string()) : "";
  if (!cursor.empty() && cursor == cursor_) {
    throw Failure(kFailed, "the node returned the same cursor twice");
  }
  cursor_ = std::move(cursor);
  finished_ = cursor_.empty();
  return page;
}

uint64_t count_keys(Context& context, const std::string& query) {
  RangePages pages(context.api(), query + "&count_only=true", RangePages::Retries::yes);
  KeyProgress progress(context, "Counted");
  uint64_t count = 0;
  while (const auto page = pages.next()) {
    count += count_field(page->document, "count");
    progress.show(count);
  }
  return count;
}

}  // namespace greyctl

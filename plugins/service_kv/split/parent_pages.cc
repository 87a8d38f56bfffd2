#include "split/parent_pages.h"

#include <span>
#include <string_view>
#include <utility>

#include "grey/glue/bytes.h"
#include "runtime/engine_pages.h"
#include "shard/journal_records.h"
#include "shard/split_command.h"
#include "shard/value_record.h"

namespace grey::kv {

namespace {

// Each page is a log entry that every replica of a child applies without yielding.
constexpr uint64_t kParentPageBytes = 256 << 10;
constexpr uint32_t kParentPageItems = 2048;

struct ParentRangeEnd {
  std::string key;
  std::string next;  // the cursor once the range is exhausted; empty: it stays
};

// The journal after `attempt` grows while it is read, and is left to the second stage.
ParentRangeEnd parent_range_end(char stage, std::string_view start, uint64_t attempt) {
  if (stage == kReplayStage) return {journal_end_key(), ""};
  if (start < journal_end_key()) return {journal_key_after(attempt), stage + journal_end_key()};
  const uint8_t end = stage == kForkedStage ? kDataPrefix : kDataEnd;
  return {std::string(1, static_cast<char>(end)), kReplayStage + journal_key_after(attempt)};
}

}  // namespace

uint64_t ParentPage::bytes() const {
  uint64_t total = 0;
  for (const ScanItem& record : records) total += record.key.size + record.value.size;
  return total;
}

Async<ParentPage> read_parent_page(Router* router, uint32_t group, uint64_t attempt,
                                   std::string from, std::string limit) {
  const char stage = from.front();
  ParentRangeEnd end = parent_range_end(stage, from.substr(1), attempt);
  if (limit.starts_with(stage) && limit.substr(1) < end.key) end = {limit.substr(1), limit};
  EnginePages scan(router->calls(), router->storage_engine(), group, from.substr(1), end.key);
  scan.max_items = kParentPageItems;
  scan.max_bytes = kParentPageBytes;
  scan.retries_busy = false;

  // A page of the journal ends with a whole write, which may take several scans.
  ParentPage page;
  std::span<const ScanItem> taken;
  while (co_await scan.next()) {
    taken = scan.items();
    while (stage == kReplayStage && !taken.empty() && journal_piece_continues(taken.back().key)) {
      taken = taken.first(taken.size() - 1);
    }
    if (!taken.empty() || !scan.more()) break;
    for (const ScanItem& piece : scan.items()) {
      const ByteView key = view_of(page.copies.emplace_back(text_of(piece.key)));
      page.records.push_back({key, view_of(page.copies.emplace_back(text_of(piece.value)))});
    }
  }
  page.status = scan.status();
  if (!page.status.ok()) co_return std::move(page);

  page.records.insert(page.records.end(), taken.begin(), taken.end());
  const bool has_rest = scan.more() || taken.size() != scan.items().size();
  page.next = page.records.empty() ? from : stage + string_of(page.records.back().key) + '\0';
  if (!has_rest && !end.next.empty()) page.next = end.next;
  page.is_current = !has_rest && end.next.empty();
  co_return std::move(page);
}

}  // namespace grey::kv

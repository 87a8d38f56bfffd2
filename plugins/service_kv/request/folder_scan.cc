#include "request/folder_scan.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "grey/common/keyspace_names.h"
#include "grey/glue/mark.h"

namespace grey::kv {
namespace {

constexpr uint32_t kFirstFolderReadItems = 4;
constexpr uint64_t kMaxFolderReadItems = 1000;
constexpr uint32_t kLargeItemBytes = 512;
// Stepping over so many records costs about as much as starting another read.
constexpr uint64_t kSmallRecordsPerSeek = 16;
constexpr uint64_t kReverseRecordsPerSeek = 8;
constexpr uint64_t kLargeRecordsPerSeek = 2;
// Among large folders, only one read in so many is long enough to notice smaller ones.
constexpr uint32_t kFoldersPerProbe = 8;

// Leaves time for the shards that are asked later. A short slice would multiply the scans just when
// the node is busy.
uint64_t folder_slice_end_ns(uint64_t now_ns, uint64_t deadline_ns) {
  constexpr uint64_t kLongestSliceNs = 1'000'000'000;
  return now_ns + std::min((deadline_ns - std::min(deadline_ns, now_ns)) / 4, kLongestSliceNs);
}

ScanArguments decoded_scan_arguments(const Buffer& payload) {
  ScanArguments arguments;
  decode_scan_arguments(payload.view(), &arguments);
  return arguments;
}

}  // namespace

FolderScan::FolderScan(Buffer payload, uint64_t now_ns, uint64_t deadline_ns)
    : payload_(std::move(payload)),
      arguments_(decoded_scan_arguments(payload_)),
      slice_end_ns_(folder_slice_end_ns(now_ns, deadline_ns)),
      cursor_(arguments_),
      read_items_(std::min(arguments_.limit, kFirstFolderReadItems)),
      reads_values_(arguments_.whole) {}

// 0: all.
uint32_t FolderScan::read_value_bytes() const {
  if (!reads_values_) return kLargeItemBytes;
  if (arguments_.whole && page_.count() == 0) return 0;
  return static_cast<uint32_t>(
      std::clamp<uint64_t>(arguments_.max_bytes, kLargeItemBytes, UINT32_MAX));
}

ScanRequest FolderScan::next_read(uint32_t partition) const {
  ScanRequest request = scan_request(partition, arguments_);
  request.start = cursor_.start();
  request.end = cursor_.end();
  request.max_items = read_items_;
  request.value_head = read_value_bytes();
  return request;
}

Status FolderScan::take(std::span<const ScanItem> items, bool more, const KeyVisibility& visible) {
  const uint32_t head = read_value_bytes();
  Yield yield;
  std::string_view key;
  for (const ScanItem& record : items) {
    ++yield.examined;
    if (record.value.size >= kLargeItemBytes) ++yield.large;
    key = text_of(record.key).substr(std::min<uint64_t>(record.key.size, 1));
    if (is_in_last_folder(key)) continue;
    std::optional<KvItem> item;
    if (const Status status = decode_visible(record, visible, &item); !status.ok()) return status;
    if (!item) {
      ++yield.hidden;
    } else if (!add(*item, record.value.size, head, &yield)) {
      cursor_.move_to(key);
      plan_read(yield);
      return ok_status();
    }
  }
  if (more && !items.empty()) skip(key, visible);
  more_ = more && !items.empty() && !cursor_.at_end();
  is_full_ = page_.count() == arguments_.limit;
  plan_read(yield);
  return ok_status();
}

// False if the page is full, or the item must be read again with its value.
bool FolderScan::add(KvItem item, uint64_t record_bytes, uint32_t value_head, Yield* yield) {
  const std::string_view folder = folder_of(text_of(item.key), arguments_);
  if (!folder.empty()) item = {view_of(folder), {nullptr, 0}, 0, 0};
  const bool has_value = folder.empty() && !arguments_.keys_only;
  const bool is_cut = has_value && value_head != 0 && record_bytes >= value_head;
  if (has_value && record_bytes >= kLargeItemBytes) yield->needs_values = true;
  if (!has_value || is_cut) item.value = {nullptr, 0};

  const bool is_too_large = is_cut && reads_values_;
  is_full_ = is_too_large || page_.count() == arguments_.limit ||
             (page_.count() != 0 && page_.bytes_with(item) > arguments_.max_bytes);
  withheld_ = is_too_large && page_.count() == 0;
  if (withheld_) page_.add(item);
  if (is_full_ || is_cut) return false;
  page_.add(item);
  last_folder_ = folder;
  ++yield->entries;
  return true;
}

bool FolderScan::is_in_last_folder(std::string_view key) const {
  return !last_folder_.empty() && key.starts_with(last_folder_);
}

// A folder whose keys have all been invisible so far may still have a visible one.
void FolderScan::skip(std::string_view key, const KeyVisibility& visible) {
  if (is_in_last_folder(key)) {
    GREY_MARK("folders: a shard skips the rest of a folder");
    cursor_.skip_prefix(last_folder_);
  } else if (visible.hides_keyspaces && is_keyspace_key(key)) {
    cursor_.skip_prefix(kKeyspacesBegin);
  } else {
    cursor_.skip_key(key);
  }
}

void FolderScan::plan_read(const Yield& yield) {
  uint64_t per_seek = arguments_.reverse ? kReverseRecordsPerSeek : kSmallRecordsPerSeek;
  if (2 * yield.large > yield.examined) per_seek = kLargeRecordsPerSeek;
  uint64_t items = per_seek * (yield.entries + yield.hidden);
  const bool was_one_folder = yield.entries == 1 && yield.hidden == 0 && !last_folder_.empty();
  if (was_one_folder && page_.count() % kFoldersPerProbe != 1) items = 2;
  if (yield.entries != 0) {
    // With a margin, so that the last few entries need no read of their own.
    const uint64_t missing = uint64_t{arguments_.limit - page_.count()} * 9 / 8;
    items = std::min(items, missing * yield.examined / yield.entries);
  }
  read_items_ = static_cast<uint32_t>(std::clamp<uint64_t>(items, 1, kMaxFolderReadItems));
  reads_values_ = yield.needs_values;
}

bool FolderScan::is_complete(uint64_t now_ns) const {
  return is_full_ || !more_ || (page_.count() != 0 && now_ns >= slice_end_ns_);
}

}  // namespace grey::kv

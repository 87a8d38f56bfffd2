#include "shard/prefix_usage.h"

#include <algorithm>
#include <memory>
#include <unordered_set>
#include <utility>

#include "grey/glue/prefix.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint32_t kUsagePageItems = 2000;
constexpr uint64_t kUsagePageBytes = 1 << 20;
constexpr uint32_t kSizeReadsAtATime = 16;
constexpr uint64_t kSizeReadPatienceNs = 1'000'000'000;
constexpr uint64_t kFailedScanPauseNs = 10'000'000'000;

std::string engine_prefix(std::string_view prefix) {
  return static_cast<char>(kDataPrefix) + std::string(prefix);
}

// Of the user's key and value. Checking records is left to the reads that serve them.
uint64_t logical_bytes(std::string_view engine_key, ByteView stored) {
  ValueRecord record;
  const bool decoded = decode_value_record(stored, &record).ok();
  return engine_key.size() - 1 + (decoded ? record.value.size : stored.size);
}

struct LogicalSizeSink final : ValueSink {
  explicit LogicalSizeSink(std::string_view engine_key) : key(engine_key) {}
  void value(ByteView stored) noexcept override { bytes = logical_bytes(key, stored); }
  const std::string_view key;
  uint64_t bytes = 0;
};

}  // namespace

// Deletes itself when the engine has responded.
struct PrefixUsage::Page final : ScanDone {
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    const std::unique_ptr<Page> self(this);
    if (usage->engine_->end()) usage->page_read(*this, status, {items, count}, more);
    done();
  }

  PrefixUsage* usage = nullptr;
  std::function<void()> done;
  std::string prefix;
  std::string start;
  std::string end;
  // The sizes of keys that were written during the scan, which may have seen either version.
  std::map<std::string, uint64_t, std::less<>> written;
};

// Deletes itself when the engine has responded.
struct PrefixUsage::SizeRead final : ValueDone {
  SizeRead(PrefixUsage* owner, size_t index) : usage(owner), change(index) {}
  void got(Status status, ByteView record) noexcept override {
    const std::unique_ptr<SizeRead> self(this);
    if (usage->engine_->end()) usage->size_read(change, status, record);
  }
  PrefixUsage* const usage;
  const size_t change;
};

PrefixUsage::PrefixUsage(EngineCalls* engine, std::function<void()> measured)
    : engine_(engine),
      measured_(std::move(measured)),
      retry_(Ref<Timer>::adopt(engine->loop()->make_timer(this))) {}

void PrefixUsage::track(const std::vector<std::string>& prefixes) {
  auto previous = std::exchange(counters_, {});
  for (const std::string& prefix : prefixes) {
    const std::string key = engine_prefix(prefix);
    if (counters_.insert(previous.extract(key)).inserted) continue;
    counters_[key].cursor = key;
    if (stage_ != Stage::between_batches) batch_misses_prefix_ = true;
  }
  if (page_ && !counters_.contains(page_->prefix)) page_ = nullptr;
}

std::optional<uint64_t> PrefixUsage::bytes_of(std::string_view prefix) const {
  const auto found = counters_.find(engine_prefix(prefix));
  if (found == counters_.end() || !found->second.complete) return std::nullopt;
  return found->second.bytes;
}

bool PrefixUsage::scan_page(std::function<void()> done) {
  if (page_ || batch_misses_prefix_ || engine_->loop()->now_ns() < next_page_ns_) return false;
  const auto next =
      std::ranges::find_if(counters_, [](const auto& each) { return !each.second.complete; });
  if (next == counters_.end()) return false;
  page_ = new Page;
  page_->usage = this;
  page_->done = std::move(done);
  page_->prefix = next->first;
  page_->start = next->second.cursor;
  page_->end = behind_prefix(next->first);
  if (stage_ == Stage::writing) {
    for (const Change& change : changes_) note_for_page(change);
  }
  ScanRequest request{};
  request.struct_size = sizeof(request);
  request.partition = engine_->partition();
  request.start = view_of(page_->start);
  request.end = view_of(page_->end);
  request.max_items = kUsagePageItems;
  request.max_bytes = kUsagePageBytes;
  engine_->begin();
  engine_->storage()->submit_scan(engine_->loop(), &request, page_);
  return true;
}

void PrefixUsage::note_for_page(const Change& change) {
  if (page_ && change.key >= page_->start && change.key < page_->end) {
    page_->written[std::string(change.key)] = change.new_bytes;
  }
}

void PrefixUsage::page_read(const Page& page, Status status, std::span<const ScanItem> items,
                            bool more) {
  if (page_ != &page) return;
  page_ = nullptr;
  if (!status.ok()) {
    const bool busy = status.code == StatusCode::busy;
    next_page_ns_ = engine_->loop()->now_ns() + (busy ? kEngineBusyRetryNs : kFailedScanPauseNs);
    return;
  }
  Counter& counter = counters_.at(page.prefix);
  counter.complete = !more || items.empty();
  counter.cursor = counter.complete ? page.end : string_of(items.back().key) + '\0';
  for (const ScanItem& item : items) {
    const std::string_view key = text_of(item.key);
    if (!page.written.contains(key)) counter.bytes += logical_bytes(key, item.value);
  }
  for (const auto& [key, bytes] : page.written) {
    if (key < counter.cursor) counter.bytes += bytes;
  }
}

bool PrefixUsage::measure(std::span<const WriteOp> operations) {
  stage_ = Stage::measuring;
  read_failed_ = false;
  busy_until_ns_ = 0;
  if (!counters_.empty()) collect_changes(operations);
  return read_sizes();
}

// Range erases never cover users' keys.
void PrefixUsage::collect_changes(std::span<const WriteOp> operations) {
  std::unordered_set<std::string_view> seen;
  for (size_t i = operations.size(); i-- != 0;) {
    const WriteOp& operation = operations[i];
    const std::string_view key = text_of(operation.key);
    const auto covers = [key](const auto& counter) { return key.starts_with(counter.first); };
    if (std::ranges::none_of(counters_, covers) || !seen.insert(key).second) continue;
    const bool puts = operation.kind == WriteKind::put;
    LogicalSizeSink old(key);
    const Status status = engine_->storage()->try_get(engine_->partition(), operation.key, &old);
    if (!status.ok() && status.code != StatusCode::not_found) unread_.push_back(changes_.size());
    changes_.push_back({key, old.bytes, puts ? logical_bytes(key, operation.value) : 0});
  }
}

// Returns true when the batch may be written. A failed read costs the figures, but not the batch.
bool PrefixUsage::read_sizes() {
  if (read_failed_) unread_.clear();
  while (!unread_.empty() && reading_ < kSizeReadsAtATime) {
    auto* read = new SizeRead(this, unread_.back());
    unread_.pop_back();
    ++reading_;
    engine_->begin();
    engine_->storage()->submit_get(engine_->loop(), engine_->partition(),
                                   view_of(changes_[read->change].key), read);
  }
  if (reading_ != 0) return false;
  read_failed_ ? restart_scans() : add_changes();
  stage_ = Stage::writing;
  return true;
}

void PrefixUsage::size_read(size_t change, Status status, ByteView record) {
  --reading_;
  const uint64_t now_ns = engine_->loop()->now_ns();
  if (status.code == StatusCode::busy) {
    if (busy_until_ns_ == 0) busy_until_ns_ = now_ns + kSizeReadPatienceNs;
    if (now_ns < busy_until_ns_) {
      unread_.push_back(change);
      return retry_->arm(now_ns + kEngineBusyRetryNs);
    }
  }
  if (status.ok()) changes_[change].old_bytes = logical_bytes(changes_[change].key, record);
  if (!status.ok() && status.code != StatusCode::not_found) read_failed_ = true;
  run();
}

void PrefixUsage::run() noexcept {
  if (!read_sizes()) return;
  retry_->cancel();
  measured_();
}

void PrefixUsage::add_changes() {
  for (const Change& change : changes_) {
    note_for_page(change);
    for (auto& [prefix, counter] : counters_) {
      if (change.key >= prefix && change.key < counter.cursor) {
        counter.bytes = counter.bytes + change.new_bytes - change.old_bytes;
      }
    }
  }
}

void PrefixUsage::batch_written() {
  stage_ = Stage::between_batches;
  batch_misses_prefix_ = false;
  changes_.clear();
}

void PrefixUsage::invalidate() {
  batch_written();
  restart_scans();
}

void PrefixUsage::restart_scans() {
  page_ = nullptr;
  for (auto& [prefix, counter] : counters_) counter = {prefix};
}

}  // namespace grey::kv

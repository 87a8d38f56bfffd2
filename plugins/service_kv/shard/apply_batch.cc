#include "shard/apply_batch.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>

#include "shard/machine_observer.h"
#include "shard/scratch.h"

namespace grey::kv {
namespace {

constexpr uint64_t kNoSpaceRetryNs = 100'000'000;
constexpr uint32_t kFetchesAtATime = 16;
constexpr uint64_t kLargeBatchBytes = 8 << 20;
constexpr uint64_t kLoopReadBytes = 4 << 20;
constexpr uint64_t kLargeRecordBytes = 256 << 10;
constexpr uint64_t kRememberedHeadBytes = 32 << 10;
constexpr size_t kRememberedHeads = 32;
constexpr uint64_t kPrefetchedHeadBytes = 4 << 10;

// Keeps the first bytes of a value.
class HeadSink final : public ValueSink {
 public:
  HeadSink(uint64_t most, Lookup* out) : most_(most), out_(out) {}
  void value(ByteView value) noexcept override {
    out_->value = Buffer::copy_of(text_of(value).substr(0, most_));
    out_->size = value.size;
  }

 private:
  const uint64_t most_;
  Lookup* out_;
};

}  // namespace

// Deletes itself when the engine has responded.
struct ApplyBatch::Fetch final : ValueDone {
  Fetch(ApplyBatch* owner, Lookup what, MachineObserver* slot_owner = nullptr)
      : batch(owner), generation(owner->generation_), lookup(std::move(what)), slots(slot_owner) {}
  void got(Status status, ByteView value) noexcept override {
    const std::unique_ptr<Fetch> self(this);
    if (slots) slots->release_read_slot(value.size);
    batch->fetched(this, status, value);
  }
  ApplyBatch* batch;
  const uint64_t generation;
  Lookup lookup;
  MachineObserver* slots;  // only of a prefetch
};

// Likewise.
struct ApplyBatch::PageFetch final : ScanDone {
  using Receiver = void (ApplyBatch::*)(PageFetch*, Status, std::span<const ScanItem>, bool);

  PageFetch(ApplyBatch* owner, ScanSpan what, Receiver its_receiver)
      : batch(owner),
        generation(owner->generation_),
        span(std::move(what)),
        receiver(its_receiver) {}
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    const std::unique_ptr<PageFetch> self(this);
    --batch->fetching_;
    if (!batch->engine_->end() || batch->wait_ != Wait::reads) return;
    if (generation != batch->generation_) return batch->continue_reads();
    (batch->*receiver)(this, status, {items, count}, more);
  }
  ApplyBatch* batch;
  const uint64_t generation;
  ScanSpan span;
  const Receiver receiver;
};

ApplyBatch::ApplyBatch(EngineCalls* engine, BatchOwner* owner)
    : engine_(engine), owner_(owner), retry_(Ref<Timer>::adopt(engine->loop()->make_timer(this))) {}

void ApplyBatch::begin(uint64_t expected_bytes) {
  ++generation_;
  arena_.clear(expected_bytes);
  clear_scratch(&ops_);
  clear_scratch(&overlay_);
  overlaid_ = 0;
  clear_scratch(&wanted_);
  wanted_page_.reset();
  fetched_page_.reset();
  large_heads_.clear();
  forget_prefetched();
  unyielded_bytes_ = rewritten_bytes_ = 0;
  end_entry();
}

void ApplyBatch::end_entry() {
  neighbours_ = Neighbours::none;
  clear_scratch(&fetched_);
  fetched_bytes_ = 0;
}

ByteView ApplyBatch::copy(ByteView bytes) {
  uint8_t* at = arena_.take(bytes.size);
  std::memcpy(at, bytes.data, bytes.size);
  return {at, bytes.size};
}

Status ApplyBatch::lookup(std::string key, uint64_t least, uint64_t most, Lookup* out) {
  if (const auto found = fetched_.find(key);
      found != fetched_.end() &&
      found->second.value.size() >= std::min(least, found->second.size)) {
    *out = found->second;
    return ok_status();
  }
  *out = {std::move(key), least, most, false, 0, {}};
  for (; overlaid_ < ops_.size(); ++overlaid_) {
    if (ops_[overlaid_].kind == WriteKind::erase_range) continue;
    overlay_[text_of(ops_[overlaid_].key)] = overlaid_;
  }
  if (const auto found = overlay_.find(out->key); found != overlay_.end()) {
    const WriteOp& op = ops_[found->second];
    out->exists = op.kind == WriteKind::put;
    if (out->exists) HeadSink(most, out).value(op.value);
    return ok_status();
  }
  if (find_prefetched(out)) return ok_status();
  const auto head = large_heads_.find(out->key);
  if (head == large_heads_.end() || most >= head->second.size ||
      least > head->second.value.size()) {
    return read_engine(out);
  }
  out->exists = true;
  out->size = head->second.size;
  out->value = head->second.value.slice(0, least);
  return ok_status();
}

Status ApplyBatch::read_engine(Lookup* out) {
  HeadSink sink(out->most, out);
  const Status status =
      unyielded_bytes_ < kLoopReadBytes && neighbours_ != Neighbours::expected
          ? engine_->storage()->try_get(engine_->partition(), view_of(out->key), &sink)
          : make_status(StatusCode::would_block);
  if (status.code == StatusCode::not_found) return ok_status();
  out->exists = status.ok();
  unyielded_bytes_ += out->size;
  remember_head(*out);
  if (status.code == StatusCode::would_block) wanted_.push_back(std::move(*out));
  return status;
}

void ApplyBatch::remember_head(const Lookup& lookup) {
  if (lookup.size < kLargeRecordBytes || large_heads_.size() == kRememberedHeads) return;
  // A slice would keep the whole value in memory.
  Buffer head = Buffer::copy_of(lookup.value.text().substr(0, kRememberedHeadBytes));
  large_heads_[lookup.key] = {.key = {}, .size = lookup.size, .value = std::move(head)};
}

Status ApplyBatch::scan(const ScanSpan& span, ScannedRecords* out) {
  if (!fetched_page_) {
    constexpr uint32_t kMinPageBesideWrites = 256;  // they may have erased what a small page has
    wanted_page_ = span;
    if (!ops_.empty()) wanted_page_->limit = std::max(span.limit, kMinPageBesideWrites);
    return make_status(StatusCode::would_block);
  }
  *out = *std::exchange(fetched_page_, std::nullopt);
  out->merge(ops_, span);
  return ok_status();
}

void ApplyBatch::fetch() {
  unyielded_bytes_ = 0;
  wait_ = Wait::reads;
  if (neighbours_ == Neighbours::expected && !wanted_.empty()) return scan_neighbours();
  if (wanted_page_) {
    submit(
        new PageFetch(this, *std::exchange(wanted_page_, std::nullopt), &ApplyBatch::page_fetched));
  }
  while (!wanted_.empty() && fetching_ < kFetchesAtATime) {
    auto* next = new Fetch(this, std::move(wanted_.back()));
    wanted_.pop_back();
    submit(next);
  }
}

void ApplyBatch::submit(Fetch* fetch) {
  ++fetching_;
  engine_->begin();
  engine_->storage()->submit_get(engine_->loop(), engine_->partition(), view_of(fetch->lookup.key),
                                 fetch);
}

void ApplyBatch::submit(PageFetch* fetch) {
  const ScanRequest request = scan_request_of(engine_->partition(), fetch->span);
  ++fetching_;
  engine_->begin();
  engine_->storage()->submit_scan(engine_->loop(), &request, fetch);
}

bool ApplyBatch::prefetch(std::string key, MachineObserver* slots) {
  if (overlay_.contains(key) || large_heads_.contains(key)) return true;
  if (unyielded_bytes_ >= kLargeRecordBytes || !slots->acquire_read_slot()) return false;
  Lookup head{.key = key, .value = {}};
  HeadSink sink(kPrefetchedHeadBytes, &head);
  const Status status = engine_->storage()->try_get(engine_->partition(), view_of(key), &sink);
  if (status.code == StatusCode::would_block) {
    submit(new Fetch(this, std::move(head), slots));
    return true;
  }
  slots->release_read_slot(head.size);
  unyielded_bytes_ += head.size;
  head.exists = status.ok();
  if (!status.ok() && status.code != StatusCode::not_found) return false;
  prefetched_.emplace(std::move(key), std::move(head));
  return true;
}

bool ApplyBatch::find_prefetched(Lookup* out) const {
  const auto found = prefetched_.find(out->key);
  if (found == prefetched_.end()) return false;
  const Lookup& head = found->second;
  if (head.value.size() < std::min(out->most, head.size)) return false;
  out->exists = head.exists;
  out->size = head.size;
  out->value = head.value.slice(0, std::min(out->most, head.value.size()));
  return true;
}

void ApplyBatch::fetched(Fetch* fetch, Status status, ByteView value) {
  --fetching_;
  if (!engine_->end() || wait_ != Wait::reads) return;
  const bool current = fetch->generation == generation_;
  if (current && fetch->slots) {
    if (status.ok() || status.code == StatusCode::not_found) {
      Lookup& head = prefetched_[fetch->lookup.key];
      head.exists = status.ok();
      if (head.exists) HeadSink(kPrefetchedHeadBytes, &head).value(value);
    }
  } else if (current) {
    if (status.code == StatusCode::busy) {
      wanted_.push_back(std::move(fetch->lookup));
      return retry_->arm(engine_->loop()->now_ns() + kEngineBusyRetryNs);
    }
    if (!status.ok() && status.code != StatusCode::not_found) {
      wait_ = Wait::nothing;
      return owner_->batch_ended(status);
    }
    keep_fetched(std::move(fetch->lookup), status.ok(), value);
  }
  continue_reads();
}

void ApplyBatch::page_fetched(PageFetch* fetch, Status status, std::span<const ScanItem> items,
                              bool more) {
  if (status.code == StatusCode::busy) {
    wanted_page_ = std::move(fetch->span);
    return retry_->arm(engine_->loop()->now_ns() + kEngineBusyRetryNs);
  }
  if (!status.ok()) {
    wait_ = Wait::nothing;
    return owner_->batch_ended(status);
  }
  fetched_page_ = scanned_records_of(fetch->span, items, more);
  continue_reads();
}

void ApplyBatch::scan_neighbours() {
  neighbours_ = Neighbours::scanned;
  std::ranges::sort(wanted_, {}, &Lookup::key);
  const auto limit = static_cast<uint32_t>(2 * wanted_.size());
  ScanSpan span{wanted_.front().key, wanted_.back().key + '\0', limit, kPrefetchedHeadBytes};
  unscanned_ = std::exchange(wanted_, {});
  submit(new PageFetch(this, std::move(span), &ApplyBatch::neighbours_fetched));
}

// Gets read whatever the scan has not reached or has cut off, and report its errors.
void ApplyBatch::neighbours_fetched(PageFetch* /*fetch*/, Status status,
                                    std::span<const ScanItem> items, bool more) {
  auto item = items.begin();
  for (Lookup& lookup : std::exchange(unscanned_, {})) {
    while (status.ok() && item != items.end() && text_of(item->key) < lookup.key) ++item;
    const bool is_covered = status.ok() && (item != items.end() || !more);
    const bool exists = is_covered && item != items.end() && text_of(item->key) == lookup.key;
    if (is_covered && (!exists || item->value.size < kPrefetchedHeadBytes)) {
      keep_fetched(std::move(lookup), exists, exists ? item->value : ByteView{nullptr, 0});
    } else {
      wanted_.push_back(std::move(lookup));
    }
  }
  continue_reads();
}

void ApplyBatch::continue_reads() {
  if (fetching_ != 0 || !wanted_.empty() || wanted_page_) return fetch();
  uint64_t bytes = 0;
  for (const auto& [key, lookup] : fetched_) bytes += lookup.value.size();
  if (bytes >= kLargeRecordBytes && !owner_->may_evaluate(bytes)) {
    return retry_->arm(engine_->loop()->now_ns() + 1);
  }
  wait_ = Wait::nothing;
  owner_->batch_fetched();
}

void ApplyBatch::keep_fetched(Lookup lookup, bool exists, ByteView value) {
  lookup.exists = exists;
  if (exists) {
    const uint64_t allowed = lookup.least + max_fetched_bytes_ - fetched_bytes_;
    const bool fits_whole = value.size <= std::min(lookup.most, allowed);
    HeadSink(fits_whole ? value.size : lookup.least, &lookup).value(value);
    fetched_bytes_ += lookup.value.size() - std::min<uint64_t>(lookup.value.size(), lookup.least);
  }
  remember_head(lookup);
  std::string key = lookup.key;
  fetched_.insert_or_assign(std::move(key), std::move(lookup));
}

Status ApplyBatch::write(AppliedState position) {
  batch_ = WriteBatch{};
  batch_.struct_size = sizeof(WriteBatch);
  batch_.partition = engine_->partition();
  batch_.applied_index = position.index;
  batch_.applied_term = position.term;
  batch_.ops = ops_.data();
  batch_.op_count = static_cast<uint32_t>(ops_.size());
  return try_write();
}

Status ApplyBatch::try_write() {
  // Copying a large batch would stall the loop.
  if (arena_.used() < kLargeBatchBytes) {
    const Status status = engine_->storage()->try_write(&batch_);
    if (status.code != StatusCode::would_block) return after_write(status);
  }
  wait_ = Wait::write;
  engine_->begin();
  engine_->storage()->submit_write(engine_->loop(), &batch_, this);
  return make_status(StatusCode::would_block);
}

Status ApplyBatch::after_write(Status status) {
  if (status.code != StatusCode::busy && status.code != StatusCode::no_space) {
    wait_ = Wait::nothing;
    if (status.ok()) engine_is_full_ = false;
    return status;
  }
  wait_ = Wait::write_retry;
  engine_is_full_ = status.code == StatusCode::no_space;
  retry_->arm(engine_->loop()->now_ns() + (engine_is_full_ ? kNoSpaceRetryNs : kEngineBusyRetryNs));
  return make_status(StatusCode::would_block);
}

void ApplyBatch::complete(Status status) noexcept {
  if (!engine_->end()) return;
  status = after_write(status);
  if (status.code != StatusCode::would_block) owner_->batch_ended(status);
}

void ApplyBatch::run() noexcept {
  if (wait_ == Wait::nothing || wait_ == Wait::write) return;
  if (fetching_ == 0 && out_of_retries()) {
    wait_ = Wait::nothing;
    return owner_->batch_cancelled();
  }
  if (wait_ == Wait::reads) return continue_reads();
  const Status status = try_write();
  if (status.code != StatusCode::would_block) owner_->batch_ended(status);
}

}  // namespace grey::kv

#include "request/range.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

namespace grey::kv {
namespace {

constexpr uint32_t kItemsPerScanCost = 32;  // so many items cost about as much as an empty scan
constexpr uint32_t kPartItems = 128;
// Of one shard's first answer, so that all of them together stay near twice the page that is asked
// for, however many shards there are.
constexpr uint64_t kPartBytes = 64 << 10;
constexpr uint64_t kAllPartsBytes = 8 << 20;
constexpr uint64_t kScarcePartsBytes = 512 << 10;  // of all first parts, when memory is scarce
constexpr uint64_t kProbePartBytes = 256 << 10;
constexpr uint64_t kSmallestPartBytes = 1 << 10;
constexpr uint64_t kItemBytes = 4 << 10;  // of a part for each item of the page

}  // namespace

// A shard's share of a page is about Poisson-distributed. With a margin of three standard
// deviations, roughly one part in a thousand needs a refill.
uint64_t RangeJob::items_with_margin(double mean) {
  return static_cast<uint64_t>(mean + 3 * std::sqrt(mean)) + 2;
}

void RangeJob::start(Router* router, const KvRangeRequest& request, MemoryAccount* account,
                     KvDemand* demand, KvRangeDone* done) {
  admit_range(
      router, request, demand,
      [router, payer = Ref<MemoryAccount>::share(account), demand, done](const auto& timed) {
        start_admitted(router, timed, payer.get(), demand, done);
      },
      [done](KvCode code) {
        done->done(code, usual_message(code), nullptr, 0, false, kAgeUnknown);
      });
}

void RangeJob::start_admitted(Router* router, const KvRangeRequest& request, MemoryAccount* account,
                              KvDemand* demand, KvRangeDone* done) {
  (new RangeJob(router, request, demand, done))->run(account);
}

RangeJob::RangeJob(Router* router, const KvRangeRequest& request, KvDemand* demand,
                   KvRangeDone* done)
    : RangeScans(router, request, demand),
      done_(done),
      limit_(request.limit),
      max_bytes_(request.max_bytes),
      part_bytes_(std::min(kPartBytes, kAllPartsBytes / part_count()) +
                  2 * max_bytes_ / part_count()),
      first_part_bytes_(std::min({max_bytes_, part_bytes_, limit_ * kItemBytes})),
      refill_items_(std::min(limit_, kPartItems + 2 * limit_ / part_count())),
      parts_(part_count()),
      ticket_(router->listings()->begun(load())) {
  const uint64_t share = items_with_margin(static_cast<double>(limit_) / part_count());
  arguments_.limit = static_cast<uint32_t>(std::min<uint64_t>(refill_items_, share));
  arguments_.reverse = request.reverse != 0;
  arguments_.keys_only = request.keys_only != 0;
  arguments_.start = view_of(start_);
  arguments_.end = view_of(end_);
}

RangeJob::~RangeJob() {
  if (!has_failed()) router_->listings()->page_ended(static_cast<uint32_t>(items_.size()));
  router_->listings()->ended(ticket_);
}

void RangeJob::run(MemoryAccount* account) {
  account_ = Ref<MemoryAccount>::share(account);
  memory_.open(router_->results(), account);
  const bool is_scarce = !memory_.reserve_spare(full_parts_bytes());
  ask_all(is_scarce ? std::max(kScarcePartsBytes / part_count(), kSmallestPartBytes) : UINT64_MAX);
}

uint32_t RangeJob::load_of(Router* router, uint32_t shards, uint32_t limit) {
  return std::min(shards, kWindow) +
         std::min(limit, router->listings()->recent_page_items()) / kItemsPerScanCost;
}

uint64_t RangeJob::full_parts_bytes() const {
  return std::max(first_part_bytes_ * parts_.size(), held_bytes_);
}

void RangeJob::ask(std::vector<uint32_t> parts, const ScanArguments& arguments) {
  round_arguments_ = encode_scan_arguments(arguments);
  start_round(std::move(parts), kWindow);
}

void RangeJob::ask_all(uint64_t max_part_bytes) {
  arguments_.max_bytes = std::min(first_part_bytes_, max_part_bytes);
  std::vector<uint32_t> all(part_count());
  std::iota(all.begin(), all.end(), 0);
  is_first_round_ = true;
  ask(std::move(all), arguments_);
}

void RangeJob::refill(std::vector<uint32_t> parts) {
  for (Part& part : parts_) part.next = 0;
  items_.clear();
  bytes_ = 0;
  ScanArguments arguments = arguments_;
  arguments.limit = refill_items_;
  uint64_t bytes = held_bytes_;
  for (const uint32_t part : parts) {
    bytes += arguments.max_bytes - std::min(arguments.max_bytes, parts_[part].bytes.size());
  }
  with_memory(bytes, [this, parts = std::move(parts), arguments] { ask(parts, arguments); });
}

void RangeJob::restart_with_memory() {
  const uint64_t bytes = full_parts_bytes();
  std::ranges::fill(parts_, Part{});
  items_.clear();
  held_bytes_ = bytes_ = 0;
  lacks_memory_ = false;
  memory_.trim(0);
  with_memory(bytes, [this] { ask_all(UINT64_MAX); });
}

// While it waits, another listing takes its place among those that run.
void RangeJob::with_memory(uint64_t bytes, std::function<void()> next) {
  if (router_->own_loop()->now_ns() < deadline_ns_ && memory_.keep(bytes)) return next();
  memory_.reserve(bytes, &deadline_ns_, [this, next = std::move(next)](bool granted) {
    ticket_ = router_->listings()->begun(load());
    if (granted) return next();
    fail(KvCode::busy, kNoResultMemory);
    respond();
  });
  router_->listings()->ended(ticket_);
}

// As much as a part may have and the page still has room for, and one value at least. That needs
// memory for the largest value, so before waiting for that it tries whether this one is small.
void RangeJob::ask_whole(uint32_t part) {
  ScanArguments arguments = arguments_;
  arguments.limit = std::min(refill_items_, limit_ - static_cast<uint32_t>(items_.size()));
  arguments.max_bytes = std::min(part_bytes_, max_bytes_ - bytes_);
  uint64_t bytes =
      std::max(arguments.max_bytes, router_->max_key_bytes() + router_->max_value_bytes());
  memory_.trim(held_bytes_);
  arguments.whole = probed_part_ == part || memory_.keep(held_bytes_ + bytes);
  if (!arguments.whole) {
    probed_part_ = part;
    bytes = arguments.max_bytes = kProbePartBytes;
  }
  with_memory(held_bytes_ + bytes, [this, part, arguments] { ask({part}, arguments); });
}

void RangeJob::scanned(uint32_t index, Buffer result) {
  Part& part = parts_[index];
  held_bytes_ += result.size() - part.bytes.size();
  lacks_memory_ = lacks_memory_ || !memory_.keep(held_bytes_);
  if (lacks_memory_) return;
  part = Part{std::move(result), {}};
  if (!decode_scan_page(part.bytes.view(), &part.page)) return fail(KvCode::internal);
  // A part also has fewer items than its limit if some of its keys have expired.
  const bool lacks_bytes =
      part.page.items.size() < arguments_.limit && part.bytes.size() > arguments_.max_bytes / 2;
  part.may_refill = is_first_round_ && arguments_.limit < refill_items_ && !lacks_bytes;
}

void RangeJob::round_ended() {
  is_first_round_ = false;
  if (has_failed()) return respond();
  if (lacks_memory_) return restart_with_memory();
  uint32_t last_part = 0;
  std::vector<uint32_t> refills;
  const MergeEnd end = merge(&last_part, &refills);
  if (!refills.empty()) return refill(std::move(refills));
  if (end == MergeEnd::value_withheld) return ask_whole(last_part);
  const bool is_scarce = arguments_.max_bytes != first_part_bytes_;
  if (end == MergeEnd::part_exhausted && is_scarce) return restart_with_memory();
  respond();
}

void RangeJob::respond() {
  if (const auto request = request_after_split()) {
    memory_.trim(0);
    (new RangeJob(router_, *request, demand(), done_))->run(account_.get());
    delete this;
    return;
  }
  if (has_failed()) {
    items_.clear();
    more_ = false;
  }
  const Outcome outcome = conclude();
  done_->done(outcome.code, outcome.message, items_.data(), static_cast<uint32_t>(items_.size()),
              more_, outcome.age_ms);
  delete this;
}

bool RangeJob::precedes(ByteView key, ByteView other) const {
  return arguments_.reverse ? text_of(other) < text_of(key) : text_of(key) < text_of(other);
}

// Extends the page. It continues past parts that need a refill, so that one round can fetch them
// all; the page then has gaps, and must be merged again.
RangeJob::MergeEnd RangeJob::merge(uint32_t* last_part, std::vector<uint32_t>* refills) {
  struct Head {
    ByteView key;
    uint32_t part;
  };
  const auto is_later = [this](const Head& a, const Head& b) { return precedes(b.key, a.key); };
  std::vector<Head> heap;
  for (uint32_t index = 0; index < part_count(); ++index) {
    const Part& part = parts_[index];
    if (part.next < part.page.items.size()) heap.push_back({part.page.items[part.next].key, index});
  }
  std::ranges::make_heap(heap, is_later);
  const bool has_time = router_->own_loop()->now_ns() < deadline_ns_;
  more_ = true;
  while (!heap.empty()) {
    std::ranges::pop_heap(heap, is_later);
    *last_part = heap.back().part;
    heap.pop_back();
    Part& part = parts_[*last_part];
    const KvItem& item = part.page.items[part.next];
    const uint64_t size =
        item.key.size + (part.page.withheld ? arguments_.max_bytes : item.value.size);
    // A part from ask_whole() is newer than the page, and may have a key before the page's end.
    if (!items_.empty() && (items_.size() == limit_ || bytes_ + size > max_bytes_ ||
                            !precedes(items_.back().key, item.key))) {
      return MergeEnd::page_complete;
    }
    if (part.page.withheld) return MergeEnd::value_withheld;
    bytes_ += size;
    items_.push_back(item);
    if (++part.next < part.page.items.size()) {
      heap.push_back({part.page.items[part.next].key, *last_part});
      std::ranges::push_heap(heap, is_later);
    } else if (part.page.more) {
      if (items_.size() == limit_) return MergeEnd::page_complete;
      if (!part.may_refill || !has_time) return MergeEnd::part_exhausted;
      refills->push_back(*last_part);
    }
  }
  more_ = false;
  return MergeEnd::page_complete;
}

}  // namespace grey::kv

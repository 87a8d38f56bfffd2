#include "request/range.h"

#include <algorithm>

#include "layout/placement.h"
#include "layout/slots.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint32_t kWindow = 64;  // shards asked at a time
constexpr uint32_t kPartItems = 128;
// Of one shard's first answer, so that all of them together stay near twice the page that is asked
// for, however many shards there are.
constexpr uint64_t kPartBytes = 64 << 10;
constexpr uint64_t kAllPartsBytes = 8 << 20;
constexpr uint64_t kScarcePartsBytes = 512 << 10;  // of all first parts, when memory is scarce
constexpr uint64_t kProbePartBytes = 256 << 10;
constexpr uint64_t kSmallestPartBytes = 1 << 10;
constexpr uint64_t kItemBytes = 4 << 10;  // of a part for each item of the page

std::string engine_start(ByteView key) {
  std::string bound(1, static_cast<char>(kDataPrefix));
  bound.append(text_of(key));
  return bound;
}

std::string engine_end(ByteView key) {
  return key.size != 0 ? engine_start(key) : std::string(1, static_cast<char>(kDataEnd));
}

void respond_without_keys(Router* router, KvCode code, KvRangeDone* done) {
  router->count(OperationKind::scan, code);
  done->done(code, usual_message(code), nullptr, 0, false, kAgeUnknown);
}

}  // namespace

void RangeJob::start(RouterShared* shared, Router* router, Loop* loop,
                     const KvRangeRequest& request, MemoryAccount* account, KvRangeDone* done) {
  ListingQueue* queue = router->listings();
  KvCode refusal = KvCode::ok;
  if (!router->serving() || shared->draining.load()) refusal = KvCode::starting;
  if (request.limit == 0) refusal = KvCode::bad_request;
  if (queue->is_overloaded()) refusal = KvCode::busy;
  const bool empty = request.end.size != 0 && text_of(request.start) >= text_of(request.end);
  if (refusal != KvCode::ok || empty) {
    return post(loop, [router, refusal, done] { respond_without_keys(router, refusal, done); });
  }
  KvRangeRequest timed = request;  // the bounds stay valid until `done`
  if (timed.deadline_ns == 0) timed.deadline_ns = loop->now_ns() + kDefaultTimeoutNs;
  if (queue->is_open()) return run(router, timed, account, done);
  queue->wait(timed.deadline_ns,
              [router, timed, payer = Ref<MemoryAccount>::share(account), done](bool admitted) {
                if (!router->serving() || router->refusal() == KvCode::starting) {
                  return respond_without_keys(router, KvCode::starting, done);
                }
                admitted ? run(router, timed, payer.get(), done)
                         : respond_without_keys(router, KvCode::busy, done);
              });
}

void RangeJob::run(Router* router, const KvRangeRequest& request, MemoryAccount* account,
                   KvRangeDone* done) {
  const auto only = shard_of_range(request.start, request.end, router->shards());
  const uint32_t shards = only ? 1 : router->shards();
  auto* job = new RangeJob(router, router->own_loop(), only.value_or(0), shards, request, done);
  job->memory_.open(router->results(), account);
  const bool is_scarce = !job->memory_.reserve_spare(job->full_parts_bytes());
  job->ask_all(is_scarce ? std::max(kScarcePartsBytes / shards, kSmallestPartBytes) : UINT64_MAX);
}

RangeJob::RangeJob(Router* router, Loop* loop, uint32_t first_shard, uint32_t shards,
                   const KvRangeRequest& request, KvRangeDone* done)
    : router_(router),
      loop_(loop),
      done_(done),
      first_shard_(first_shard),
      limit_(request.limit),
      max_bytes_(request.max_bytes),
      consistency_(request.consistency),
      deadline_ns_(request.deadline_ns),
      start_(engine_start(request.start)),
      end_(engine_end(request.end)),
      part_bytes_(std::min(kPartBytes, kAllPartsBytes / shards) + 2 * max_bytes_ / shards),
      first_part_bytes_(std::min({max_bytes_, part_bytes_, limit_ * kItemBytes})),
      parts_(shards) {
  router_->listings()->begun();
  arguments_.limit = std::min(limit_, kPartItems + 2 * limit_ / shards);
  arguments_.reverse = request.reverse != 0;
  arguments_.keys_only = request.keys_only != 0;
  arguments_.start = view_of(start_);
  arguments_.end = view_of(end_);
}

RangeJob::~RangeJob() {
  router_->listings()->ended();
}

uint64_t RangeJob::full_parts_bytes() const {
  return std::max(first_part_bytes_ * parts_.size(), held_bytes_);
}

void RangeJob::ask_all(uint64_t max_part_bytes) {
  arguments_.max_bytes = std::min(first_part_bytes_, max_part_bytes);
  encoded_arguments_ = encode_scan_arguments(arguments_);
  ask_more();
}

void RangeJob::restart_with_memory() {
  const uint64_t bytes = full_parts_bytes();
  std::ranges::fill(parts_, Part{});
  items_.clear();
  held_bytes_ = bytes_ = asked_ = 0;
  lacks_memory_ = more_ = false;
  memory_.trim(0);
  with_memory(bytes, [this] { ask_all(UINT64_MAX); });
}

// While it waits, another listing takes its place among those that run.
void RangeJob::with_memory(uint64_t bytes, std::function<void()> next) {
  if (loop_->now_ns() < deadline_ns_ && memory_.keep(bytes)) return next();
  memory_.reserve(bytes, &deadline_ns_, [this, next = std::move(next)](bool granted) {
    router_->listings()->begun();
    if (granted) return next();
    code_ = KvCode::busy;
    message_ = kNoResultMemory;
    answer();
    delete this;
  });
  router_->listings()->ended();
}

void RangeJob::ask_more() {
  while (asked_ < parts_.size() && awaited_ < kWindow && code_ == KvCode::ok) {
    ask(asked_++, encoded_arguments_);
  }
}

void RangeJob::ask(uint32_t part, Buffer arguments) {
  auto* operation = new Operation(OperationKind::scan);
  operation->consistency = consistency_;
  operation->group = group_of_shard(first_shard_ + part);
  operation->deadline_ns = deadline_ns_;
  operation->payload = std::move(arguments);
  operation->sink = this;
  ++awaited_;
  router_->submit_internal(operation);
}

// As much as a part may have and the page still has room for, and one value at least. That needs
// memory for the largest value, so before waiting for that it tries whether this one is small.
void RangeJob::ask_whole(uint32_t part) {
  ScanArguments arguments = arguments_;
  arguments.limit = std::min(arguments_.limit, limit_ - static_cast<uint32_t>(items_.size()));
  arguments.max_bytes = std::min(part_bytes_, max_bytes_ - bytes_);
  uint64_t bytes =
      std::max(arguments.max_bytes, router_->max_key_bytes() + router_->max_value_bytes());
  memory_.trim(held_bytes_);
  arguments.whole = probed_part_ == part || memory_.keep(held_bytes_ + bytes);
  if (!arguments.whole) {
    probed_part_ = part;
    bytes = arguments.max_bytes = kProbePartBytes;
  }
  with_memory(held_bytes_ + bytes,
              [this, part, encoded = encode_scan_arguments(arguments)] { ask(part, encoded); });
}

void RangeJob::operation_done(Operation* operation) noexcept {
  --awaited_;
  steps_.add(operation->group, operation->timeline);
  if (operation->code != KvCode::ok) {
    code_ = operation->code;
    message_ = operation->message;
  } else {
    current_at_ns_ = std::min(current_at_ns_, operation->current_at_ns);
    take(&parts_[operation->group - group_of_shard(first_shard_)], std::move(operation->value));
  }
  delete operation;
  ask_more();
  if (awaited_ != 0) return;
  if (code_ == KvCode::ok && lacks_memory_) return restart_with_memory();
  if (code_ == KvCode::ok && !merge()) return;
  answer();
  delete this;
}

void RangeJob::take(Part* part, Buffer bytes) {
  held_bytes_ += bytes.size() - part->bytes.size();
  lacks_memory_ = lacks_memory_ || !memory_.keep(held_bytes_);
  if (lacks_memory_) return;
  *part = Part{std::move(bytes), {}, 0};
  if (!decode_scan_page(part->bytes.view(), &part->page)) code_ = KvCode::internal;
}

void RangeJob::answer() {
  if (code_ != KvCode::ok) {
    items_.clear();
    more_ = false;
  }
  router_->count(OperationKind::scan, code_);
  router_->slow_log()->request_ended("range", code_, steps_, router_->exact_now_ns());
  const char* message = *message_ != '\0' ? message_ : usual_message(code_);
  if (code_ == KvCode::no_quorum && consistency_ == KvConsistency::stale) {
    message =
        "cannot list all keys: a shard has no reachable replica, or its replica restarted and no "
        "leader has confirmed the end of its log. Ask another node, or save the keys with greyctl "
        "snapshot create --consistency stale";
  }
  done_->done(code_, message, items_.data(), static_cast<uint32_t>(items_.size()), more_,
              age_ms(current_at_ns_, router_->exact_now_ns()));
}

// The part whose next item comes first in the order asked for; null when all are used up.
RangeJob::Part* RangeJob::first_part() {
  Part* best = nullptr;
  for (Part& part : parts_) {
    if (part.next == part.page.items.size()) continue;
    if (!best) {
      best = &part;
      continue;
    }
    const int order =
        text_of(part.page.items[part.next].key).compare(text_of(best->page.items[best->next].key));
    if (arguments_.reverse ? order > 0 : order < 0) best = &part;
  }
  return best;
}

bool RangeJob::follows(ByteView key) const {
  if (items_.empty()) return true;
  const int order = text_of(key).compare(text_of(items_.back().key));
  return arguments_.reverse ? order < 0 : order > 0;
}

// True when the page is complete; false when it waits for parts that were asked for again.
bool RangeJob::merge() {
  while (Part* part = first_part()) {
    const KvItem& item = part->page.items[part->next];
    // A part that was asked for again shows a later moment: what it has before the page's end was
    // not there when the page passed.
    more_ = items_.size() == limit_ || !follows(item.key);
    const uint64_t size =
        item.key.size + (part->page.withheld ? arguments_.max_bytes : item.value.size);
    more_ = more_ || (bytes_ + size > max_bytes_ && !items_.empty());
    if (more_) return true;
    if (part->page.withheld) {
      ask_whole(static_cast<uint32_t>(part - parts_.data()));
      return false;
    }
    bytes_ += size;
    items_.push_back(item);
    ++part->next;
    more_ = part->next == part->page.items.size() && part->page.more;
    if (!more_) continue;
    if (items_.size() == limit_ || arguments_.max_bytes == first_part_bytes_) return true;
    restart_with_memory();
    return false;
  }
  return true;
}

}  // namespace grey::kv

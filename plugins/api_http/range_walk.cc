#include "range_walk.h"

#include <algorithm>

#include "grey/kv_folders.h"
#include "kv_exchange.h"

namespace grey::http {
namespace {

// Without it, the step that starts just before the timeout would fail on a healthy cluster, and a
// prefix delete would end with an unknown outcome.
constexpr uint64_t kLeastStepNs = 2'000'000'000;

}  // namespace

void RangeWalk::run() {
  deadline_ns_ = loop_->now_ns() + range_.timeout_ms * 1'000'000;
  start();
}

Ref<KvRanges> RangeWalk::ranges() const {
  return context_->caller ? query_interface<KvRanges>(context_->caller) : Ref<KvRanges>();
}

// While the node stops, a step that has begun still ends normally.
uint32_t RangeWalk::is_wanted() noexcept {
  return may_begin_more(0) ? 1 : 0;
}

KvRangeRequest RangeWalk::range_request(uint64_t deadline_ns) const {
  KvRangeRequest request = {};
  request.struct_size = sizeof(request);
  request.consistency = range_.consistency;
  request.start = view_of(range_.start);
  if (range_.bounded) request.end = view_of(range_.end);
  request.reverse = range_.reverse ? 1 : 0;
  request.keys_only = range_.keys_only ? 1 : 0;
  request.deadline_ns = deadline_ns;
  return request;
}

void RangeWalk::read_page(uint32_t limit, uint64_t max_bytes, uint64_t deadline_ns,
                          uint32_t entries) {
  if (range_.empty()) return page_read({}, false);
  KvRangeRequest request = range_request(deadline_ns);
  request.limit = limit;
  request.max_bytes = max_bytes;
  if (entries != 0 && context_->caller) {
    const KvFolderLevel level{view_of(range_.separator), static_cast<uint32_t>(range_.prefix_size),
                              entries};
    const auto folders = query_interface<KvFolders>(context_->caller);
    if (folders) return folders->list(&request, &level, this, this);
  }
  if (const auto service = ranges()) return service->list(&request, this, this);
  context_->kv->submit_range(loop_, &request, this);
}

void RangeWalk::done(KvCode code, const char* message, const KvItem* items, uint32_t count,
                     bool more, uint64_t age_ms) noexcept {
  note_age(code, age_ms);
  code == KvCode::ok ? page_read({items, count}, more && count > 0) : page_failed(code, message);
}

void RangeWalk::note_age(KvCode code, uint64_t age_ms) {
  const uint64_t now_ns = loop_->now_ns();
  if (age_ms_ && *age_ms_ != kAgeUnknown) *age_ms_ += (now_ns - aged_at_ns_ + 999'999) / 1'000'000;
  aged_at_ns_ = now_ns;
  if (code != KvCode::ok) return;
  age_ms_ = std::max(age_ms_.value_or(0), age_ms);  // kAgeUnknown is the greatest
}

bool RangeWalk::may_continue() const {
  const uint64_t now_ns = loop_->now_ns();
  return now_ns < deadline_ns_ && may_begin_more(now_ns);
}

uint64_t RangeWalk::step_deadline_ns() const {
  return std::max(deadline_ns_, loop_->now_ns() + kLeastStepNs);
}

Response RangeWalk::response_with_age(std::string json) const {
  Response response = json_response(200, std::move(json));
  if (range_.consistency == KvConsistency::stale) {
    response.fields += age_field(age_ms_.value_or(kAgeUnknown));
  }
  return response;
}

}  // namespace grey::http

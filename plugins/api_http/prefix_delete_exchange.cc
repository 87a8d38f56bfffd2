#include "prefix_delete_exchange.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "cursor.h"

namespace grey::http {
namespace {

constexpr uint32_t kDeleteStepKeys = 1000;
constexpr uint32_t kPagedDeleteFactor = 4;  // a delete in a page costs this much less
constexpr uint64_t kDeleteStepBytes = 256 << 10;

// The failed operation changed nothing, and may succeed later.
bool is_transient_refusal(KvCode code) {
  const int status = status_of(code);
  return status == 429 || status == 503 || status == 507;
}

// Of the failures in one step, the highest ranked is reported. An unknown outcome makes the count a
// lower bound, and a transient refusal may not be reported at all.
int report_rank(KvCode code) {
  if (code == KvCode::ok || code == KvCode::not_found) return 0;
  if (is_transient_refusal(code)) return 1;
  return code == KvCode::unknown_outcome ? 3 : 2;
}

}  // namespace

void PrefixDeleteExchange::start() {
  if (!has_room(kDeleteStepBytes)) {
    return page_failed(KvCode::busy, "request buffers are full; retry later");
  }
  range_.keys_only = true;
  read_next();
}

uint32_t PrefixDeleteExchange::step_keys() const {
  const auto service = ranges();
  const uint32_t keys =
      service ? std::min(kDeleteStepKeys, service->delete_batch_size()) : kDeleteStepKeys;
  return writes_.forms_pages() ? kPagedDeleteFactor * keys : keys;
}

void PrefixDeleteExchange::read_next() {
  read_page(step_keys(), kDeleteStepBytes, step_deadline_ns());
}

// A page is deleted even after the timeout, so that a short timeout still allows progress.
void PrefixDeleteExchange::page_read(std::span<const KvItem> items, bool more) {
  if (items.empty()) more_ = false;
  if (items.empty() || !may_begin_more(loop_->now_ns())) return respond();
  in_flight_ = std::min<size_t>(items.size(), step_keys());
  more_ = more || in_flight_ < items.size();
  items = items.first(in_flight_);
  step_end_ = text_of(items.back().key);
  range_.advance_past(step_end_);
  audit_.begin_step(more_);
  KvRequest request = {};
  request.struct_size = sizeof(request);
  request.operation = KvOperation::erase;
  request.deadline_ns = step_deadline_ns();
  uint64_t bytes = 0;
  for (const KvItem& item : items) {
    bytes += item.key.size;
    const Buffer name = Buffer::copy_of(item.key);
    request.key = name.ref();
    writes_.add(request, this);
  }
  writes_.submit();
  if (bytes > told_bytes()) hold(bytes - told_bytes());
}

void PrefixDeleteExchange::page_failed(KvCode code, const char* message) {
  failure_ = code;
  failure_message_ = message;
  respond();
}

void PrefixDeleteExchange::done(const KvResponse* response) noexcept {
  const KvCode code = response->code;
  audit_.count(code);
  if (report_rank(code) > report_rank(failure_)) {
    failure_ = code;
    failure_message_ = response->message;
  }
  if (--in_flight_ > 0) return;
  if (failure_ == KvCode::ok) deleted_until_ = std::move(step_end_);
  failure_ == KvCode::ok&& more_&& may_continue() ? read_next() : respond();
}

void PrefixDeleteExchange::respond() {
  audit_.end(failure_ == KvCode::ok && !more_);
  const uint64_t deleted = audit_.deleted();
  // A retryable error would claim that nothing changed. If it lasts, the next request gets it.
  if (deleted > 0 && is_transient_refusal(failure_)) {
    failure_ = KvCode::ok;
    more_ = true;
  }
  const int status = status_of(failure_);
  boost::json::object document;
  if (failure_ != KvCode::ok) {
    // The service's message is about one key, and may say that nothing was written.
    const std::string progress = "stopped after deleting " + std::to_string(deleted) +
                                 (deleted == 1 ? " key" : " keys") + "; the next step failed: ";
    document.emplace("error", error_object(status, code_text(failure_),
                                           (deleted > 0 ? progress : "") + failure_message_));
  }
  document.emplace("deleted", deleted);
  const bool more = more_ || failure_ != KvCode::ok;
  document.emplace("more", more);
  if (more && !deleted_until_.empty()) {
    document.emplace("next", encode_cursor(range_.fingerprint, deleted_until_));
  }
  if (range_.warning) document.emplace("warning", range_.warning);
  finish(json_response(status, boost::json::serialize(document) + "\n"));
}

}  // namespace grey::http

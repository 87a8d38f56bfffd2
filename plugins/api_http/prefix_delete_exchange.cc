#include "prefix_delete_exchange.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

namespace grey::http {
namespace {

constexpr uint32_t kDeleteStepKeys = 1000;
constexpr uint64_t kDeleteStepBytes = 256 << 10;

}  // namespace

void PrefixDeleteExchange::start() {
  if (!has_room(kDeleteStepBytes)) {
    return page_failed(KvCode::busy, "request buffers are full; retry later");
  }
  range_.keys_only = true;
  read_next();
}

void PrefixDeleteExchange::read_next() {
  read_page(kDeleteStepKeys, kDeleteStepBytes, step_deadline_ns());
}

// A page is deleted even after the timeout, so that every request makes progress.
void PrefixDeleteExchange::page_read(std::span<const KvItem> items, bool more) {
  if (items.empty()) more_ = false;
  if (items.empty() || !may_begin_more(loop_->now_ns())) return respond();
  more_ = more;
  in_flight_ = items.size();
  range_.advance_past(text_of(items.back().key));
  KvRequest request = {};
  request.struct_size = sizeof(request);
  request.operation = KvOperation::erase;
  request.deadline_ns = step_deadline_ns();
  uint64_t bytes = 0;
  for (const KvItem& item : items) {
    bytes += item.key.size;
    const Buffer name = Buffer::copy_of(item.key);
    request.key = name.ref();
    context_->kv->submit(loop_, &request, this);
  }
  if (bytes > told_bytes()) hold(bytes - told_bytes());
}

void PrefixDeleteExchange::page_failed(KvCode code, const char* message) {
  failure_ = code;
  failure_message_ = message;
  respond();
}

void PrefixDeleteExchange::done(const KvResponse* response) noexcept {
  const KvCode code = response->code;
  if (code == KvCode::ok) ++deleted_;
  const bool failed = code != KvCode::ok && code != KvCode::not_found;
  // An unknown outcome takes precedence, because it makes the count a lower bound.
  if (failed && (failure_ == KvCode::ok || code == KvCode::unknown_outcome)) {
    failure_ = code;
    failure_message_ = response->message;
  }
  if (--in_flight_ > 0) return;
  failure_ == KvCode::ok&& more_&& may_continue() ? read_next() : respond();
}

void PrefixDeleteExchange::respond() {
  const int status = status_of(failure_);
  boost::json::object document;
  if (failure_ != KvCode::ok) {
    // The service's message is about one key, and may say that nothing was written.
    const std::string progress = "stopped after deleting " + std::to_string(deleted_) +
                                 (deleted_ == 1 ? " key" : " keys") + "; the next step failed: ";
    document.emplace("error", error_object(status, code_text(failure_),
                                           (deleted_ > 0 ? progress : "") + failure_message_));
  }
  document.emplace("deleted", deleted_);
  document.emplace("more", more_ || failure_ != KvCode::ok);
  finish(json_response(status, boost::json::serialize(document) + "\n"));
}

}  // namespace grey::http

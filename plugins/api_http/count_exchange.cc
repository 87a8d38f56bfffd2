#include "count_exchange.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "cursor.h"

namespace grey::http {
namespace {

constexpr uint32_t kCountStepKeys = 10'000;
constexpr uint64_t kCountStepBytes = 1 << 20;

}  // namespace

void CountExchange::start() {
  range_.keys_only = true;
  read_next();
}

void CountExchange::read_next() {
  const auto service = ranges();
  if (!service || range_.empty()) {
    return read_page(kCountStepKeys, kCountStepBytes, step_deadline_ns());
  }
  const KvRangeRequest request = range_request(step_deadline_ns());
  service->count(&request, this, this);
}

void CountExchange::counted(const KvCount* count) noexcept {
  note_age(count->code, count->age_ms);
  if (count->code != KvCode::ok) return page_failed(count->code, count->message);
  add(count->keys, text_of(count->last));
}

void CountExchange::page_read(std::span<const KvItem> items, bool more) {
  add(items.size(), more ? text_of(items.back().key) : "");
}

void CountExchange::add(uint64_t keys, std::string_view last) {
  count_ += keys;
  if (last.empty()) return respond(false);
  last_key_ = last;
  range_.advance_past(last_key_);
  may_continue() ? read_next() : respond(true);
}

// After progress, the client gets a partial count. A lasting failure shows when it continues.
void CountExchange::page_failed(KvCode code, const char* message) {
  !last_key_.empty() ? respond(true) : finish(kv_error_response(code, message));
}

void CountExchange::respond(bool more) {
  boost::json::object document;
  document.emplace("count", count_);
  if (more) document.emplace("next", encode_cursor(range_.fingerprint, last_key_));
  if (range_.warning) document.emplace("warning", range_.warning);
  finish(response_with_age(boost::json::serialize(document) + "\n"));
}

}  // namespace grey::http

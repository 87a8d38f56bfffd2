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
  read_page(kCountStepKeys, kCountStepBytes, step_deadline_ns());
}

void CountExchange::page_read(std::span<const KvItem> items, bool more) {
  count_ += items.size();
  if (!more) return respond(false);
  last_key_ = text_of(items.back().key);
  range_.advance_past(last_key_);
  may_continue() ? read_next() : respond(true);
}

// After progress, the client gets a partial count. A lasting failure shows when it continues.
void CountExchange::page_failed(KvCode code, const char* message) {
  count_ > 0 ? respond(true) : finish(kv_error_response(code, message));
}

void CountExchange::respond(bool more) {
  boost::json::object document;
  document.emplace("count", count_);
  if (more) document.emplace("next", encode_cursor(range_.fingerprint, last_key_));
  finish(response_with_age(boost::json::serialize(document) + "\n"));
}

}  // namespace grey::http

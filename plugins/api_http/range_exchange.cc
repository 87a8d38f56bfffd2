#include "range_exchange.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "cursor.h"
#include "grey/common/base64.h"
#include "grey/common/text.h"
#include "json_text.h"

namespace grey::http {
namespace {

constexpr uint64_t kMaxPageBytes = 8 << 20;
// A read that runs into a large group is wasted after the group's first key. With a separator,
// reads therefore start small, and grow only while they yield many entries.
constexpr uint32_t kSmallestRead = 16;
constexpr uint32_t kReadGrowth = 4;

}  // namespace

void RangeExchange::start() {
  if (range_.separator.empty()) return read_page(range_.limit, kMaxPageBytes, deadline_ns());
  read_page(kSmallestRead, kMaxPageBytes, step_deadline_ns());
}

void RangeExchange::page_read(std::span<const KvItem> items, bool more) {
  const uint32_t entries_before = entries_;
  const uint64_t bytes_before = bytes_;
  for (const KvItem& item : items) {
    if (!add(item)) return respond(true);
  }
  if (!more || range_.separator.empty() || !may_continue()) return respond(more);
  hold(bytes_ - bytes_before);
  range_.advance_past(last_);
  // One entry beyond the limit shows whether there is a next page.
  const uint32_t wanted =
      std::min(kReadGrowth * (entries_ - entries_before), range_.limit - entries_ + 1);
  read_page(std::max(wanted, kSmallestRead), kMaxPageBytes, step_deadline_ns());
}

// After progress, the client gets a short page. A lasting failure shows on the next one.
void RangeExchange::page_failed(KvCode code, const char* message) {
  entries_ > 0 ? respond(true) : finish(kv_error_response(code, message));
}

bool RangeExchange::add(const KvItem& item) {
  const std::string_view name = text_of(item.key);
  const std::string_view group = range_.group_of(name);
  if (!group.empty() && group == last_) return true;
  const uint64_t size = group.empty() ? item.key.size + item.value.size : group.size();
  if (entries_ == range_.limit || (entries_ > 0 && bytes_ + size > kMaxPageBytes)) return false;
  ++entries_;
  bytes_ += size;
  last_ = group.empty() ? name : group;
  if (group.empty()) {
    boost::json::object fields;
    add_bytes(&fields, "key", name);
    if (!range_.keys_only) add_bytes(&fields, "value", text_of(item.value));
    fields.emplace("revision", std::to_string(item.revision));
    add_ttl(&fields, item.expires_ms);
    items_.push_back(std::move(fields));
  } else if (is_utf8(group)) {
    groups_.emplace_back(last_);
  } else {
    binary_groups_.emplace_back(to_base64(group));
  }
  return true;
}

void RangeExchange::respond(bool more) {
  boost::json::object document;
  document.emplace("items", std::move(items_));
  if (!range_.separator.empty()) document.emplace("prefixes", std::move(groups_));
  if (!binary_groups_.empty()) document.emplace("prefixes_base64", std::move(binary_groups_));
  if (more) document.emplace("next", encode_cursor(range_.fingerprint, last_));
  finish_read(response_with_age(boost::json::serialize(document) + "\n"));
}

}  // namespace grey::http

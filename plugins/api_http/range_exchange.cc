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
// Escapes can make a page's text much larger than its values.
constexpr uint64_t kMaxPageTextBytes = 2 * kMaxPageBytes;
constexpr uint64_t kItemTextBytes = 128;  // beside its key and value
// Unless the service skips groups, a read that runs into a large one is wasted after its first key.
// Such reads therefore start small, and grow only while they yield many entries.
constexpr uint32_t kSmallestRead = 16;
constexpr uint32_t kReadGrowth = 4;
constexpr uint64_t kSmallestReadBytes = 64 << 10;

}  // namespace

void RangeExchange::start() {
  if (range_.separator.empty()) return read_page(range_.limit, kMaxPageBytes, deadline_ns());
  read_level(0);
}

void RangeExchange::read_level(uint32_t yield) {
  // One entry beyond the limit shows whether there is a next page.
  const uint32_t entries = range_.limit - entries_ + 1;
  const uint32_t keys = std::max(std::min(kReadGrowth * yield, entries), kSmallestRead);
  const uint64_t bytes = kMaxPageBytes - std::min(bytes_, kMaxPageBytes - kSmallestReadBytes);
  read_page(keys, bytes, step_deadline_ns(), entries);
}

void RangeExchange::page_read(std::span<const KvItem> items, bool more) {
  const uint32_t entries_before = entries_;
  for (const KvItem& item : items) {
    if (!add(item)) return page_failed(KvCode::busy, "response buffers are full; retry later");
  }
  if (!more || range_.separator.empty() || !may_continue()) return respond(more);
  hold(std::max<uint64_t>(bytes_, text_.size()) - told_bytes());
  range_.advance_past(last_);
  read_level(entries_ - entries_before);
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
  if (group.empty() && !append_item(item)) return false;
  ++entries_;
  bytes_ += size;
  last_ = group.empty() ? name : group;
  if (group.empty()) return true;
  is_utf8(group) ? groups_.emplace_back(last_) : binary_groups_.emplace_back(to_base64(group));
  return true;
}

bool RangeExchange::append_item(const KvItem& item) {
  const BytesMember name("key", text_of(item.key));
  const BytesMember value("value", text_of(item.value));
  const uint64_t size = text_.size() + name.size() + value.size() + kItemTextBytes;
  if ((entries_ > 0 && size > kMaxPageTextBytes) ||
      !has_room(size - std::min(size, told_bytes()))) {
    return false;
  }
  text_.reserve(size + 2 * item.key.size);  // with space for the cursor
  text_.append(text_.back() == '[' ? "{" : ",{");
  name.append_to(&text_);
  if (!range_.keys_only) value.append_to(&text_.append(","));
  text_.append(version_members(item.revision, item.expires_ms)).append("}");
  return true;
}

void RangeExchange::respond(bool more) {
  text_.append("]");
  if (!range_.separator.empty()) {
    text_.append(R"(,"prefixes":)").append(boost::json::serialize(groups_));
  }
  if (!binary_groups_.empty()) {
    text_.append(R"(,"prefixes_base64":)").append(boost::json::serialize(binary_groups_));
  }
  if (more)
    text_.append(R"(,"next":)").append(json_string(encode_cursor(range_.fingerprint, last_)));
  if (range_.warning) text_.append(R"(,"warning":)").append(json_string(range_.warning));
  groups_ = {};
  binary_groups_ = {};
  finish(response_with_age(std::move(text_.append("}\n"))));
}

}  // namespace grey::http

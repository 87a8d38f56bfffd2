#include "watch_memory.h"

#include <boost/json/serialize.hpp>

#include "json_text.h"
#include "lease_id.h"

namespace grey::http {
namespace {

// The cache only has to last while one round of events is offered to all watchers.
constexpr uint64_t kEventCacheBytes = 2 << 20;
// An event's JSON without its key and value, or its entry in the cache.
constexpr uint64_t kEventOverheadBytes = 96;

// A comma, and then the member as add_bytes() makes it.
std::string bytes_member(std::string_view name, ByteView bytes) {
  boost::json::object object;
  add_bytes(&object, name, text_of(bytes));
  std::string text = boost::json::serialize(object);
  text.front() = ',';
  text.pop_back();
  return text;
}

size_t value_hash(const KvEvent& event) {
  return std::hash<std::string_view>()(text_of(event.value));
}

}  // namespace

// Streams release their buffers on the loop, so the count needs no atomics.
class WatchMemory::SharedValue final : public Object {
 public:
  SharedValue(std::shared_ptr<WatchMemory> memory, const KvEvent& event)
      : memory_(std::move(memory)),
        entry_(memory_->large_values_.emplace(ValueId(event.revision, string_of(event.key)), this)),
        text_(bytes_member("value", event.value)),
        hash_(value_hash(event)),
        serial_(event.serial) {
    text_.shrink_to_fit();
    memory_->charge(0, text_.size());
  }

  // A transaction can write several values to one key with one revision.
  bool matches(const KvEvent& event) {
    if (event.serial != serial_ && value_hash(event) != hash_) return false;
    serial_ = event.serial;
    return true;
  }
  Buffer share() { return Buffer(BufferRef{view_of(text_).data, text_.size(), this}); }

  Object* query(const char* /*interface_id*/) noexcept override { return nullptr; }
  void retain() noexcept override { ++references_; }
  void release() noexcept override {
    if (--references_ != 0) return;
    memory_->charge(text_.size(), 0);
    memory_->large_values_.erase(entry_);
    delete this;
  }

 private:
  const std::shared_ptr<WatchMemory> memory_;
  const SharedValues::iterator entry_;
  std::string text_;
  const size_t hash_;
  uint64_t serial_;
  uint64_t references_ = 0;
};

void WatchMemory::charge(uint64_t from, uint64_t to) {
  if (from == to) return;
  used_bytes_ = used_bytes_ - from + to;
  if (client_memory_ == nullptr) return;
  if (!account_) account_ = Ref<MemoryAccount>::adopt(client_memory_->open_account(loop_));
  const ConnectionLoad load{.bytes = used_bytes_};
  account_->report(&load);
}

uint64_t WatchMemory::cost_of(const KvEvent& event) {
  const bool is_shared = is_large(event) && find_value(event);
  return kEventOverheadBytes + event.key.size + (is_shared ? 0 : event.value.size);
}

const std::string& WatchMemory::small_event(const KvEvent& event) {
  if (const auto found = small_events_.find(event.serial); found != small_events_.end()) {
    return found->second;
  }
  if (small_event_bytes_ > kEventCacheBytes) {
    small_events_.clear();
    small_event_bytes_ = 0;
  }
  std::string text = event_head(event);
  if (event.type == KvEventType::put) text += bytes_member("value", event.value);
  text += event_tail(event);
  small_event_bytes_ += kEventOverheadBytes + text.capacity();
  return small_events_.emplace(event.serial, std::move(text)).first->second;
}

Buffer WatchMemory::large_value(const KvEvent& event) {
  SharedValue* value = find_value(event);
  return (value ? value : new SharedValue(shared_from_this(), event))->share();
}

WatchMemory::SharedValue* WatchMemory::find_value(const KvEvent& event) {
  const auto [first, last] = large_values_.equal_range({event.revision, string_of(event.key)});
  for (auto entry = first; entry != last; ++entry) {
    if (entry->second->matches(event)) return entry->second;
  }
  return nullptr;
}

std::string event_head(const KvEvent& event) {
  const char* type = "expired";
  if (event.type == KvEventType::put) type = "put";
  if (event.type == KvEventType::erase) type = "delete";
  return std::string(R"({"type":")") + type + '"' + bytes_member("key", event.key);
}

std::string event_tail(const KvEvent& event) {
  std::string text = R"(,"revision":")" + std::to_string(event.revision) + '"';
  if (event.ttl_ms != 0) text += R"(,"ttl":")" + std::to_string(event.ttl_ms) + R"(ms")";
  if (!is_null_lease(event.lease)) text += R"(,"lease":")" + hex_text(event.lease) + '"';
  return text + '}';
}

}  // namespace grey::http

// The memory that the watch streams of one event loop share: a budget for unsent output, and the
// JSON of recent events, which is encoded once for all watchers.
#ifndef GREY_PLUGINS_API_HTTP_WATCH_MEMORY_H_
#define GREY_PLUGINS_API_HTTP_WATCH_MEMORY_H_

#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/ref.h"
#include "grey/kv_watch.h"
#include "grey/memory_account.h"

namespace grey::http {

// Owned by a shared_ptr, and used only on its loop.
class WatchMemory : public std::enable_shared_from_this<WatchMemory> {
 public:
  // What it holds also counts against the loop's client memory, if there is one.
  explicit WatchMemory(uint64_t limit_bytes, ClientMemory* client_memory = nullptr,
                       Loop* loop = nullptr)
      : limit_bytes_(limit_bytes), client_memory_(client_memory), loop_(loop) {}

  uint64_t limit_bytes() const { return limit_bytes_; }
  uint64_t used_bytes() const { return used_bytes_; }
  // A stream that held `from` bytes now holds `to`.
  void charge(uint64_t from, uint64_t to);

  // Whether streams share the event's value instead of copying it.
  static bool is_large(const KvEvent& event) { return event.value.size >= kLargeValueBytes; }
  // Roughly the memory that one more watcher needs to queue the event.
  uint64_t cost_of(const KvEvent& event);
  // The JSON object of an event that is not large. Valid until the next call.
  const std::string& small_event(const KvEvent& event);
  // The "value" member of a large event. It counts once against the budget while any stream has it.
  Buffer large_value(const KvEvent& event);

 private:
  class SharedValue;
  // The revision and the key. Watchers that read the history separately get different serials.
  using ValueId = std::pair<uint64_t, std::string>;
  using SharedValues = std::multimap<ValueId, SharedValue*>;

  static constexpr uint64_t kLargeValueBytes = 16 << 10;

  SharedValue* find_value(const KvEvent& event);

  const uint64_t limit_bytes_;
  ClientMemory* const client_memory_;
  Loop* const loop_;
  Ref<MemoryAccount> account_;  // from the first charge
  uint64_t used_bytes_ = 0;
  std::unordered_map<uint64_t, std::string> small_events_;  // by serial
  uint64_t small_event_bytes_ = 0;
  SharedValues large_values_;
};

// The JSON of an event before and after its "value" member.
std::string event_head(const KvEvent& event);
std::string event_tail(const KvEvent& event);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_WATCH_MEMORY_H_

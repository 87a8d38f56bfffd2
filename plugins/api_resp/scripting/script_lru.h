// A bounded set of scripts that evicts the least recently used, approximately: a use only marks a
// script, and eviction gives a marked one a second chance.
#ifndef GREY_PLUGINS_API_RESP_SCRIPT_LRU_H_
#define GREY_PLUGINS_API_RESP_SCRIPT_LRU_H_

#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "scripting/script.h"

namespace grey::resp {

class ScriptLru {
 public:
  using Entry = std::shared_ptr<const Script>;

  static constexpr size_t kMaxCount = 10'000;

  explicit ScriptLru(uint64_t max_bytes) : max_bytes_(max_bytes) {}

  // Both count as a use of a known script. The const methods may run concurrently.
  Entry find(std::string_view sha1) const;
  void add(Entry script);
  void erase(std::string_view sha1);
  void clear();

  size_t count() const { return order_.size(); }
  uint64_t bytes() const { return bytes_; }  // of the sources

 private:
  struct Slot {
    explicit Slot(Entry entry) : script(std::move(entry)) {}

    const Entry script;
    mutable std::atomic<bool> is_used{false};
  };

  void evict_one();

  const uint64_t max_bytes_;
  std::list<Slot> order_;  // the next candidate for eviction first
  std::unordered_map<std::string_view, std::list<Slot>::iterator> by_sha1_;
  uint64_t bytes_ = 0;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_SCRIPT_LRU_H_

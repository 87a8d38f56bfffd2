// The scripts that EVALSHA can name, and their exchange between nodes. Those of SCRIPT LOAD are
// kept apart from those of EVAL, which therefore cannot evict them.
#ifndef GREY_PLUGINS_API_RESP_SCRIPT_CACHE_H_
#define GREY_PLUGINS_API_RESP_SCRIPT_CACHE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "context.h"
#include "grey/common/striped_mutex.h"
#include "grey/glue/limit_gauge.h"
#include "grey/glue/memory_share.h"
#include "scripting/script.h"
#include "scripting/script_lru.h"

namespace grey::resp {

// Of the sources of each origin on one node.
inline uint64_t script_cache_limit(ConfigView* config) {
  return memory_share(config, {32, 4 << 20, 64 << 20});
}

// Any thread. `loop` is the current one, and each `done` runs once on it, possibly before the call
// returns. Hashes are in lower case.
class ScriptCache {
 public:
  using Entry = std::shared_ptr<const Script>;

  // Of one fetch. Scripts beyond these limits stay missing.
  static constexpr size_t kMaxFetchCount = 1000;
  static constexpr size_t kMaxFetchBytes = 2 << 20;

  explicit ScriptCache(Context* context);

  Entry find(const std::string& sha1) const;
  // For EVAL.
  void add(Entry script);
  // For SCRIPT LOAD: adds the script on all nodes.
  void share(Loop* loop, const Entry& script, std::function<void()> done);
  // Asks the other nodes for those that are missing here, and adds them.
  void fetch(Loop* loop, std::vector<std::string> sha1s, std::function<void()> done);
  // Empties the caches of all nodes.
  void flush(Loop* loop, std::function<void()> done);
  size_t count() const;
  uint64_t bytes() const;

 private:
  enum class Origin : char { eval = 0, load = 1 };
  struct Fetch {
    std::vector<std::string> wanted;  // sorted
    bool with_origin = false;
    uint64_t flushes = 0;  // when it began
  };

  void load(Entry script);
  void add_locked(Entry script, Origin origin);
  void export_usage() const;
  void clear();
  std::string answer_fetch(std::string_view request, bool with_origin) const;
  void add_fetched(std::string_view reply, const Fetch& fetch);

  Context* const context_;
  const LimitGauge count_limit_;
  const LimitGauge byte_limit_;
  mutable StripedMutex mutex_;  // guards the rest
  ScriptLru loaded_;
  ScriptLru evaluated_;  // none that is loaded
  uint64_t flushes_ = 0;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_SCRIPT_CACHE_H_

// SCAN and KEYS: keys in order over all shards, a page at a time.
#ifndef GREY_PLUGINS_API_RESP_KEY_WALK_H_
#define GREY_PLUGINS_API_RESP_KEY_WALK_H_

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "context.h"
#include "work.h"

namespace grey::resp {

class KeyWalk final : public Work {
 public:
  struct Options {
    std::string pattern = "*";
    std::string start;         // the first key that may come
    uint32_t page_keys = 100;  // looked at in one go
    bool whole = false;        // KEYS: to the end, and without a cursor
    std::string owner;         // the identity that may use the cursor
    bool stale = false;
    bool none = false;  // nothing is of the type asked for
  };
  KeyWalk(Context* context, Login login, Loop* loop, uint32_t protocol, Options options);

  void begin(std::function<void()> done) override;

 private:
  void ask();
  void page(KvCode code, const char* message, std::span<const KvItem> items, bool more);
  void finish(bool more);

  Context* context_;
  const Login login_;
  Loop* loop_;
  Options options_;
  std::string end_;  // behind all keys that begin as the pattern does; empty: there is none
  std::function<void()> done_;
  std::vector<std::string> found_;
  uint64_t bytes_ = 0;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_KEY_WALK_H_

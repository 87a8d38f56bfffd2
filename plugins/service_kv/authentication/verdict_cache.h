// The latest verdicts by token hash, within a fixed amount of memory. Not thread-safe.
#ifndef GREY_SERVICE_KV_AUTHENTICATION_VERDICT_CACHE_H_
#define GREY_SERVICE_KV_AUTHENTICATION_VERDICT_CACHE_H_

#include <list>
#include <map>
#include <utility>

#include "authentication/verdict.h"
#include "layout/access_rules.h"

namespace grey::kv {

// Accepted tokens have their own space, so that a flood of bad ones cannot evict them. Within each
// space the oldest verdict is evicted first; a token in use gets a new one every minute.
class VerdictCache {
 public:
  static constexpr size_t kAcceptedBytes = 16 << 20;
  static constexpr size_t kRefusedBytes = 1 << 20;

  // Null if there is none. The verdict may be due for a recheck.
  VerdictPtr find(const TokenHash& token) const;
  void store(const TokenHash& token, VerdictPtr verdict);
  size_t bytes() const { return accepted_.bytes + refused_.bytes; }

 private:
  using Entries = std::list<std::pair<TokenHash, VerdictPtr>>;
  struct Space {
    size_t limit_bytes;
    size_t bytes = 0;
    Entries entries = {};  // oldest first
  };

  Space& space_of(const Verdict& verdict) { return verdict.is_accepted() ? accepted_ : refused_; }
  void erase(Entries::iterator entry);

  Space accepted_{kAcceptedBytes};
  Space refused_{kRefusedBytes};
  std::map<TokenHash, Entries::iterator> index_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_AUTHENTICATION_VERDICT_CACHE_H_

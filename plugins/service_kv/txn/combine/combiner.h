// Queues the contended transactions that reach a loop, and commits those that conflict in batches.
// It stores nothing and needs no exclusive role.
#ifndef GREY_SERVICE_KV_TXN_COMBINE_COMBINER_H_
#define GREY_SERVICE_KV_TXN_COMBINE_COMBINER_H_

#include <cstddef>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "txn/combine/batch.h"

namespace grey::kv {

// The option `shared_commits`.
enum class SharedCommits { same_home, any_home, none };

// The keys of a set of members.
class BatchClaims {
 public:
  void add(const BatchMember& member);
  void remove(const BatchMember& member);
  bool block(const BatchMember& member) const;
  // For a member of the set: how many, itself included, want the most contended key that it would
  // lock if it committed by itself.
  size_t contenders(const BatchMember& member) const;

 private:
  struct Users {
    size_t all = 0;
    size_t writers = 0;
  };

  std::unordered_map<size_t, Users> keys_;  // by hash; a collision only causes a wait
};

// Takes at most `most` batches from the queue. Conflicts connect the members of each, and they have
// one home unless `sharing` is any_home. A batch takes no key from a member that is older than its
// own oldest, which could otherwise starve.
std::vector<BatchMembers> form_batches(BatchMembers* queue, const BatchClaims& running, size_t most,
                                       SharedCommits sharing);

// Gives each router a combiner. With SharedCommits::none, they refuse every request and
// TxnShared::hot_keys stays null.
void make_combiners(RouterShared* shared);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_COMBINE_COMBINER_H_

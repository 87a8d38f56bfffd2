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

// The keys of the batches in progress.
class BatchClaims {
 public:
  void add(const BatchMembers& members);
  void remove(const BatchMembers& members);
  bool block(const BatchMember& member) const;

 private:
  struct Users {
    size_t all = 0;
    size_t writers = 0;
  };

  std::unordered_map<size_t, Users> keys_;  // by hash; a collision only causes a wait
};

// Takes at most `most` batches from the queue. Conflicts connect the members of each, and none
// starts while its oldest member is blocked, which could otherwise starve.
std::vector<BatchMembers> form_batches(BatchMembers* queue, const BatchClaims& running,
                                       size_t most);

// Gives each router a combiner.
void make_combiners(RouterShared* shared);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_COMBINE_COMBINER_H_

// The large batches of events that the watches of one loop have yet to send. Each is encoded once,
// and charged once, however many clients get it.
//
// They may take half of the loop's client memory, and one batch more. Beyond that, watches pause
// and later read the events from the keyspace's history.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_SHARED_EVENTS_H_
#define GREY_PLUGINS_API_ETCD_CALLS_SHARED_EVENTS_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "grey/glue/ref.h"
#include "grey/memory_account.h"

namespace grey::etcd {

// On its loop. It outlives the batches.
class SharedEvents {
 public:
  // The parts of the responses that do not depend on the watch.
  using Fragments = std::vector<std::string>;

  // On any thread. The arguments outlive it.
  SharedEvents(ClientMemory* memory, Loop* loop) : memory_(memory), loop_(loop) {}

  // Null unless a stream still holds the batch.
  std::shared_ptr<const Fragments> find(const std::string& id) const;
  bool is_full() const { return bytes_ != 0 && bytes_ >= limit_bytes(); }
  // The id must be new.
  std::shared_ptr<const Fragments> add(std::string id, Fragments fragments);

  // Only while it is full. Calls `resume` once, when a batch of this size is likely to fit. That
  // can be inside any stream's callback, so it must not send or end anything. It returns false
  // if it no longer needs the memory.
  void wait(uint64_t bytes, std::function<bool()> resume);
  // Resumes those that fit. A resumed watch may not use its turn, so the waiting ones repeat this.
  void resume_waiters();
  // Whether clients that hold batches without reading them should be disconnected.
  bool is_scarce() const { return is_full() || (bytes_ != 0 && account_->starves_others() != 0); }

 private:
  struct Batch;
  struct Waiter {
    uint64_t bytes;
    std::function<bool()> resume;
  };
  using Batches = std::map<std::string, std::weak_ptr<const Fragments>>;  // by id

  uint64_t limit_bytes() const { return account_->limit_bytes() / 2; }
  void set_bytes(uint64_t bytes);

  ClientMemory* const memory_;
  Loop* const loop_;
  Ref<MemoryAccount> account_;  // from the first batch
  Batches batches_;
  uint64_t bytes_ = 0;
  std::deque<Waiter> waiters_;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_SHARED_EVENTS_H_

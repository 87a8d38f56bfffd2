// Counts a state machine's engine calls in flight, so that it is not destroyed before they end.
#ifndef GREY_SERVICE_KV_ENGINE_CALLS_H_
#define GREY_SERVICE_KV_ENGINE_CALLS_H_

#include <cassert>
#include <cstdint>
#include <utility>

#include "grey/plugin.h"
#include "grey/storage.h"

namespace grey::kv {

// On the group's loop. `loop` and `storage` outlive it.
class EngineCalls {
 public:
  EngineCalls(Loop* loop, Storage* storage, uint32_t partition)
      : loop_(loop), storage_(storage), partition_(partition) {}
  EngineCalls(const EngineCalls&) = delete;
  EngineCalls& operator=(const EngineCalls&) = delete;
  ~EngineCalls() { assert(in_flight_ == 0); }

  Loop* loop() const { return loop_; }
  Storage* storage() const { return storage_; }
  uint32_t partition() const { return partition_; }

  void begin() { ++in_flight_; }
  // Returns false after close(). The machine may then be destroyed already.
  [[nodiscard]] bool end() {
    if (--in_flight_ != 0 || !close_done_) return !closed_;
    std::exchange(close_done_, nullptr)->complete(ok_status());
    return false;
  }

  // Completes `done` when no call is in flight, possibly before it returns.
  void close(Completion* done) {
    closed_ = true;
    if (in_flight_ == 0) return done->complete(ok_status());
    close_done_ = done;
  }

 private:
  Loop* const loop_;
  Storage* const storage_;
  const uint32_t partition_;
  uint32_t in_flight_ = 0;
  bool closed_ = false;
  Completion* close_done_ = nullptr;
};

// How soon a call is repeated that the engine refused as busy.
inline constexpr uint64_t kEngineBusyRetryNs = 2'000'000;

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ENGINE_CALLS_H_

// Limits the keyspace requests of one kind that one client has in the service, so that a flood of
// expensive ones waits here and not in the queues that all clients share.
//
// A request's cost is known only after its first attempt. The window of first attempts starts at
// one, and doubles with each round. It is halved when one proves to be large, fails or is slow.
#ifndef GREY_SERVICE_KV_ACCESS_CALL_WINDOW_H_
#define GREY_SERVICE_KV_ACCESS_CALL_WINDOW_H_

#include <cstdint>

namespace grey::kv {

// On its client's loop. It outlives its calls.
class CallWindow {
 public:
  static constexpr uint32_t kMaxFirstAttempts = 4096;
  static constexpr uint32_t kMaxLargeCalls = 16;

  // How a call has ended.
  enum class Ending { prompt, slow, large, overloaded, unavailable };

  // The window owns its fields.
  struct Call {
    // It has a place, and leave() must follow later. `previous` has made that free.
    virtual void entered(Ending previous) = 0;

    Call* next_waiting = nullptr;
    bool is_large = false;

   protected:
    ~Call() = default;
  };

  CallWindow() = default;
  // A window that neither grows nor shrinks.
  explicit CallWindow(uint32_t size) : window_(size), is_fixed_(true) {}

  // False: it waits, and entered() follows.
  bool try_enter(Call* call);
  // Its first attempt has shown that it needs much memory or work. Repeating this is harmless.
  void mark_large(Call* call);
  // A large call that ends as `prompt` or `slow` counts as `large`.
  void leave(Call* call, Ending ending);

 private:
  bool has_place() const { return first_attempts_ < window_ && large_calls_ < kMaxLargeCalls; }
  void shrink() { window_ -= is_fixed_ ? 0 : window_ / 2; }
  void admit_waiting(Ending previous);

  uint32_t window_ = 1;
  bool is_fixed_ = false;
  uint32_t first_attempts_ = 0;
  uint32_t large_calls_ = 0;
  Call* oldest_ = nullptr;  // of those that wait
  Call* newest_ = nullptr;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_CALL_WINDOW_H_

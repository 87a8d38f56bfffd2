// Measures the stored values that a transaction's appends and touches would write again.
#ifndef GREY_SERVICE_KV_REQUEST_REWRITE_PROBE_H_
#define GREY_SERVICE_KV_REQUEST_REWRITE_PROBE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "request/internal_calls.h"

namespace grey::kv {

// The distinct keys that a command rewrites, in either branch. They point into the command.
std::vector<ByteView> rewritten_keys(ByteView command);

// On the group's loop.
class RewriteProbe : public std::enable_shared_from_this<RewriteProbe> {
 public:
  // `write` must rewrite a key. `ended` is called once, later, even if the probe has been released.
  static std::shared_ptr<RewriteProbe> start(InternalCalls* calls, const Operation& write,
                                             std::function<void()> ended);
  RewriteProbe(InternalCalls* calls, const Operation& write, std::function<void()> ended);

  [[nodiscard]] bool has_ended() const { return reading_ == 0; }
  // A key that could not be read counts as missing.
  [[nodiscard]] uint64_t bytes() const { return bytes_; }

 private:
  void read_next();

  InternalCalls* const calls_;
  const Buffer command_;
  const uint32_t group_;
  const uint64_t deadline_ns_;
  const std::function<void()> ended_;
  std::vector<ByteView> unread_keys_;
  uint32_t reading_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_REWRITE_PROBE_H_

// A stack for the calling thread's fatal signal handler, so that a stack overflow can be reported.
#ifndef GREY_KERNEL_HOST_SIGNAL_STACK_H_
#define GREY_KERNEL_HOST_SIGNAL_STACK_H_

#include <csignal>
#include <cstddef>
#include <memory>

namespace greyd {

class SignalStack {
 public:
  SignalStack() {
    stack_t own{};
    own.ss_sp = memory_.get();
    own.ss_size = kBytes;
    ::sigaltstack(&own, &previous_);
  }
  ~SignalStack() { ::sigaltstack(&previous_, nullptr); }
  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;

 private:
  static constexpr size_t kBytes = 64 << 10;

  // Uninitialized, so that its pages are not resident.
  const std::unique_ptr<char[]> memory_ = std::make_unique_for_overwrite<char[]>(kBytes);
  stack_t previous_{};
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_SIGNAL_STACK_H_

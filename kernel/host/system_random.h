// Randomness seeded by the operating system. Not for secrets.
#ifndef GREY_KERNEL_HOST_SYSTEM_RANDOM_H_
#define GREY_KERNEL_HOST_SYSTEM_RANDOM_H_

#include <cstdint>
#include <mutex>

#include "grey/common/striped_mutex.h"
#include "grey/loop.h"
#include "host/borrowed.h"

namespace greyd {

// xoshiro256** seeded by getrandom(); aborts if the system has no randomness.
class SystemRandom final : public Borrowed<grey::Random> {
 public:
  uint64_t next() noexcept override { return generators_.of_this_thread().next(); }

 private:
  class Generator {
   public:
    Generator();
    uint64_t next();

   private:
    std::mutex mutex_;
    uint64_t state_[4];
  };

  grey::Striped<Generator> generators_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_SYSTEM_RANDOM_H_

// Flushes the storage engine periodically, so that the consensus log can be truncated.
#ifndef GREY_SERVICE_KV_ENGINE_FLUSHER_H_
#define GREY_SERVICE_KV_ENGINE_FLUSHER_H_

#include <cstdint>

#include "request/router.h"
#include "runtime/component.h"

namespace grey::kv {

class EngineFlusher final : public JobComponent {
 public:
  // `plugin` is retained during a flush, which may outlast stop().
  EngineFlusher(RouterShared* shared, Object* plugin);

 private:
  struct Progress {
    bool flushing = false;
    // Unflushed bytes that the last flush failed to write. They wait for the next period, because
    // trying every second frees no space.
    uint64_t refused_bytes = 0;
  };

  void flush_if_due();

  RouterShared* const shared_;
  Object* const plugin_;
  const uint64_t flush_bytes_;
  uint64_t last_flush_ns_ = 0;
  const std::shared_ptr<Progress> progress_ = std::make_shared<Progress>();
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ENGINE_FLUSHER_H_

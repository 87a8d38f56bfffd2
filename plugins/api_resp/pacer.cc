#include "pacer.h"

#include <utility>

#include "grey/glue/plugin.h"

namespace grey::resp {

void Pacer::repeat(std::function<bool()> step) {
  waiting_.push_back(std::move(step));
  if (!std::exchange(is_busy_, true)) serve();
}

void Pacer::run(std::function<void()> task) {
  repeat([task = std::move(task)] {
    task();
    return false;
  });
}

void Pacer::serve() {
  const auto self = shared_from_this();  // the last task may let the plugin stop
  const uint64_t now_ns = loop_->now_ns();
  if (std::exchange(iteration_ns_, now_ns) != now_ns) used_ns_ = 0;
  const uint64_t begin_ns = clock_->monotonic_ns() - used_ns_;
  while (!waiting_.empty() && used_ns_ < kSliceNs) {
    std::function<bool()> step = std::move(waiting_.front());
    waiting_.pop_front();
    bool has_more = true;
    while (has_more && used_ns_ < kSliceNs) {
      has_more = step();
      used_ns_ = clock_->monotonic_ns() - begin_ns;
    }
    if (has_more) waiting_.push_back(std::move(step));
  }
  is_busy_ = !waiting_.empty();
  if (is_busy_) post(loop_, [self] { self->serve(); });
}

}  // namespace grey::resp

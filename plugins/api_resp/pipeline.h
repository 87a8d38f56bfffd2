// The commands of one connection that have not been answered, and the order in which they run.
//
// In strict order, one call or one batch runs at a time. In per-key order, calls run concurrently
// unless they share a key.
#ifndef GREY_PLUGINS_API_RESP_PIPELINE_H_
#define GREY_PLUGINS_API_RESP_PIPELINE_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "plan_work.h"
#include "work.h"

namespace grey::resp {

struct Pending {
  Call call;
  uint64_t since_ns = 0;
  bool begun = false;
  bool done = false;
};

class PipelineOwner {
 public:
  // False: there is no memory for its reply until an earlier one has been sent.
  virtual bool may_start(const Call& call) = 0;
  // Returns what the work calls when it has its reply; that must set `done`.
  virtual std::function<void()> starting(const std::shared_ptr<Pending>& pending) = 0;
  // Calls Pipeline::start_ready() again after the delay.
  virtual void retry_later(uint64_t delay_ns) = 0;

 protected:
  ~PipelineOwner() = default;
};

// On the connection's loop.
class Pipeline {
 public:
  Pipeline(Context* context, Loop* loop, PipelineOwner* owner)
      : context_(context), loop_(loop), owner_(owner) {}

  void add(Call call);
  void start_ready();
  // Removes the oldest call if it has ended; otherwise null.
  std::shared_ptr<Pending> take_ended();

  const std::deque<std::shared_ptr<Pending>>& calls() const { return calls_; }

 private:
  void start_in_order();
  void start_per_key();
  bool shares_key_with_earlier(size_t index) const;
  bool yields_to_scripts(const Pending& pending);
  void start_steps(size_t first);
  void start_computed(size_t first);
  size_t count_computed_writes(size_t first) const;
  BatchMember admit(const std::shared_ptr<Pending>& pending);
  void start(const std::shared_ptr<Pending>& pending);
  std::function<void()> mark_started(const std::shared_ptr<Pending>& pending);

  Context* const context_;
  Loop* const loop_;
  PipelineOwner* const owner_;
  std::deque<std::shared_ptr<Pending>> calls_;  // in order of arrival
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_PIPELINE_H_

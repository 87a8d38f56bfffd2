// Has the store do what a plan asks for.
#ifndef GREY_PLUGINS_API_RESP_PLAN_WORK_H_
#define GREY_PLUGINS_API_RESP_PLAN_WORK_H_

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "context.h"
#include "grey/common/memory_hold.h"
#include "plan.h"
#include "work.h"

namespace grey::resp {

class PlanWork final : public Work {
 public:
  // `before` may still change the plan when its turn has come.
  using Before = std::function<void(Plan*)>;

  PlanWork(Context* context, Login login, Loop* loop, uint32_t protocol, bool stale, Plan plan,
           Before before = {});

  void begin(std::function<void()> done) override;

  // Instead of begin(): a shared transaction has run the plan's steps.
  void conclude(std::span<const KvTxnResult> results, std::function<void()> done);

  // Whether the service is asked for single operations, whose order it keeps.
  static bool is_direct(const Plan& plan);

  const Plan& plan() const { return plan_; }
  const Login& login() const { return login_; }

 private:
  void read_first();
  void submit_with_memory();
  // Of the steps from `first` on.
  void submit_steps(size_t first);
  void take_results(size_t first, std::span<const KvTxnResult> results);
  void submit_more();
  void submit(size_t index);
  void step_done(size_t index, const KvResponse& response);
  bool fits(uint64_t value_bytes);
  void hold(uint64_t bytes);
  void fail(KvCode code, const char* message);
  void finish();

  Context* context_;
  const Login login_;
  Loop* loop_;
  const bool stale_;
  Plan plan_;
  Before before_;
  std::function<void()> done_;
  std::vector<Outcome> outcomes_;
  MemoryHold steps_;    // open if they are many
  MemoryHold values_;   // open once they are large
  uint64_t bytes_ = 0;  // of values that have come
  size_t next_ = 0;     // step
  size_t under_way_ = 0;
  uint32_t tries_ = 0;  // of read_first()
  bool rereads_ = false;  // the values that a transaction could not return
  std::string error_;
};

// A plan that runs together with others.
struct BatchMember {
  std::shared_ptr<PlanWork> work;
  std::function<void()> done;  // called when the work has its reply
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_PLAN_WORK_H_

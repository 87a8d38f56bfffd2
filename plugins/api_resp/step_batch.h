// Runs consecutive commands of a pipeline in order, in as few transactions as clients cannot tell
// from single commands. A *group* shares one: commands of one shard, reads, or a bulk load.
#ifndef GREY_PLUGINS_API_RESP_STEP_BATCH_H_
#define GREY_PLUGINS_API_RESP_STEP_BATCH_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "plan_work.h"

namespace grey::resp {

// On one loop. It keeps itself alive until all members have their replies.
class StepBatch final : public std::enable_shared_from_this<StepBatch> {
 public:
  StepBatch(Context* context, Loop* loop) : context_(context), loop_(loop) {}

  // Whether the work may be added next. Its plan has no conditions.
  bool admits(const PlanWork& work) const;
  void add(BatchMember member);
  void start();

 private:
  void run_next();
  size_t next_group_size() const;
  void run_first_alone();
  void collect_steps();
  void submit(bool abort_on_error);
  void ended(const KvTxnResponse& response);
  void run_again(const KvTxnResponse& response);
  void run_group_singly();
  BatchMember take_first();

  Context* const context_;
  Loop* const loop_;
  std::deque<BatchMember> members_;  // that have not ended
  // A transaction has one event per key, so it may write a key twice only if that is not watched.
  bool may_repeat_keys_ = false;
  size_t singles_ = 0;  // so many of the next members run alone

  // For admits().
  std::set<std::string_view> read_keys_;  // borrowed from the plans
  uint64_t bytes_ = 0;
  size_t step_count_ = 0;

  // The group in flight, which consists of the first members.
  size_t group_size_ = 0;
  std::vector<Step> steps_;
  bool writes_ = false;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_STEP_BATCH_H_

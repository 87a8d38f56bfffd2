// Two-phase commit over the shards' logs (docs/architecture.md, "Transactions").
//
// Every shard but the home prepares its part and locks its keys. Then one entry in the home's log
// runs the last part and decides. The coordinator stores nothing, so any shard can end the
// transaction without it.
#ifndef GREY_SERVICE_KV_COORDINATOR_H_
#define GREY_SERVICE_KV_COORDINATOR_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "request/router.h"
#include "txn/txn_plan.h"

namespace grey::kv {

struct TxnSettings {
  uint64_t deadline_ns = 0;
  bool abort_on_error = false;
  std::optional<CommandSession> session;
  bool recalls_results = false;  // see kKvRecallResults
  // It aborts, unless its session has the result of an earlier attempt.
  bool must_not_write = false;
  // These two outlive the response.
  RequestSteps* steps = nullptr;
  ResultMemory* memory = nullptr;
};

// On the router's loop. It keeps itself alive until it has called `done`.
class Coordinator final : public std::enable_shared_from_this<Coordinator> {
 public:
  using Done = std::function<void(const TxnAnswer&)>;  // called once, later

  // The plan outlives the call of `done`.
  Coordinator(Router* router, const TxnPlan* plan, const TxnSettings& settings, Done done);

  void start();

 private:
  size_t home() const { return replies_.size() - 1; }
  TxnPart part_for(size_t index, CommandType type) const;
  void send(uint32_t group, Buffer command, bool idempotent,
            std::function<void(const Operation&)> done);
  void prepare_from(size_t first, uint64_t epoch);
  void prepare_later(size_t first, uint64_t epoch);
  void prepared(size_t part, const Operation& answer);
  bool keep_reply(PartReply* reply);
  void commit();
  void commit_ended(const Operation& answer);
  void ask_verdict();
  void decided();
  void drop_locks();
  void retry(const TxnAnswer& otherwise);

  Router* const router_;
  const TxnPlan* const plan_;
  const TxnSettings settings_;
  const Done done_;
  uint64_t last_attempt_ns_ = 0;  // none starts later
  uint64_t age_ = 0;
  uint32_t attempts_ = 0;

  // Of the current attempt.
  TxnId id_;
  std::vector<PartReply> replies_;         // by part
  std::vector<Participant> participants_;  // that hold its locks, or may
  size_t missing_ = 0;
  uint64_t reply_bytes_ = 0;
  std::optional<TxnAnswer> refusal_;  // a prepare has failed
  bool may_retry_ = true;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_COORDINATOR_H_

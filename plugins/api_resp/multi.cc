#include "multi.h"

#include <algorithm>
#include <set>
#include <utility>

#include "optimistic/overlay.h"

namespace grey::resp {
namespace {

using Parts = std::shared_ptr<const std::vector<Plan>>;

// For a watched key that could not be read. No key has it, so the transaction is aborted.
constexpr uint64_t kUnseenRevision = ~uint64_t{0};

Condition still_holds(const Buffer& key, const Outcome& seen, bool is_version) {
  if (is_version) return {KvCompareKind{kKvVersionIs}, key, seen.value};
  if (!seen.ok()) return {KvCompareKind::missing, key};
  return {KvCompareKind::revision_is, key, {}, seen.revision};
}

Plan::Tell null_if_aborted(Plan::Tell tell) {
  return [tell = std::move(tell)](std::span<const Outcome> outcomes, Reply* reply) {
    outcomes.empty() ? reply->null_array() : tell(outcomes, reply);
  };
}

// The state machine runs the steps, so this never conflicts.
Plan concatenate(const Parts& parts) {
  Plan whole;
  whole.together = whole.tells_faults = true;
  for (const Plan& part : *parts) {
    whole.steps.insert(whole.steps.end(), part.steps.begin(), part.steps.end());
  }
  whole.tell = [parts, writes = whole.writes()](std::span<const Outcome> outcomes, Reply* reply) {
    reply->array(parts->size());
    for (const Plan& part : *parts) {
      part.answer(outcomes.first(part.steps.size()), reply, writes);
      outcomes = outcomes.subspan(part.steps.size());
    }
  };
  return whole;
}

// Whether they examine a few values, some repeatedly, and use no other keys. An overlay then reads
// each value once.
bool reread_value(const std::vector<Plan>& parts) {
  constexpr size_t kMaxKeys = 16;  // with more, each shard may return less than limits.batch
  std::set<std::string_view> keys;
  bool repeats = false;
  for (const Plan& part : parts) {
    if (part.examines_value && !keys.insert(part.steps.front().key.text()).second) repeats = true;
  }
  const auto is_examined = [&keys](const Step& step) { return keys.contains(step.key.text()); };
  return repeats && keys.size() <= kMaxKeys && std::ranges::all_of(parts, [&](const Plan& part) {
           return std::ranges::all_of(part.steps, is_examined);
         });
}

Plan run_in_sequence(const Parts& parts) {
  Plan whole = computing({}, [parts](Overlay* overlay, Reply* reply) {
    reply->array(parts->size());
    for (const Plan& part : *parts) {
      if (!overlay->overflows()) overlay->run(part, reply);
    }
  });
  whole.only_reads = std::ranges::none_of(*parts, &Plan::writes);
  whole.runs_script = std::ranges::any_of(*parts, &Plan::runs_script);
  for (const Plan& part : *parts) {
    const std::vector<Buffer> keys = part.keys();
    whole.inputs.insert(whole.inputs.end(), keys.begin(), keys.end());
  }
  return whole;
}

}  // namespace

bool Multi::has_memory() const {
  const uint64_t bytes = memory_bytes() + connection_->subscriber.held_bytes();
  return connection_->memory->may_retain(bytes) != 0;
}

Call Multi::watch(const std::vector<Buffer>& keys) {
  if (!watched_) watched_ = std::make_shared<Watched>();
  const bool with_versions = connection_->context->is_finalized(connection_->loop);
  Plan plan;
  plan.together = plan.tells_values = with_versions;
  std::set<std::string_view> distinct;
  for (const Buffer& key : keys) {
    if (!distinct.insert(key.text()).second) continue;
    plan.steps.push_back({KvTxnVerb::get, key, {}, with_versions ? kKvGetVersion : 0U});
    const Condition unseen{KvCompareKind::revision_is, key, {}, kUnseenRevision};
    if (watched_->emplace(key.text(), unseen).second)
      held_bytes_ += 2 * key.size() + sizeof(unseen);
  }
  const bool is_too_large = watched_->size() > kMaxTxnParts / 2 ||
                            held_bytes_ > connection_->context->settings.most_bytes;
  if (is_too_large || !has_memory()) {
    discard();
    watches_too_much_ = true;
    return connection_->refuse(
        is_too_large
            ? "ERR too many keys are watched; the next transaction will be aborted"
            : "TRYAGAIN transaction buffers are full; the next transaction will be aborted");
  }
  plan.tell = [keys = plan.keys(), watched = watched_, with_versions](
                  std::span<const Outcome> outcomes, Reply* reply) {
    for (size_t i = 0; i < outcomes.size(); ++i) {
      Condition& condition = watched->at(std::string(keys[i].text()));
      if (condition.revision != kUnseenRevision) continue;  // the first WATCH counts
      condition = still_holds(keys[i], outcomes[i], with_versions);
    }
    reply->simple("OK");
  };
  Call call = connection_->call(std::move(plan));
  call.batching = Batching::none;
  call.is_alone = call.changes = true;  // EXEC needs it, even if the client has gone
  return call;
}

Call Multi::queue(Plan plan, uint64_t bytes) {
  if (failed_) return connection_->say("QUEUED");
  const uint64_t max_bytes = connection_->context->settings.most_bytes;
  held_bytes_ += bytes;
  queued_steps_ += plan.steps.size();
  if (held_bytes_ > max_bytes || queued_steps_ > kMaxTxnParts || queued_.size() >= kMaxTxnParts) {
    discard();
    open_ = failed_ = true;
    return connection_->refuse("ERR a transaction is limited to " + std::to_string(kMaxTxnParts) +
                               " operations and " + std::to_string(max_bytes) + " bytes");
  }
  queued_.push_back(std::move(plan));
  if (has_memory()) return connection_->say("QUEUED");
  discard();
  open_ = failed_ = true;
  return connection_->refuse("TRYAGAIN transaction buffers are full");
}

void Multi::discard() {
  open_ = failed_ = watches_too_much_ = false;
  queued_ = std::vector<Plan>();
  held_bytes_ = queued_steps_ = 0;
  watched_ = nullptr;
}

Call Multi::exec() {
  const auto needs_overlay = [](const Plan& plan) {
    return plan.compute || !plan.conditions.empty();
  };
  Plan whole;
  if (failed_) {
    whole = refusal("EXECABORT Transaction discarded because of previous errors.");
  } else if (watches_too_much_) {
    whole = saying([](Reply* reply) { reply->null_array(); });
  } else {
    const auto parts = std::make_shared<const std::vector<Plan>>(std::move(queued_));
    const bool is_computed = std::ranges::any_of(*parts, needs_overlay) || reread_value(*parts);
    whole = is_computed ? run_in_sequence(parts) : concatenate(parts);
  }
  std::function<void(Plan*)> guard;
  if (watched_ && !failed_ && !watches_too_much_) {
    guard = [watched = watched_](Plan* plan) {
      for (const auto& [key, condition] : *watched) plan->conditions.push_back(condition);
      // Without a step, the outcomes would not show whether the conditions held.
      if (!plan->compute && plan->steps.empty()) {
        plan->steps.push_back({KvTxnVerb::get, plan->conditions.front().key});
      }
      if (!plan->compute) plan->tell = null_if_aborted(std::move(plan->tell));
    };
  }
  Call call = connection_->call(std::move(whole), std::move(guard));
  call.held_bytes += held_bytes_;
  discard();
  return call;
}

}  // namespace grey::resp

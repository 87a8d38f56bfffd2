#include "plan.h"

#include <algorithm>
#include <string>
#include <utility>

#include "grey/common/client_identity.h"
#include "values/string_value.h"

namespace grey::resp {
namespace {

// For a step that could not be done though its transaction was.
std::string_view error_of(const Step& step, KvCode code, bool beside_writes) {
  // TRYAGAIN would invite the client to repeat the writes.
  if (code == KvCode::busy && beside_writes) {
    return "UNCERTAIN transaction applied, but this value could not be returned";
  }
  if (code == KvCode::busy) return "TRYAGAIN response buffers are full";
  if (step.verb == KvTxnVerb::add) {
    return code == KvCode::too_large ? "ERR increment or decrement would overflow" : kNotWhole;
  }
  if (step.verb == KvTxnVerb::append) return kValueTooLarge;
  return code == KvCode::too_large ? "ERR value exceeds the transaction size limit"
                                   : "ERR operation failed";
}

}  // namespace

Plan saying(std::function<void(Reply*)> say) {
  Plan plan;
  plan.tell = [say = std::move(say)](std::span<const Outcome>, Reply* reply) { say(reply); };
  return plan;
}

Plan refusal(std::string_view error) {
  return saying([text = std::string(error)](Reply* reply) { reply->error(text); });
}

Plan examining_value(const Buffer& key, Plan::Tell tell) {
  Plan plan{{}, {{KvTxnVerb::get, key}}, true, std::move(tell)};
  plan.examines_value = true;
  return plan;
}

Plan computing(std::vector<Buffer> inputs, Plan::Compute compute) {
  Plan plan;
  plan.inputs = std::move(inputs);
  plan.compute = std::move(compute);
  return plan;
}

std::string error_text(KvCode code, const char* message) {
  const char* word = "ERR";
  if (code == KvCode::busy) word = "TRYAGAIN";
  if (code == KvCode::read_only || code == KvCode::no_quorum) word = "CLUSTERDOWN";
  if (code == KvCode::starting) word = "LOADING";
  if (code == kUnauthenticated) word = "NOAUTH";
  if (code == kForbidden) word = "NOPERM";
  if (code == KvCode::no_space) word = "OOM";
  if (code == KvCode::unknown_outcome) word = "UNCERTAIN";
  const char* hint = code == KvCode::no_quorum ? " (READONLY enables stale reads)" : "";
  return std::string(word) + " " + message + hint;
}

bool is_expected(KvCode code) {
  return code == KvCode::ok || code == KvCode::not_found || code == KvCode::condition_failed;
}

bool Plan::writes() const {
  if (compute) return !only_reads;
  return std::ranges::any_of(steps, [](const Step& step) { return step.verb != KvTxnVerb::get; });
}

std::vector<Buffer> Plan::keys() const {
  std::vector<Buffer> all = inputs;
  for (const Step& step : steps) all.push_back(step.key);
  for (const Condition& condition : conditions) all.push_back(condition.key);
  return all;
}

void Plan::answer(std::span<const Outcome> outcomes, Reply* reply, bool beside_writes) const {
  // What was read and changed in one moment cannot be read again.
  const bool lost = steps.size() > 1 && !tells_faults && !outcomes.empty() &&
                    steps[0].verb == KvTxnVerb::get && steps[1].verb != KvTxnVerb::get &&
                    !is_expected(outcomes[0].code);
  if (lost) return reply->error("UNCERTAIN write applied, but the old value could not be returned");
  for (size_t i = 0; i < outcomes.size() && !tells_faults; ++i) {
    const KvCode code = outcomes[i].code;
    if (!is_expected(code)) return reply->error(error_of(steps[i], code, beside_writes));
  }
  tell(outcomes, reply);
}

}  // namespace grey::resp

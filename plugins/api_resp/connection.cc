#include "connection.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "optimistic/key_turns.h"
#include "pacer.h"
#include "plan_work.h"

namespace grey::resp {
namespace {

// With per-key order, a call with more keys waits for all earlier ones instead.
constexpr size_t kMaxComparedKeys = 64;

class ActionWork final : public Work {
 public:
  ActionWork(uint32_t protocol, Connection::Action action)
      : Work(protocol), action_(std::move(action)) {}
  void begin(std::function<void()> done) override { action_(&reply, std::move(done)); }

 private:
  const Connection::Action action_;
};

bool is_get(const Step& step) {
  return step.verb == KvTxnVerb::get;
}

Batching batching_of(const Plan& plan, bool is_stale_read) {
  if (plan.compute) return Batching::computed;
  if (!plan.conditions.empty() || plan.reads_first) return Batching::none;
  if (plan.steps.empty()) return Batching::any;
  // Its neighbours could use up the space for a value that cannot be read again.
  if (plan.writes() && std::ranges::any_of(plan.steps, is_get)) return Batching::none;
  if (is_stale_read && PlanWork::is_direct(plan)) return Batching::stale;
  return plan.together || plan.steps.size() == 1 ? Batching::steps : Batching::none;
}

}  // namespace

Connection::Connection(Context* shared, Stream* stream, MemoryAccount* account, Push send_push,
                       Disconnect end_session)
    : context(shared),
      loop(stream->loop()),
      memory(account),
      push(std::move(send_push)),
      disconnect(std::move(end_session)),
      authentication(shared, stream, account),
      client(shared->clients.get(), stream) {
  client.update(*this, nullptr, -1);
}

Call Connection::call(Plan plan, std::function<void(Plan*)> before) const {
  const size_t parts = plan.steps.size() + plan.conditions.size();
  if (plan.together && parts > kMaxTxnParts) {
    plan = refusal("ERR a multi-key write is limited to " + std::to_string(kMaxTxnParts) + " keys");
  }
  const bool writes = plan.writes();
  if (!plan.together && plan.steps.size() > 1 && parts <= kMaxTxnParts && (writes || !stale) &&
      context->is_finalized(loop)) {
    plan.together = plan.may_split = true;
  }
  Call call;
  for (const Buffer& key : plan.keys()) call.keys.push_back(KeyTurns::hash(key.text()));
  // A script may use any key.
  call.is_alone = call.keys.size() > kMaxComparedKeys || plan.runs_script || before;
  call.is_direct = !before && PlanWork::is_direct(plan);
  call.changes = writes;
  // With short keys, these are much larger than the command.
  if (parts > kMaxTxnParts) call.held_bytes = parts * (sizeof(Step) + sizeof(Outcome));
  call.reads = plan.compute || std::ranges::any_of(plan.steps, is_get);
  if (!before) call.batching = batching_of(plan, stale && !writes);
  call.work = std::make_shared<PlanWork>(context, authentication.login(), loop, protocol, stale,
                                         std::move(plan), std::move(before));
  return call;
}

Call Connection::say(std::string_view simple) const {
  return call(saying([text = std::string(simple)](Reply* reply) { reply->simple(text); }));
}

Call Connection::in_turn(Action action) const {
  Call call;
  call.work = std::make_shared<ActionWork>(protocol, std::move(action));
  call.is_alone = true;
  return call;
}

Call Connection::paced(std::function<void(Reply*)> write) const {
  Pacer* pacer = context->pacers[loop->index()].get();
  return in_turn([pacer, write = std::move(write)](Reply* reply, std::function<void()> done) {
    pacer->run([reply, write, done = std::move(done)] {
      write(reply);
      done();
    });
  });
}

}  // namespace grey::resp

#include "txn/lease_attach.h"

#include <memory>
#include <set>
#include <utility>

#include "layout/placement.h"
#include "layout/slots.h"

namespace grey::kv {
namespace {

class Attachment : public std::enable_shared_from_this<Attachment> {
 public:
  Attachment(Router* router, OwnerCheck check, uint64_t deadline_ns, size_t count,
             std::function<void(const Denial&)> done)
      : router_(router),
        check_(std::move(check)),
        deadline_ns_(deadline_ns),
        missing_(count),
        done_(std::move(done)) {}

  void look(const LeaseId& id, uint32_t group) {
    const uint32_t home = home_of(id, router_->map());
    call(home, {LeaseVerb::look, id}, [this, id, group](const LeaseReply& lease) {
      if (const std::optional<Denial> denied = check_(lease.owner)) return end(*denied);
      // A group that has the lease's slot is its home, or was before a split.
      if (router_->map().slots(group).contains(lease_slot(id) % kSlots)) return end({});
      call(group, {LeaseVerb::join, id, lease.remaining_ms},
           [this, id, group](const LeaseReply& reference) {
             reference.pending == 0 ? end({}) : note(id, group, reference.pending);
           });
    });
  }

 private:
  void note(const LeaseId& id, uint32_t group, uint64_t pending) {
    call(home_of(id, router_->map()), {LeaseVerb::note, id, group},
         [this, id, group, pending](const auto&) {
           call(group, {LeaseVerb::enable, id, pending}, [this](const auto&) { end({}); });
         });
  }

  // Calls `next` if the step succeeds.
  void call(uint32_t group, LeaseStep step, LeaseCalls::Done next) {
    const auto replied = [self = shared_from_this(),
                          next = std::move(next)](const LeaseReply& reply) {
      if (reply.is(LeaseOutcome::done)) return next(reply);
      if (reply.code == KvCode::ok) {
        return self->end({KvCode::condition_failed, kLeaseEndedMessage});
      }
      if (reply.code != KvCode::unknown_outcome) return self->end({reply.code, reply.message});
      self->end({KvCode::read_only, "the lease was not confirmed in time; nothing was written"});
    };
    router_->lease_calls()->call(group, std::move(step), deadline_ns_, replied);
  }

  void end(const Denial& result) {
    const bool outranks = result.code != KvCode::ok && result_.code == KvCode::condition_failed;
    if (result_.code == KvCode::ok || outranks) result_ = result;
    if (--missing_ == 0) done_(result_);
  }

  Router* const router_;
  const OwnerCheck check_;
  const uint64_t deadline_ns_;
  size_t missing_;
  const std::function<void(const Denial&)> done_;
  Denial result_{};
};

}  // namespace

bool attach_leases(Router* router, const TxnPlan& plan, const OwnerCheck& check,
                   uint64_t deadline_ns, std::function<void(const Denial&)> done) {
  std::set<std::pair<LeaseId, uint32_t>> needed;
  for (const TxnPlan::Part& part : plan.parts()) {
    for (const auto* branch : {&part.program.then, &part.program.otherwise}) {
      for (const TxnOperation& operation : *branch) {
        if (operation.lease != kNoLease) needed.emplace(operation.lease, part.group);
      }
    }
  }
  if (needed.empty()) return false;
  const auto attachment =
      std::make_shared<Attachment>(router, check, deadline_ns, needed.size(), std::move(done));
  for (const auto& [id, group] : needed) attachment->look(id, group);
  return true;
}

}  // namespace grey::kv

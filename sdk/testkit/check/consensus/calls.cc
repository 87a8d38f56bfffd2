#include "calls.h"

#include <algorithm>

namespace grey::testkit::consensus {

void Call::issue(std::function<void()> function) {
  const auto call = [this, function = std::move(function)] {
    site_.stage().notes().asks(concat(name_, " on ", site_.name(), ", or work that followed it"));
    site_.call(name_, function);
  };
  site_.on_loop() ? call() : site_.post(call);
}

Status Call::wait() {
  if (!site_.stage().run_until([this] { return done_; }, kPatienceSeconds)) {
    site_.violated(kCompletion, concat(name_, " did not complete within ", kPatienceSeconds, " s"));
  }
  return status_;
}

bool Call::finish(Status status) {
  if (!site_.alive()) return false;
  if (done_) site_.violated(kCompletion, concat(name_, " completed twice"));
  site_.expect_callback(concat("the completion of ", name_));
  done_ = true;
  status_ = status;
  if (then_) then_();
  return true;
}

ProposeCall::ProposeCall(const Site& site, History* history, uint64_t size)
    : Call(site, "propose()"),
      history_(history),
      command_(history->add_command(site.node(), size, &payload_.bytes)) {
  command_.proposal = this;
}

void ProposeCall::propose_to(Group* group) {
  const ByteView bytes = view_of(payload_.bytes);
  const BufferRef payload{bytes.data, bytes.size, &payload_};
  group->propose(&payload, this);
  payload_.release();
}

void ProposeCall::resolved(ProposalOutcome outcome, Status why, uint64_t index) noexcept {
  if (!finish(why)) return;
  if (outcome == ProposalOutcome::not_proposed && why.ok()) {
    site().violated(kOutcome, concat("command ", command_.id,
                                     " resolved as `not_proposed` with status ok as the reason"));
  }
  history_->record_outcome(site(), command_, outcome, index);
}

void ProposeCall::Payload::release() noexcept {
  if (--references_ == 0) std::fill(bytes.begin(), bytes.end(), '\xdb');
}

void ReadCall::read_from(Group* group, uint64_t timeout_ms) {
  required_index_ = history_->committed_index();
  group->read_index(timeout_ms * kMillisecondNs, this);
}

void ReadCall::readable(Status status) noexcept {
  if (!finish(status) || !status.ok() || applied_->index >= required_index_) return;
  site().violated(kFreshReads,
                  concat("read_index() succeeded with the state machine at index ", applied_->index,
                         ", but index ", required_index_, " was committed before the call"));
}

}  // namespace grey::testkit::consensus

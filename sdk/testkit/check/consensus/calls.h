// Asynchronous calls into the plugin. Each checks how and where it completes.
#ifndef GREY_TESTKIT_CHECK_CONSENSUS_CALLS_H_
#define GREY_TESTKIT_CHECK_CONSENSUS_CALLS_H_

#include <functional>
#include <string>

#include "history.h"

namespace grey::testkit::consensus {

// Kept until the check ends, so that a second completion is reported instead of crashing.
class Call {
 public:
  Call(const Site& site, const char* name) : site_(site), name_(name) {}
  virtual ~Call() = default;

  const Site& site() const { return site_; }
  const char* name() const { return name_; }
  bool done() const { return done_; }
  // The call may still complete.
  bool pending() const { return !done_ && site_.alive(); }
  Status status() const { return status_; }

  // Runs `action` inside the completion.
  void then(std::function<void()> action) { then_ = std::move(action); }
  // Runs `function`, which makes the call: now if on the loop, and otherwise in its next iteration.
  void issue(std::function<void()> function);
  // Runs the simulation until the call completes, which it must.
  Status wait();

 protected:
  // False if the process has lost power and the completion does not count.
  bool finish(Status status);

 private:
  const Site site_;
  const char* const name_;
  std::function<void()> then_;
  bool done_ = false;
  Status status_ = ok_status();
};

class StatusCall final : public Call, public Completion {
 public:
  using Call::Call;
  void complete(Status status) noexcept override { finish(status); }
};

class ProposeCall final : public Call, public Proposal {
 public:
  ProposeCall(const Site& site, History* history, uint64_t size);
  const Command& command() const { return command_; }
  // On the loop.
  void propose_to(Group* group);
  void resolved(ProposalOutcome outcome, Status why, uint64_t index) noexcept override;

 private:
  // Overwrites the bytes when the last reference goes, to expose a plugin that kept none.
  class Payload final : public Object {
   public:
    Object* query(const char*) noexcept override { return nullptr; }
    void retain() noexcept override { ++references_; }
    void release() noexcept override;
    std::string bytes;

   private:
    uint32_t references_ = 1;
  };

  History* const history_;
  Payload payload_;
  Command& command_;
};

class ReadCall final : public Call, public ReadDone {
 public:
  // `applied` is the state of the replica's state machine, and is borrowed.
  ReadCall(const Site& site, const History* history, const AppliedState* applied)
      : Call(site, "read_index()"), history_(history), applied_(applied) {}
  // On the loop.
  void read_from(Group* group, uint64_t timeout_ms);
  void readable(Status status) noexcept override;

 private:
  const History* const history_;
  const AppliedState* const applied_;
  uint64_t required_index_ = 0;
};

// The simulated time that anything may take on a healthy cluster.
inline constexpr uint64_t kPatienceSeconds = 60;

}  // namespace grey::testkit::consensus

#endif  // GREY_TESTKIT_CHECK_CONSENSUS_CALLS_H_

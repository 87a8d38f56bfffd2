// Takes proposals into the log, applies committed entries and resolves the proposals.
#ifndef GREY_LIBRAFT_APPLIER_H_
#define GREY_LIBRAFT_APPLIER_H_

#include "server.h"

namespace libraft {

class Applier {
 public:
  Applier(Context* context, const Log* log, Server* server)
      : context_(context), log_(log), server_(server), index_(context->machine->applied().index) {}

  void propose(grey::Buffer payload, grey::Proposal* proposal);
  // Appends the proposals of this loop iteration as one batch, or refuses them.
  void append();
  void apply();
  // These two resolve the appended proposals as unknown, and require that busy() is false.
  void skip_to(uint64_t index);
  void abandon();

  bool busy() const { return !batch_.empty(); }
  uint64_t index() const { return index_; }
  // False if the replica is empty, or its engine lacks entries that were compacted.
  bool has_state() const { return context_->self != 0 && index_ >= log_->base().index; }

 private:
  struct Pending {
    grey::Proposal* proposal;
    Entry entry;
  };

  StatusCode admit(const Entry& entry) const;
  grey::Proposal* take_oldest();
  void applied(Status status);

  Context* context_;
  const Log* log_;
  Server* server_;
  uint64_t index_;
  std::vector<Pending> proposed_;
  std::deque<Pending> appended_;  // by term, then index
  uint64_t appended_bytes_ = 0;
  std::vector<grey::CommittedEntry> batch_;  // borrows its payloads from the log
};

}  // namespace libraft

#endif  // GREY_LIBRAFT_APPLIER_H_

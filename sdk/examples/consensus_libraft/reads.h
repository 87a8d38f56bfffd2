// Linearizable reads by ReadIndex (thesis 6.4), which libraft lacks. A replica asks the leader for
// its commit index, and the leader responds once a read quorum has confirmed its term.
//
// Requests and rounds are numbered, and a response also covers all earlier ones.
#ifndef GREY_LIBRAFT_READS_H_
#define GREY_LIBRAFT_READS_H_

#include "server.h"

namespace libraft {

class Reads {
 public:
  Reads(Context* context, const Log* log, Server* server, Outbox* outbox);

  void add(uint64_t timeout_ns, grey::ReadDone* done);
  void receive(uint32_t from, const Message& message);
  void step(uint64_t applied_index);
  void cancel();

  uint64_t next_deadline_ns() const;
  uint64_t current_at_ns() const { return current_at_ns_; }

 private:
  struct Read {
    grey::ReadDone* done;  // null: it only advances `current_at_ns_`
    uint64_t begin_ns;
    uint64_t deadline_ns;
    uint64_t request;  // the first one that is sent after the read began
    std::optional<uint64_t> index{};
  };
  struct Request {
    uint32_t from;
    uint64_t id;
    uint64_t round;  // the first one that begins after the request arrived
    uint64_t deadline_ns;
  };

  void ask();
  void serve();
  void deliver(uint32_t node, Message message);

  Context* context_;
  const Log* log_;
  Server* server_;
  Outbox* outbox_;
  std::vector<Read> reads_;
  uint64_t first_request_;  // random, so that responses to an earlier process do not match
  uint64_t last_request_;
  uint64_t refresh_ns_ = 0;
  uint64_t current_at_ns_ = 0;

  // The leader's side, valid for one term.
  uint64_t term_ = 0;
  uint64_t round_ = 0;
  std::deque<Request> requests_;
  std::map<uint32_t, uint64_t> confirmed_;  // the last round, by peer
};

}  // namespace libraft

#endif  // GREY_LIBRAFT_READS_H_

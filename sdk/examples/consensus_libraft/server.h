// One libraft server, which elects leaders and replicates the log.
//
// libraft stores terms and votes synchronously, but a loop must not block. So all of its I/O
// completes in memory before its next input, and the outbox hides the result until it is synced.
// Its state machine is synchronous too and does nothing; the Applier follows commit_index().
//
// server_io.cc has the callbacks, and server_messages.cc translates the messages.
#ifndef GREY_LIBRAFT_SERVER_H_
#define GREY_LIBRAFT_SERVER_H_

#include "library.h"
#include "outbox.h"

namespace libraft {

class Server {
 public:
  Server(Context* context, Log* log, Outbox* outbox)
      : context_(context), log_(log), outbox_(outbox) {}
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;
  ~Server() { stop(); }

  // Starts or restarts libraft from the log. `committed` is an index that is known to be.
  void start(uint64_t committed);
  void stop();
  void tick();
  void receive(uint32_t from, Message message);
  // These two require leads() and no transfer.
  void append(const std::vector<grey::Buffer>& payloads);
  void transfer(uint32_t node);
  // Advances a leader's commit index and announces it.
  void advance_commit();
  void learn_commit(const Position& at);

  bool leads() const { return elected() && log_->synced_index() >= term_start_; }
  bool follows() const { return raft_.state == RAFT_FOLLOWER; }
  bool transferring() const { return raft_.transfer != nullptr; }
  bool committed_in_term() const { return leads() && commit_index_ >= term_start_; }
  uint64_t term() const { return log_->state().term; }
  uint32_t leader() const;
  uint64_t commit_index() const { return commit_index_; }
  uint64_t match_index(uint32_t node) const;

 private:
  static Server& of(raft_io* io) { return *static_cast<Server*>(io->impl); }
  bool elected() const { return raft_.state == RAFT_LEADER; }
  void bind_runtime();
  void bind_log();
  void bind_snapshots();
  bool may_compact() const;
  void settle();

  void deliver(uint32_t from, raft_message message);
  void receive_append(uint32_t from, Message message);
  void receive_result(uint32_t from, const Message& message);
  void receive_vote(uint32_t from, const Message& message);
  void send(const raft_message& message);
  void send_append(uint32_t to, const raft_append_entries& request);

  Context* context_;
  Log* log_;
  Outbox* outbox_;
  raft raft_{};
  raft_io io_{};
  raft_fsm fsm_{};
  struct raft_transfer transfer_ {};
  raft_io_tick_cb tick_ = nullptr;
  raft_io_recv_cb receive_ = nullptr;
  bool started_ = false;
  std::deque<std::function<void()>> completions_;  // run when libraft has returned
  bool accepted_ = false;                          // libraft's verdict on the current append

  uint64_t term_start_ = 0;  // a leader's first index in its term
  uint64_t commit_index_ = 0;
};

}  // namespace libraft

#endif  // GREY_LIBRAFT_SERVER_H_

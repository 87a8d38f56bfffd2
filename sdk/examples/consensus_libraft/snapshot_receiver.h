// Fetches a snapshot from the leader and installs it. An interrupted transfer starts again.
#ifndef GREY_LIBRAFT_SNAPSHOT_RECEIVER_H_
#define GREY_LIBRAFT_SNAPSHOT_RECEIVER_H_

#include "applier.h"

namespace libraft {

// The position of the snapshot that was installed last; zeros if this plugin installed none.
Position installed_position(grey::StateMachine* machine);

class SnapshotReceiver {
 public:
  SnapshotReceiver(Context* context, const Log* log, const Applier* applier, Outbox* outbox)
      : context_(context), log_(log), applier_(applier), outbox_(outbox) {}

  // Has no effect during a transfer.
  void begin(uint32_t leader);
  void receive(Message chunk);
  // Abandons a transfer from any node but `leader`. `idle`: nothing else uses the state machine.
  // Returns the position of a snapshot that has just been installed.
  std::optional<Position> step(uint32_t leader, bool idle);

  bool busy() const { return transfer_.source != 0; }
  uint64_t received_bytes() const { return transfer_.bytes; }

 private:
  enum class Stage { fetch, write, commit, installed, abandoned };

  struct Transfer {
    uint32_t source = 0;
    uint64_t id = 0;
    Stage stage = Stage::fetch;
    bool waiting = false;  // for the state machine
    uint64_t retry_ns = 0;
    uint32_t attempts = 0;
    Message chunk{Kind::chunk};
    uint64_t bytes = 0;
    uint32_t checksum = 0;
    grey::Ref<grey::SnapshotWriter> writer;
  };

  void fetch();
  Status open_writer();
  void write();
  void commit();
  void proceed(Status status, Stage next);

  Context* context_;
  const Log* log_;
  const Applier* applier_;
  Outbox* outbox_;
  Transfer transfer_;
};

}  // namespace libraft

#endif  // GREY_LIBRAFT_SNAPSHOT_RECEIVER_H_

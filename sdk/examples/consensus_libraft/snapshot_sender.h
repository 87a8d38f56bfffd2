// Serves snapshots, one chunk per request. libraft would send the whole state as one message.
#ifndef GREY_LIBRAFT_SNAPSHOT_SENDER_H_
#define GREY_LIBRAFT_SNAPSHOT_SENDER_H_

#include "applier.h"

namespace libraft {

class SnapshotSender {
 public:
  SnapshotSender(Context* context, const Log* log, const Applier* applier, Outbox* outbox)
      : context_(context), log_(log), applier_(applier), outbox_(outbox) {}

  void receive(uint32_t from, const Message& fetch);
  // Without `leads`, it ends each transfer as soon as no read is in flight.
  void step(bool leads);

  bool busy() const { return !transfers_.empty(); }
  bool serves(uint32_t node) const { return transfers_.contains(node); }

 private:
  struct Transfer final : grey::SnapshotChunkDone {
    void chunk(Status status, const grey::BufferRef* bytes, bool last) noexcept override;

    Context* context = nullptr;
    grey::Ref<grey::SnapshotReader> reader;
    Message latest{Kind::chunk};  // kept in case it is lost; chunks count from 1
    uint64_t wanted = 0;          // 0: no request is waiting
    uint64_t deadline_ns = 0;
    bool reading = false;
  };

  void serve(uint32_t node, Transfer* transfer);

  Context* context_;
  const Log* log_;
  const Applier* applier_;
  Outbox* outbox_;
  std::map<uint32_t, Transfer> transfers_;
};

}  // namespace libraft

#endif  // GREY_LIBRAFT_SNAPSHOT_SENDER_H_

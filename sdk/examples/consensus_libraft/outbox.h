// Holds each message until every earlier change of the log is synced. No other node can therefore
// observe a term, vote or entry that a power failure would undo.
#ifndef GREY_LIBRAFT_OUTBOX_H_
#define GREY_LIBRAFT_OUTBOX_H_

#include "grey/peers.h"
#include "log.h"
#include "message.h"

namespace libraft {

class Outbox {
 public:
  Outbox(Context* context, const Log* log) : context_(context), log_(log) {}

  void send(uint32_t node, Message message) {
    message.term = log_->state().term;
    if (!full()) held_.push_back({log_->version(), node, std::move(message)});
  }

  // For a message that promises nothing about this replica's disk.
  void send_now(uint32_t node, Message message) {
    message.term = log_->state().term;
    transmit(node, message);
  }

  void flush() {
    for (; !held_.empty() && held_.front().version <= log_->synced_version(); held_.pop_front()) {
      transmit(held_.front().node, held_.front().message);
    }
  }

  bool full() const { return held_.size() >= kMaxHeld; }

 private:
  static constexpr size_t kMaxHeld = 4096;

  struct Held {
    uint64_t version;
    uint32_t node;
    Message message;
  };

  // A failure is the same as a loss on the network, which every sender handles.
  void transmit(uint32_t node, const Message& message) {
    const std::string bytes = encode(message);
    const grey::ByteView part = grey::view_of(bytes);
    (void)context_->host->peers()->send(node, grey::kChannelConsensus, context_->group, &part, 1);
  }

  Context* context_;
  const Log* log_;
  std::deque<Held> held_;
};

}  // namespace libraft

#endif  // GREY_LIBRAFT_OUTBOX_H_

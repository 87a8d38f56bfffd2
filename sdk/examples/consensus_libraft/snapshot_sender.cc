#include "snapshot_sender.h"

namespace libraft {

constexpr uint64_t kChunkBytes = 256 << 10;

void SnapshotSender::receive(uint32_t from, const Message& fetch) {
  Transfer& transfer = transfers_[from];
  if (transfer.reading) return;
  if (transfer.latest.id != fetch.id) {
    if (fetch.number != 1) return;
    transfer = {};
    transfer.latest.id = fetch.id;
  }
  transfer.context = context_;
  transfer.wanted = fetch.number;
  transfer.deadline_ns = context_->now_ns() + 5 * context_->election_ns;
}

void SnapshotSender::step(bool leads) {
  std::erase_if(transfers_, [&](const auto& each) {
    return !each.second.reading && (!leads || each.second.deadline_ns <= context_->now_ns());
  });
  for (auto& [node, transfer] : transfers_) {
    if (transfer.wanted != 0 && !transfer.reading) serve(node, &transfer);
  }
}

void SnapshotSender::serve(uint32_t node, Transfer* transfer) {
  Message& latest = transfer->latest;
  if (!transfer->reader) {
    grey::SnapshotReader* reader = nullptr;
    if (applier_->busy() || !context_->machine->open_snapshot(&reader).ok()) return;
    transfer->reader = grey::Ref<grey::SnapshotReader>::adopt(reader);
    latest.at = log_->position(reader->state().index);
  }
  if (transfer->wanted == latest.number + 1 && !latest.flag) {
    transfer->reading = true;
    transfer->reader->read_next(kChunkBytes, transfer);
  } else if (std::exchange(transfer->wanted, 0) == latest.number) {
    outbox_->send_now(node, latest);
  }
}

void SnapshotSender::Transfer::chunk(Status status, const grey::BufferRef* bytes,
                                     bool last) noexcept {
  reading = false;
  if (status.ok()) {
    ++latest.number;
    latest.flag = last;
    latest.data = grey::Buffer(*bytes);
  } else {
    latest.id = 0;  // the follower times out and starts again
    deadline_ns = 0;
  }
  context->wake();
}

}  // namespace libraft

#include "snapshot_receiver.h"

#include "grey/glue/crc32c.h"

namespace libraft {

constexpr std::string_view kLabelFormat = "libraft 1";
constexpr uint32_t kMaxAttempts = 5;

Position installed_position(grey::StateMachine* machine) {
  grey::WireReader in(machine->installed_label());
  return in.text() == kLabelFormat ? get_position(&in) : Position{};
}

void SnapshotReceiver::begin(uint32_t leader) {
  if (busy() || leader == 0) return;
  transfer_.source = leader;
  transfer_.id = context_->host->random()->next() | 1;
}

void SnapshotReceiver::receive(Message chunk) {
  if (!busy() || transfer_.stage != Stage::fetch || chunk.id != transfer_.id ||
      chunk.number != transfer_.chunk.number + 1) {
    return;
  }
  transfer_.checksum = grey::crc32c(chunk.data.view(), transfer_.checksum);
  transfer_.bytes += chunk.data.size();
  transfer_.chunk = std::move(chunk);
  proceed(grey::ok_status(), Stage::write);
}

std::optional<Position> SnapshotReceiver::step(uint32_t leader, bool idle) {
  if (!busy() || transfer_.waiting) return std::nullopt;
  if (transfer_.stage == Stage::installed) return std::exchange(transfer_, {}).chunk.at;
  const bool due = context_->now_ns() >= transfer_.retry_ns;
  if (leader != transfer_.source || (due && transfer_.stage == Stage::abandoned)) {
    transfer_ = {};
  } else if (due && transfer_.stage == Stage::fetch) {
    fetch();
  } else if (due && idle) {
    transfer_.stage == Stage::write ? write() : commit();
  }
  return std::nullopt;
}

void SnapshotReceiver::fetch() {
  if (++transfer_.attempts > kMaxAttempts) return proceed(grey::ok_status(), Stage::abandoned);
  transfer_.retry_ns = context_->now_ns() + context_->election_ns;
  outbox_->send(transfer_.source,
                {.kind = Kind::fetch, .id = transfer_.id, .number = transfer_.chunk.number + 1});
}

Status SnapshotReceiver::open_writer() {
  const Position& at = transfer_.chunk.at;
  if (at.index <= applier_->index() || at.index < log_->base().index ||
      at.term > log_->state().term) {
    return make_status(StatusCode::expired, "the snapshot does not fit the log");
  }
  std::string label;
  grey::WireWriter out(&label);
  out.text(kLabelFormat);
  put_position(at, &out);
  out.number(transfer_.id);  // with a new label, the writer starts at the first chunk
  grey::SnapshotWriter* writer = nullptr;
  const Status status =
      context_->machine->begin_install({at.index, at.term}, grey::view_of(label), &writer);
  if (status.ok()) transfer_.writer = grey::Ref<grey::SnapshotWriter>::adopt(writer);
  return status;
}

void SnapshotReceiver::write() {
  if (!transfer_.writer) return proceed(open_writer(), Stage::write);
  transfer_.waiting = true;
  grey::Completion* done = grey::completion([this](Status status) {
    proceed(status, transfer_.chunk.flag ? Stage::commit : Stage::fetch);
  });
  transfer_.writer->write(transfer_.chunk.data.view(), transfer_.checksum, done);
}

void SnapshotReceiver::commit() {
  transfer_.waiting = true;
  transfer_.writer->commit(grey::completion([this](Status status) {
    if (!status.ok() && status.code != StatusCode::busy) {
      context_->fail("cannot install a snapshot", status);
    }
    proceed(grey::ok_status(), status.ok() ? Stage::installed : Stage::abandoned);
  }));
}

// `busy` repeats the current stage.
void SnapshotReceiver::proceed(Status status, Stage next) {
  transfer_.waiting = false;
  transfer_.attempts = 0;
  transfer_.retry_ns = 0;
  if (status.ok()) {
    transfer_.stage = next;
  } else if (status.code == StatusCode::busy) {
    transfer_.retry_ns = context_->now_ns() + kRetryNs;
  } else {
    log_line(context_->host, grey::LogLevel::warning, "group ", context_->group,
             ": abandoning a snapshot: ", describe(status));
    transfer_.stage = Stage::abandoned;
    transfer_.retry_ns = context_->now_ns() + context_->election_ns;
  }
  context_->wake();
}

}  // namespace libraft

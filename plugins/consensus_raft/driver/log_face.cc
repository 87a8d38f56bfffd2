#include "driver/log_face.h"

#include <algorithm>
#include <vector>

#include "driver/group_replica.h"

namespace grey::raft {
namespace {

constexpr uint64_t kLogFaceBytes = 4 << 20;
constexpr uint64_t kLogFaceEntries = 1024;

bool log_continues(const LogView& log, LogPosition position) {
  return position.index == log.boundary().index || log.matches(position);
}

// The log may have changed while the entries were read from disk.
void deliver_entries(const LogView& log, LogPosition after, const std::vector<Entry>& entries,
                     LogEntriesDone* done) {
  bool valid = !entries.empty() && log_continues(log, after);
  std::vector<CommittedEntry> batch;
  for (const Entry& entry : entries) {
    valid = valid && entry.index == after.index + (batch.size() + 1) &&
            log.matches({entry.term, entry.index});
    const BufferRef payload = entry.type == EntryType::command ? entry.payload.ref() : BufferRef{};
    batch.push_back(
        {entry.index.value(), entry.term.value(), entry.timestamp_ms, payload, nullptr});
  }
  if (!valid) return done->entries(make_status(StatusCode::not_found), nullptr, 0);
  done->entries(ok_status(), batch.data(), static_cast<uint32_t>(batch.size()));
}

}  // namespace

LogFace::LogFace(GroupReplica* replica) : InterfaceOf(replica), replica_(replica) {}

void LogFace::read_after(uint64_t index, uint64_t term, LogEntriesDone* done) noexcept {
  post(replica_->host_->loop(),
       [self = Ref<LogFace>::share(this), index, term, done] { self->read(index, term, done); });
}

void LogFace::read(uint64_t index, uint64_t term, LogEntriesDone* done) {
  if (replica_->stopping_) return done->entries(make_status(StatusCode::cancelled), nullptr, 0);
  const LogView& log = replica_->log_view();
  const LogPosition after{Term(term), LogIndex(index)};
  if (after.index >= log.last_index()) return done->entries(ok_status(), nullptr, 0);
  if (!log_continues(log, after)) {
    return done->entries(make_status(StatusCode::not_found), nullptr, 0);
  }
  const LogIndex first = after.index + 1;
  if (log.in_memory(first)) {
    std::vector<Entry> entries;
    log.copy(first, log.last_index(), kLogFaceBytes, kLogFaceEntries, &entries);
    return deliver_entries(log, after, entries, done);
  }
  const LogIndex last =
      std::min({log.last_index(), log.memory_first() - 1, after.index + kLogFaceEntries});
  replica_->read_log(first, last, kLogFaceBytes,
                     [this, after, done](Status status, const std::vector<Entry>& entries) {
                       if (!status.ok()) return done->entries(status, nullptr, 0);
                       deliver_entries(replica_->log_view(), after, entries, done);
                     });
}

uint64_t LogFace::last_timestamp_ms() noexcept {
  return replica_->log_view().last_timestamp_ms();
}

}  // namespace grey::raft

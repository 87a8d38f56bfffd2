// The part of KvMachine that does a write with a session once. Its records stand in the shard's own
// partition and are written in the batch of the writes that they speak of, so a restart and a
// snapshot bring them along.
#include <algorithm>
#include <memory>

#include "grey/glue/mark.h"
#include "shard/session_names.h"
#include "shard/state_machine.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint64_t kAll = ~uint64_t{0};

}  // namespace

// Once a life, and again after a snapshot.
Status KvMachine::load_sessions() {
  if (sessions_loaded_) return ok_status();
  Lookup found;
  Status status = lookup(session_table_key(), kAll, &found);
  if (!status.ok()) return status;
  sessions_ = SessionTable{};
  if (found.exists) status = decode_session_table(view_of(found.value), &sessions_);
  if (!status.ok()) return status;
  sessions_loaded_ = true;
  return status;
}

// An idle shard applies no batch that would report the count. Read errors are left to the next
// batch, which loads the same record.
void KvMachine::report_installed_sessions() {
  struct TableRead final : ValueDone {
    explicit TableRead(KvMachine* owner) : machine(owner), index(owner->applied_.index) {}
    void got(Status status, ByteView value) noexcept override {
      const std::unique_ptr<TableRead> self(this);
      if (!machine->engine_answered() || machine->applied_.index != index) return;
      SessionTable table;
      if (status.ok()) status = decode_session_table(value, &table);
      if (!status.ok() && status.code != StatusCode::not_found) return;
      machine->observer_->machine_sessions({.clients = table.total()});
    }
    KvMachine* machine;
    const uint64_t index;
    const std::string key = session_table_key();
  };
  ++engine_operations_;
  auto* read = new TableRead(this);
  storage_->submit_get(loop_, partition_, view_of(read->key), read);
}

void KvMachine::advance_sessions(uint64_t timestamp_ms) {
  if (sessions_.total() == 0) return;
  const SessionTable before = sessions_;
  const uint64_t dropped = sessions_.advance(timestamp_ms);
  if (sessions_ != before) sessions_changed_ = true;
  if (dropped == 0) return;
  GREY_MARK("session: a generation of idle clients forgotten");
  if (before.full()) session_counts_.crowded_out += before.clients[2];
  erase_between(session_generation_bound(dropped), session_generation_bound(dropped + 1));
  if (sessions_.total() != 0) return;
  const uint64_t age = sessions_.names_age++;
  erase_between(session_names_bound(age), session_names_bound(age + 1));
}

// Nothing of that is ever looked up again.
void KvMachine::erase_between(const std::string& from, const std::string& to) {
  ops_.push_back({WriteKind::erase_range, 0, keep(view_of(from)), keep(view_of(to))});
}

Status KvMachine::execute_once(const Command& command) {
  const CommandSession& tag = *command.session;
  sessions_.use(entries_[next_].timestamp_ms, tag.retention_ms);
  Session session;
  Status status = find_session(tag.client, &session);
  if (!status.ok()) return status;
  SessionRecord& record = session.record;
  if (session.generation == 0) {
    status = greet(tag, &session);
    if (!status.ok()) return status;
  } else if (sessions_.idle_too_long(record)) {
    record.forget_outcomes();
  }
  const SessionOutcome* known = nullptr;
  Outcome& outcome = outcomes_[next_];
  switch (record.judge(tag.serial, tag.fingerprint, &known)) {
    case SessionVerdict::fresh:
      status = execute(command);
      if (!status.ok()) return status;
      record.remember({tag.serial, tag.fingerprint, outcome.code, outcome.revision});
      break;
    case SessionVerdict::repeated:
      GREY_MARK("session: a write sent twice is done once");
      outcome.code = known->code;
      outcome.revision = known->revision;
      if (entries_[next_].proposal) ++session_counts_.repeated;
      break;
    case SessionVerdict::forgotten:
      GREY_MARK("session: a write that may have been forgotten");
      outcome.code = KvCode::session_expired;
      break;
    case SessionVerdict::misused:
      outcome.code = KvCode::bad_request;
      break;
  }
  keep_session(tag.client, &session);
  return status;
}

Status KvMachine::find_session(const ClientId& client, Session* out) {
  for (uint32_t age = 0; age < kSessionGenerations; ++age) {
    if (sessions_.clients[age] == 0) continue;
    const uint64_t generation = sessions_.generation - age;
    Lookup found;
    const Status status =
        lookup(session_record_key(generation, client), kMaxSessionRecordBytes, &found);
    if (!status.ok()) return status;
    if (!found.exists) continue;
    out->generation = generation;
    return decode_session_record(view_of(found.value), &out->record);
  }
  return ok_status();
}

// A client without a record is new, or had one: then it may have sent any serial that its window
// reaches from this one, and none of them may be done.
Status KvMachine::greet(const CommandSession& tag, Session* session) {
  const SessionName name = session_name(tag.client);
  session->names_key = session_names_key(sessions_.names_age, name.bucket);
  Lookup found;
  const Status status = lookup(session->names_key, kMaxBucketBytes, &found);
  if (!status.ok()) return status;
  if (knows_name(found.value, name.name)) {
    GREY_MARK("session: a client that was forgotten is told so");
    session->record.floor = std::max(tag.serial, tag.serial + kSessionWindow - 1);
    session->names_key.clear();
  } else {
    session->names = add_name(found.value, name.name);
  }
  return status;
}

// Into the generation in force, whatever came of the request: the client is alive.
void KvMachine::keep_session(const ClientId& client, Session* session) {
  if (session->generation != sessions_.generation) {
    if (session->generation != 0) {
      GREY_MARK("session: a client moves to the generation in force");
      const std::string old = session_record_key(session->generation, client);
      ops_.push_back({WriteKind::erase, 0, keep(view_of(old)), {nullptr, 0}});
      --sessions_.clients[sessions_.generation - session->generation];
    }
    ++sessions_.clients[0];
  }
  if (!session->names_key.empty()) {
    put(keep(view_of(session->names_key)), keep(view_of(session->names)));
  }
  session->record.active_ms = sessions_.clock_ms;
  const std::string key = session_record_key(sessions_.generation, client);
  const std::vector<uint8_t> bytes = encode_session_record(session->record);
  put(keep(view_of(key)), keep({bytes.data(), bytes.size()}));
  sessions_changed_ = true;
}

void KvMachine::keep_session_table() {
  if (!sessions_changed_) return;
  const std::string key = session_table_key();
  const std::vector<uint8_t> bytes = encode_session_table(sessions_);
  put(keep(view_of(key)), keep({bytes.data(), bytes.size()}));
}

}  // namespace grey::kv

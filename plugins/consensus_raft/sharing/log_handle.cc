#include "sharing/log_handle.h"

#include <utility>
#include <vector>

#include "core/check.h"

namespace grey::raft {

LogHandle::LogHandle(LanePort* port, LaneGroup* recovered)
    : port_(port),
      number_(recovered->number),
      state_(recovered->state),
      last_(recovered->last),
      restored_(std::exchange(recovered->restored, std::nullopt)) {
  in_lane_.group = recovered;
}

LogHandle::LogHandle(LanePort* port, uint32_t number, const GroupState& state)
    : port_(port),
      number_(number),
      state_(state),
      last_(state.boundary.position.index),
      restored_(start_replica(&state_, port->lane->lost())) {
  port_->requests.send([this, state] { in_lane_.group = port_->lane->add(number_, state); });
}

void LogHandle::set_user(LogUser* user) {
  end_reservations();
  user_ = user;
  needs_ = {};
  start_of_newest_ = LogIndex(0);
  port_->requests.send([this, is_open = user != nullptr, serial = ++user_serial_] {
    in_lane_.group->client = is_open ? static_cast<LaneClient*>(this) : nullptr;
    in_lane_.user_serial = serial;
    in_lane_.release = {};
    if (is_open && lane().failed()) log_failed(make_status(StatusCode::failed, "its lane failed"));
  });
}

bool LogHandle::reserve(uint64_t bytes, AppendFor purpose) {
  if (!lane().short_of_space()) return true;
  if (!port_->lane->reserve(bytes, purpose)) return false;
  reserved_bytes_ += bytes;
  return true;
}

void LogHandle::end_reservations() {
  if (reserved_bytes_ == 0) return;
  port_->requests.send(
      [this, bytes = std::exchange(reserved_bytes_, 0)] { port_->lane->unreserve(bytes); });
}

void LogHandle::append(LogWrite* write) {
  if (write->truncate_from) last_ = *write->truncate_from - 1;
  if (!write->append.empty()) last_ = write->append.back().index;
  if (port_->writes_lane()) return port_->lane->append(in_lane_.group, *write);
  const bool is_awaited = write->sequence != 0;
  port_->requests.add(
      [this, taken = std::exchange(*write, {})] { port_->lane->append(in_lane_.group, taken); });
  if (is_awaited) port_->requests.flush();
}

void LogHandle::put_state(std::optional<LogPosition> damaged_until,
                          std::optional<HardState> hard_state) {
  state_.damaged_until = damaged_until;
  port_->requests.send([this, damaged_until, hard_state] {
    GroupState& stored = in_lane_.group->state;
    stored.damaged_until = damaged_until;
    stored.hard_state = hard_state.value_or(stored.hard_state);
    port_->lane->put_state(in_lane_.group);
  });
}

void LogHandle::replace(const GroupState& state) {
  const std::optional<LogPosition> lost = std::exchange(state_, state).damaged_until;
  restart_at(state.boundary);
  restored_ = start_replica(&state_, lost);
  port_->requests.send([this, state] { port_->lane->replace(in_lane_.group, state); });
}

void LogHandle::reset(const SnapshotMeta& snapshot, std::function<void()> done) {
  restart_at(snapshot);
  port_->requests.send([this, snapshot, durable = relay(std::move(done))] {
    port_->lane->reset(in_lane_.group, snapshot, durable);
  });
}

void LogHandle::retire(const SnapshotMeta& last_known) {
  restart_at(last_known);
  state_.removed = true;
  port_->requests.send([this, last_known] { port_->lane->retire(in_lane_.group, last_known); });
}

void LogHandle::drop(std::function<void()> done) {
  restart_at({});
  state_.removed = true;
  restored_.reset();
  port_->requests.send(
      [this, durable = relay(std::move(done))] { port_->lane->drop(in_lane_.group, durable); });
}

void LogHandle::restart_at(const SnapshotMeta& boundary) {
  state_.boundary = boundary;
  last_ = boundary.position.index;
  needs_ = {};
  start_of_newest_ = LogIndex(0);
  port_->requests.add([this] { in_lane_.release = {}; });
}

std::function<void()> LogHandle::relay(std::function<void()> done) {
  if (!done) return nullptr;
  waiters_[++last_waiter_] = std::move(done);
  return [this, id = last_waiter_] {
    port_->replies.send([this, id] {
      if (const auto waiter = waiters_.extract(id)) waiter.mapped()();
    });
  };
}

// A read always completes, so `done` travels back and is destroyed on this loop.
void LogHandle::read(LogIndex first, LogIndex last, uint64_t max_bytes, EntriesRead done) {
  auto reply = [this, done = std::move(done)](Status status, std::vector<Entry> entries) mutable {
    port_->replies.send([status, done = std::move(done), entries = std::move(entries)]() mutable {
      done(status, std::move(entries));
    });
  };
  port_->requests.send([this, first, last, max_bytes, reply = std::move(reply)]() mutable {
    port_->lane->read(in_lane_.group, first, last, max_bytes, std::move(reply));
  });
}

// Acting on a release later is safe, because the lane could have compacted when it was made.
bool LogHandle::release(const LogNeeds& needs, const LogView& log,
                        const ConfigurationHistory& configurations) {
  if (needs == needs_) return false;
  const bool has_risen = needs.compactable > std::exchange(needs_, needs).compactable;
  Release release{needs, log.without_entries(), configurations};
  port_->requests.send([this, has_risen, release = std::move(release)]() mutable {
    in_lane_.release = std::move(release);
    if (has_risen) port_->lane->reclaim_soon();
  });
  return has_risen;
}

LogIndex LogHandle::start_of_newest(uint64_t bytes) {
  port_->requests.send([this, bytes] {
    const LogIndex index = in_lane_.group->runs.start_of_newest(bytes, in_lane_.group->last);
    port_->replies.send([this, index] { start_of_newest_ = index; });
  });
  return start_of_newest_;
}

uint64_t LogHandle::backlog_bytes(LogIndex from, LogIndex last) {
  if (from >= last) return backlog_bytes_ = 0;
  port_->requests.send([this, from, last] {
    const uint64_t bytes = in_lane_.group->runs.bytes_between(from, last);
    port_->replies.send([this, bytes] { backlog_bytes_ = bytes; });
  });
  return backlog_bytes_;
}

template <typename Event>
void LogHandle::notify(Event event) {
  port_->replies.send([this, event, serial = in_lane_.user_serial] {
    if (serial == user_serial_) event(user_);
  });
}

void LogHandle::log_persisted(uint64_t sequence) {
  notify([sequence](LogUser* user) { user->log_persisted(sequence); });
}

void LogHandle::log_failed(Status status) {
  notify([this, status](LogUser* user) {
    user->log_failed(status);
    abandon_waiters();
  });
}

SnapshotMeta LogHandle::compact(LogIndex index) {
  const Release& release = in_lane_.release;
  const std::optional<Term> term = release.terms.term_at(index);
  GREY_RAFT_CHECK(term.has_value());
  SnapshotMeta boundary{
      {*term, index}, release.terms.last_timestamp_ms(), release.configurations.at(index)};
  notify([index](LogUser* user) { user->log_compacted(index); });
  return boundary;
}

void LogHandle::make_durable(LogIndex index) {
  notify([index](LogUser* user) { user->log_pinned(index); });
}

}  // namespace grey::raft

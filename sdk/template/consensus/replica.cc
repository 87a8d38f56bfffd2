#include "replica.h"

#include <algorithm>
#include <utility>

#include "grey/glue/sized.h"

namespace mine {
namespace {

using grey::ProposalOutcome;
using grey::Status;
using grey::StatusCode;
using Self = grey::Ref<Replica>;

constexpr uint64_t kMaxBacklogBytes = 64 << 20;
constexpr size_t kMaxApplyEntries = 1024;
constexpr uint64_t kRetryNs = 50'000'000;

uint64_t memory_of(const Entry& entry) {
  return sizeof(Entry) + entry.payload.size();
}

}  // namespace

Replica::Replica(grey::Host* host, grey::Loop* loop, const DiskWatch* disk,
                 grey::StateMachine* machine, StoredLog log)
    : host_(host),
      loop_(loop),
      disk_(disk),
      machine_(machine),
      log_size_(host->config()->size_bytes("log_size", 4 << 20)),
      timer_(grey::Ref<grey::Timer>::adopt(loop->make_timer(&wake_task_))),
      file_(std::move(log.file)),
      header_(file_.header()),
      applied_index_(machine->applied().index),
      flush_at_bytes_(log_size_) {
  for (Entry& entry : log.entries) {
    if (entry.index <= applied_index_) continue;
    backlog_bytes_ += memory_of(entry);
    committed_.push_back(std::move(entry));
  }
  wake();
}

// --- What the service calls.

void Replica::propose(const grey::BufferRef* payload, grey::Proposal* proposal) noexcept {
  if (!leads() || backlog_bytes_ >= kMaxBacklogBytes) {
    const StatusCode why = !running() ? StatusCode::failed
                           : !leads() ? StatusCode::not_leader
                                      : StatusCode::busy;
    return grey::post(loop_, [proposal, why] {
      proposal->resolved(ProposalOutcome::not_proposed, make_status(why), 0);
    });
  }
  proposed_.push_back({.payload = grey::Buffer(*payload), .proposal = proposal});
  backlog_bytes_ += memory_of(proposed_.back());
  wake();
}

// No other replica can have committed anything, so no quorum has to confirm the commit index.
void Replica::read_index(uint64_t timeout_ns, grey::ReadDone* done) noexcept {
  const uint64_t now_ns = loop_->now_ns();
  reads_.push_back({header_.last_index, now_ns + std::min(timeout_ns, UINT64_MAX - now_ns), done});
  wake();
}

void Replica::status(grey::GroupStatus* out) noexcept {
  grey::GroupStatus status{};
  status.role = !problem_.empty() ? grey::GroupRole::failed
                : leads()         ? grey::GroupRole::leader
                                  : grey::GroupRole::candidate;
  status.term = header_.term;
  status.leader = leads() ? header_.node_number : 0;
  status.quorum_reachable = running();
  status.writable = leads();
  status.first_index = header_.first_index;
  status.last_index = header_.last_index;
  status.commit_index = has_term_ ? header_.last_index : applied_index_;
  status.applied_index = applied_index_;
  status.installed = 1;
  status.replica_count = 1;
  status.configuration_committed = 1;
  status.current_at_ns = leads() && committed_.empty() ? loop_->now_ns() : current_at_ns_;
  status.no_space = disk_->nearly_full();
  status.problem = problem_.empty() && status.no_space != 0
                       ? "the disk is nearly full: writes other than deletes are refused"
                       : problem_.c_str();
  grey::fill_struct(out, status);
}

uint32_t Replica::replicas(grey::ReplicaStatus* out, uint32_t capacity) noexcept {
  if (capacity == 0) return 1;
  *out = {.replica_id = header_.replica_id,
          .node_number = header_.node_number,
          .role = grey::ReplicaRole::voter,
          .progress = leads() ? grey::ReplicaProgress::replicate : grey::ReplicaProgress::unknown,
          .recently_active = running(),
          .match_index = header_.last_index};
  return 1;
}

void Replica::transfer(uint32_t node_number, grey::Completion* done) noexcept {
  const StatusCode code = !leads()                             ? StatusCode::not_leader
                          : node_number == header_.node_number ? StatusCode::ok
                          : node_number == 0                   ? StatusCode::no_quorum
                                                               : StatusCode::invalid_argument;
  complete_later(done, make_status(code));
}

void Replica::reconfigure(const grey::ReplicaPlacement* replicas, uint32_t count,
                          grey::Completion* done) noexcept {
  const auto is_voter = [](const auto& each) { return each.role == grey::ReplicaRole::voter; };
  Status status = grey::ok_status();
  if (!leads()) {
    status = make_status(StatusCode::not_leader);
  } else if (std::none_of(replicas, replicas + count, is_voter)) {
    status = make_status(StatusCode::invalid_argument, "the configuration has no voter");
  } else if (count != 1 || replicas->replica_id != header_.replica_id ||
             replicas->node_number != header_.node_number) {
    status = make_status(StatusCode::unsupported,
                         "my_plugin supports only one node; to grow, restore a backup into a "
                         "cluster with another consensus.engine");
  }
  complete_later(done, status);
}

void Replica::stop(grey::Completion* done) noexcept {
  stopping_ = true;
  stops_.push_back(done);
  wake();
}

// --- Scheduling.

// Runs step() at the end of this loop iteration, so that its proposals share one append.
void Replica::wake() {
  if (std::exchange(awake_, true)) return;
  loop_->defer(grey::TurnPhase::step,
               new grey::OnceTask([self = Self::share(this)] { self->step(); }));
}

void Replica::step() {
  awake_ = false;
  if (leads()) apply_next();
  if (leads()) flush_if_due();
  if (running()) write_next();
  answer_reads();
  if (!running()) return wind_down();
  uint64_t deadline_ns = retry_ns_ > loop_->now_ns() ? retry_ns_ : UINT64_MAX;
  for (const Read& read : reads_) deadline_ns = std::min(deadline_ns, read.deadline_ns);
  deadline_ns == UINT64_MAX ? timer_->cancel() : timer_->arm(deadline_ns);
}

void Replica::complete_later(grey::Completion* done, Status status) {
  grey::post(loop_, [done, status] { done->complete(status); });
}

// --- The log. One operation on the file is in flight at a time.

// False if the worker queue is full.
template <typename Work>
bool Replica::on_worker(Work work, void (Replica::*done)(Status)) {
  // The plugin holds every replica until its stop has completed, and that waits for the result.
  writing_ = grey::submit(host_->workers(), [this, work, done] {
    grey::post(loop_, [this, done, status = work()] {
      writing_ = false;
      header_ = file_.header();
      (this->*done)(status);
      wake();
    });
  });
  if (!writing_) retry_ns_ = loop_->now_ns() + kRetryNs;
  return writing_;
}

void Replica::write_next() {
  if (writing_ || loop_->now_ns() < retry_ns_) return;
  if (!has_term_) {
    on_worker([this] { return file_.begin_term(); }, &Replica::term_begun);
  } else if (truncate_through_) {
    on_worker([this, index = *truncate_through_] { return file_.truncate_through(index); },
              &Replica::truncated);
  } else if (!proposed_.empty()) {
    const uint64_t timestamp_ms = std::max(host_->clock()->wall_ms(), header_.timestamp_ms);
    uint64_t index = header_.last_index;
    for (Entry& entry : proposed_) {
      entry.index = ++index;
      entry.term = header_.term;
      entry.timestamp_ms = timestamp_ms;
    }
    appending_.swap(proposed_);
    if (on_worker([this] { return file_.append(appending_); }, &Replica::appended)) return;
    appending_.swap(proposed_);
  }
}

void Replica::term_begun(Status status) {
  if (status.code == StatusCode::no_space) {
    retry_ns_ = loop_->now_ns() + kRetryNs;
    return;
  }
  if (!status.ok()) return fail("cannot write the log", status);
  has_term_ = true;
  machine_->group_changed();
}

void Replica::appended(Status status) {
  if (!status.ok() && status.code != StatusCode::no_space) {
    return fail("cannot write the log", status);
  }
  if (status.ok() && committed_.empty()) current_at_ns_ = loop_->now_ns();
  if (!status.ok()) flush_at_bytes_ = 1;  // the log frees whatever space it can
  for (Entry& entry : std::exchange(appending_, {})) {
    if (status.ok()) {
      committed_.push_back(std::move(entry));
    } else {
      backlog_bytes_ -= memory_of(entry);
      entry.proposal->resolved(ProposalOutcome::not_proposed, status, 0);
    }
  }
}

// Entries can be dropped only when the state machine has made their effects durable.
void Replica::flush_if_due() {
  if (flushing_ || truncate_through_ || header_.entry_bytes < flush_at_bytes_) return;
  if (applied_index_ < header_.first_index) return;
  flushing_ = true;
  // The durable index is valid even if the flush has failed.
  machine_->make_durable(grey::completion([this](Status /*status*/) {
    flushing_ = false;
    const uint64_t index = std::min(machine_->durable_index(), applied_index_);
    if (index >= header_.first_index) truncate_through_ = index;
    // If the log does not shrink now, it must grow before the next attempt.
    flush_at_bytes_ = header_.entry_bytes + log_size_;
    wake();
  }));
}

void Replica::truncated(Status status) {
  truncate_through_.reset();
  if (status.ok()) flush_at_bytes_ = log_size_;
  if (!status.ok() && status.code != StatusCode::no_space) fail("cannot truncate the log", status);
}

// --- The state machine.

void Replica::apply_next() {
  if (!applying_.empty() || committed_.empty()) return;
  for (const Entry& entry : committed_) {
    if (applying_.size() == kMaxApplyEntries) break;
    applying_.push_back(
        {entry.index, entry.term, entry.timestamp_ms, entry.payload.ref(), entry.proposal});
  }
  const bool catches_up = applying_.size() == committed_.size();
  current_after_apply_ns_ = catches_up ? loop_->now_ns() : current_at_ns_;
  grey::Completion* done = grey::completion([this](Status status) { applied(status); });
  const Status status =
      machine_->apply(applying_.data(), static_cast<uint32_t>(applying_.size()), done);
  if (status.code != StatusCode::would_block) done->complete(status);
}

void Replica::applied(Status status) {
  wake();
  const std::vector<grey::CommittedEntry> batch = std::exchange(applying_, {});
  if (!status.ok()) return fail("the state machine has failed", status);
  applied_index_ = batch.back().index;
  current_at_ns_ = current_after_apply_ns_;
  for (const grey::CommittedEntry& entry : batch) {
    backlog_bytes_ -= memory_of(committed_.front());
    committed_.pop_front();
    if (entry.proposal) entry.proposal->resolved(ProposalOutcome::committed, status, entry.index);
  }
}

void Replica::answer_reads() {
  for (const Read& read : std::exchange(reads_, {})) {
    if (!running()) {
      read.done->readable(make_status(StatusCode::cancelled));
    } else if (leads() && read.index <= applied_index_) {
      read.done->readable(grey::ok_status());
    } else if (read.deadline_ns <= loop_->now_ns()) {
      read.done->readable(make_status(StatusCode::timed_out));
    } else {
      reads_.push_back(read);
    }
  }
}

// --- Failing and stopping.

// A failed sync cannot be retried, so the replica stays down until the node restarts.
void Replica::fail(const char* what, Status status) {
  if (!problem_.empty()) return;
  problem_ = std::string(what) + ": " + describe(status);
  grey::log_line(host_, grey::LogLevel::error, "group ", header_.group, ": ", problem_);
  machine_->group_changed();
}

void Replica::wind_down() {
  timer_ = {};
  if (writing_ || flushing_ || !applying_.empty()) return;  // they wake the replica when they end
  const auto abandon = [](const auto& entries) {
    for (const Entry& entry : entries) {
      if (!entry.proposal) continue;
      entry.proposal->resolved(ProposalOutcome::unknown, make_status(StatusCode::unknown_outcome),
                               0);
    }
  };
  abandon(std::exchange(committed_, {}));
  abandon(std::exchange(appending_, {}));
  abandon(std::exchange(proposed_, {}));
  for (grey::Completion* done : std::exchange(stops_, {})) complete_later(done, grey::ok_status());
}

}  // namespace mine

// libraft's raft_io and raft_fsm, on top of the host.
#include "server.h"

namespace libraft {

void Server::bind_runtime() {
  io_.version = 1;
  io_.impl = this;
  io_.init = [](raft_io* /*io*/, raft_id /*id*/, const char* /*address*/) { return 0; };
  io_.close = [](raft_io* io, raft_io_close_cb done) { done(io); };
  io_.start = [](raft_io* io, unsigned /*tick_ms*/, raft_io_tick_cb on_tick,
                 raft_io_recv_cb on_message) {
    of(io).tick_ = on_tick;
    of(io).receive_ = on_message;
    return 0;
  };
  io_.time = [](raft_io* io) -> raft_time { return of(io).context_->now_ns() / kNsPerMs; };
  io_.random = [](raft_io* io, int min, int max) {
    return min + static_cast<int>(of(io).context_->host->random()->next() % (max - min));
  };
  io_.send = [](raft_io* io, raft_io_send* request, const raft_message* message,
                raft_io_send_cb done) {
    of(io).send(*message);
    if (done) of(io).completions_.emplace_back([=] { done(request, 0); });
    return 0;
  };
}

void Server::bind_log() {
  io_.load = [](raft_io* io, raft_term* current_term, raft_id* vote, raft_snapshot** snapshot,
                raft_index* first_index, raft_entry** entries, size_t* count) {
    const Log& log = *of(io).log_;
    *current_term = log.state().term;
    *vote = log.state().vote;
    *snapshot = log.base().index == 0 ? nullptr : to_snapshot(log.state());
    *first_index = log.base().index + 1;
    *entries = to_loaded(log.state(), log.entries());
    *count = log.entries().size();
    return 0;
  };
  io_.set_term = [](raft_io* io, raft_term new_term) {
    of(io).log_->set_vote(new_term, 0);
    return 0;
  };
  io_.set_vote = [](raft_io* io, raft_id vote) {
    of(io).log_->set_vote(of(io).term(), static_cast<uint32_t>(vote));
    return 0;
  };
  io_.append = [](raft_io* io, raft_io_append* request, const raft_entry* entries, unsigned count,
                  raft_io_append_cb done) {
    for (unsigned i = 0; i < count; ++i) {
      grey::WireReader in({static_cast<const uint8_t*>(entries[i].buf.base), entries[i].buf.len});
      const auto timestamp_ms = in.number<uint64_t>();
      of(io).log_->append(entries[i].term, timestamp_ms, grey::Buffer::copy_of(in.rest()));
    }
    of(io).completions_.emplace_back([=] { done(request, 0); });
    return 0;
  };
  io_.truncate = [](raft_io* io, raft_index index) {
    if (index <= of(io).commit_index_) return RAFT_CORRUPT;
    of(io).log_->truncate_from(index);
    return 0;
  };
}

// libraft drops its copy of compacted entries only when it takes a snapshot, at its commit index.
bool Server::may_compact() const {
  const uint64_t base = log_->base().index;
  return raft_.log.offset + 1 < base && raft_.last_applied >= base &&
         (!elected() || raft_.last_applied >= term_start_);
}

void Server::bind_snapshots() {
  fsm_.version = 1;
  fsm_.data = this;
  fsm_.apply = [](raft_fsm* /*fsm*/, const raft_buffer* /*command*/, void** result) {
    *result = nullptr;
    return 0;
  };
  fsm_.restore = [](raft_fsm* /*fsm*/, raft_buffer* /*content*/) { return 0; };
  fsm_.snapshot = [](raft_fsm* fsm, raft_buffer** buffers, unsigned* count) {
    if (!static_cast<Server*>(fsm->data)->may_compact()) return RAFT_BUSY;
    *buffers = allocate<raft_buffer>();
    *count = 1;
    return 0;
  };
  io_.snapshot_put = [](raft_io* io, unsigned /*trailing*/, raft_io_snapshot_put* request,
                        const raft_snapshot* snapshot, raft_io_snapshot_put_cb done) {
    // libraft keeps the base entry too, because it needs that entry's term.
    const uint64_t kept = snapshot->index - of(io).log_->base().index + 1;
    raft_set_snapshot_trailing(&of(io).raft_, static_cast<unsigned>(kept));
    of(io).completions_.emplace_back([=] { done(request, 0); });
    return 0;
  };
  io_.snapshot_get = [](raft_io* io, raft_io_snapshot_get* request, raft_io_snapshot_get_cb done) {
    of(io).completions_.emplace_back([=] { done(request, to_snapshot(of(io).log_->state()), 0); });
    return 0;
  };
}

}  // namespace libraft

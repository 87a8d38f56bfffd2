#include "reads.h"

namespace libraft {

Reads::Reads(Context* context, const Log* log, Server* server, Outbox* outbox)
    : context_(context),
      log_(log),
      server_(server),
      outbox_(outbox),
      first_request_(context->host->random()->next() / 2),
      last_request_(first_request_) {}

void Reads::add(uint64_t timeout_ns, grey::ReadDone* done) {
  const uint64_t now_ns = context_->now_ns();
  reads_.push_back(
      {done, now_ns, now_ns + std::min(timeout_ns, UINT64_MAX - now_ns), last_request_ + 1});
}

void Reads::deliver(uint32_t node, Message message) {
  if (node != context_->self) return outbox_->send_now(node, std::move(message));
  message.term = server_->term();
  receive(node, message);
}

void Reads::receive(uint32_t from, const Message& message) {
  if (message.term != server_->term()) return;
  if (std::exchange(term_, message.term) != message.term) {
    requests_.clear();
    confirmed_.clear();
  }
  if (message.kind == Kind::read) {
    requests_.push_back(
        {from, message.id, round_ + 1, context_->now_ns() + 2 * context_->election_ns});
  } else if (message.kind == Kind::confirm) {
    deliver(from, {.kind = Kind::confirmed, .id = message.id});
  } else if (message.kind == Kind::confirmed) {
    confirmed_[from] = std::max(confirmed_[from], message.id);
  } else if (message.id > first_request_ && message.id <= last_request_) {
    server_->learn_commit(message.at);
    for (Read& read : reads_) {
      if (!read.index && read.request <= message.id) read.index = message.at.index;
    }
  }
}

void Reads::ask() {
  if (server_->leader() == 0) return;
  // This periodic read also makes up for lost messages.
  if (context_->now_ns() >= refresh_ns_) {
    refresh_ns_ = context_->now_ns() + context_->heartbeat_ns;
    add(10 * context_->election_ns, nullptr);
  }
  if (reads_.empty() || reads_.back().request <= last_request_) return;
  deliver(server_->leader(), {.kind = Kind::read, .id = ++last_request_});
}

void Reads::serve() {
  if (!server_->leads() || term_ != server_->term()) return requests_.clear();
  if (!requests_.empty() && requests_.back().round > round_) {
    ++round_;
    for (const uint32_t peer : context_->peers)
      deliver(peer, {.kind = Kind::confirm, .id = round_});
  }
  for (; !requests_.empty(); requests_.pop_front()) {
    const Request& request = requests_.front();
    size_t count = 1;
    for (const auto& [peer, round] : confirmed_) count += round >= request.round ? 1 : 0;
    if (server_->committed_in_term() && count >= context_->quorum(context_->read_quorum)) {
      const Position at = log_->position(server_->commit_index());
      deliver(request.from, {.kind = Kind::read_result, .id = request.id, .at = at});
    } else if (context_->now_ns() < request.deadline_ns) {
      break;
    }
  }
}

void Reads::step(uint64_t applied_index) {
  ask();
  serve();
  // The callbacks run last, because they may add reads.
  std::vector<std::pair<grey::ReadDone*, StatusCode>> finished;
  std::erase_if(reads_, [&](const Read& read) {
    StatusCode code = StatusCode::ok;
    if (read.index && *read.index <= applied_index) {
      current_at_ns_ = std::max(current_at_ns_, read.begin_ns);
    } else if (!read.index && server_->leader() == 0) {
      code = StatusCode::not_leader;
    } else if (read.deadline_ns <= context_->now_ns()) {
      code = StatusCode::timed_out;
    } else {
      return false;
    }
    if (read.done) finished.emplace_back(read.done, code);
    return true;
  });
  for (const auto& [done, code] : finished) done->readable(make_status(code));
}

void Reads::cancel() {
  for (const Read& read : std::exchange(reads_, {})) {
    if (read.done) read.done->readable(make_status(StatusCode::cancelled));
  }
}

uint64_t Reads::next_deadline_ns() const {
  uint64_t deadline_ns = UINT64_MAX;
  for (const Read& read : reads_) deadline_ns = std::min(deadline_ns, read.deadline_ns);
  return deadline_ns;
}

}  // namespace libraft

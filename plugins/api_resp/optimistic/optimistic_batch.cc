#include "optimistic/optimistic_batch.h"

#include <algorithm>

#include "call_later.h"
#include "grey/common/client_identity.h"
#include "grey/glue/prefix.h"
#include "pacer.h"
#include "pubsub/pubsub.h"
#include "request_metrics.h"
#include "scripting/script_runner.h"
#include "transaction.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr uint64_t kLongScriptPollNs = 10'000'000;
constexpr char kWaitedTooLong[] =
    "other commands used up the time for computing; nothing was written";
constexpr char kReadFailed[] = "the command's keys could not be read; nothing was written";

constexpr uint64_t kListedPageBytes = 256 << 10;

std::string error_reply(std::string_view error) {
  Reply reply(2);
  reply.error(error);
  return std::move(reply.bytes());
}

std::string error_reply(KvCode code, const char* message) {
  return error_reply(error_text(code, message));
}

}  // namespace

// Posted, so that the commands of other connections in this loop iteration can join.
void OptimisticBatch::start() {
  post(loop_, [self = shared_from_this()] {
    self->gather();
    self->memory_.open(self->first().login().memory, ClaimKind::shared);
    self->context_->turns->contended(self->key_hashes()) ? self->take_turn() : self->read();
  });
}

void OptimisticBatch::gather() {
  const size_t known = jobs_.size();
  take_jobs_(&jobs_);
  for (size_t i = known; i < jobs_.size(); ++i) {
    for (const Buffer& key : jobs_[i].work->plan().inputs) keys_.emplace(key.text());
  }
}

std::vector<uint64_t> OptimisticBatch::key_hashes() const {
  std::vector<uint64_t> hashes;
  hashes.reserve(keys_.size());
  for (const std::string& key : keys_) hashes.push_back(KeyTurns::hash(key));
  return hashes;
}

void OptimisticBatch::take_turn() {
  context_->turns->acquire(loop_, key_hashes(), [self = shared_from_this()](KeyTurns::Turn turn) {
    self->turn_ = std::move(turn);
    self->gather();
    self->read();
  });
}

void OptimisticBatch::read() {
  if (context_->stopping) return refuse(KvCode::starting, "the node is stopping");
  if (first().is_cancelled || loop_->now_ns() > first().start_by_ns) {
    return reply_to_first(error_reply(KvCode::busy, "the client has gone; nothing was written"));
  }
  if (keys_.size() > kMaxOverlayKeys) {
    if (jobs_.size() == 1) return reply_to_first(error_reply(overflow_error(context_->settings)));
    return refuse(KvCode::too_large, "");
  }
  const std::vector<Condition>& watches = first().plan().conditions;
  const uint64_t commands = jobs_.size() - counted_jobs_;
  if (keys_.empty() && watches.empty()) {
    auto denial = first().login().recheck(KvPermission::connect, "eval");
    if (!denial && commands != 0) denial = first().login().charge(commands);
    if (denial) return refuse(denial->code, denial->message.c_str());
    counted_jobs_ = jobs_.size();
    return compute();
  }
  const bool with_versions = context_->is_finalized(loop_);
  std::vector<Step> steps;
  for (const std::string& name : keys_) {
    const Buffer key = Buffer::copy_of(name);
    steps.push_back({KvTxnVerb::get, key});
    if (with_versions) steps.push_back({KvTxnVerb::get, key, {}, kKvGetVersion});
  }
  if (isolates_jobs()) steps.front().flags |= kKvWithoutLocks;
  submit_transaction(context_, first().login(), loop_, {watches, steps, deadline_ns(), commands},
                     [self = shared_from_this(), with_versions](const KvTxnResponse& response) {
                       self->read_ended(response, with_versions);
                     });
}

void OptimisticBatch::read_ended(const KvTxnResponse& response, bool with_versions) {
  if (response.code == KvCode::unknown_outcome) return read_failed(KvCode::busy, kReadFailed);
  if (response.code != KvCode::ok) return read_failed(response.code, response.message);
  counted_jobs_ = jobs_.size();
  if (response.held == 0 && isolates_jobs()) return retry_singly(1);
  if (response.held == 0) {
    Reply aborted(first().reply.protocol());
    aborted.null_array();
    return reply_to_first(std::move(aborted.bytes()));
  }
  snapshot_.keys.clear();
  const KvTxnResult* result = response.results;
  uint64_t bytes = 0;
  for (const std::string& name : keys_) {
    bytes += result->value.size;
    if (result->code == KvCode::busy) return read_failed(KvCode::busy, kReadFailed);
    if (!is_expected(result->code) || bytes > context_->settings.most_bytes) {
      return read_failed(
          KvCode::too_large,
          "the values that the command reads exceed limits.batch; nothing was written");
    }
    ReadKey& key = snapshot_.keys[name];
    if (result->code == KvCode::ok) key.value = {Buffer::copy_of(result->value), result->ttl_ms};
    key.revision = (result++)->revision;
    if (with_versions) key.version = Buffer::copy_of((result++)->value);
  }
  snapshot_bytes_ = bytes;  // which the service has reserved until now
  memory_.resize(std::max(memory_.bytes(), bytes));
  compute();
}

// A key that the script does not need may be forbidden or too large.
void OptimisticBatch::read_failed(KvCode code, const char* message) {
  if (guesses_.empty()) return refuse(code, message);
  for (const std::string& key : std::exchange(guesses_, {})) keys_.erase(key);
  may_guess_ = false;
  read();
}

void OptimisticBatch::compute() {
  const bool may_merge =
      !suspects_watch_ && !jobs_.front().is_watched && first().login().has_watch_flags();
  const auto needs_worker = [](const OptimisticJob& job) {
    return job.work->plan().runs_script || job.is_long;
  };
  if (std::ranges::any_of(jobs_, needs_worker)) return compute_on_worker(may_merge);
  context_->pacers[loop_->index()]->run(
      [this, self = shared_from_this(), may_merge, by_ns = run_by_ns()] {
        if (loop_->now_ns() > by_ns) return refuse(KvCode::busy, kWaitedTooLong);
        run_ = run_on_overlay(context_, snapshot_, jobs_, may_merge, RunsOn::loop);
        run_.needs_higher_limits ? compute_on_worker(may_merge) : computed();
      });
}

void OptimisticBatch::compute_on_worker(bool may_merge) {
  run_ = {};
  if (jobs_.front().is_long) return start_long_run(may_merge, memory_.bytes());
  run_on_worker(may_merge, [] {});
}

// It needs the node's one long run, and memory for a script's heap. It never keeps the former while
// it waits for the latter, because the account that has overdrawn may be waiting for its own run.
void OptimisticBatch::start_long_run(bool may_merge, uint64_t held_bytes) {
  const auto self = shared_from_this();
  const auto retry = [self, may_merge, held_bytes] { self->start_long_run(may_merge, held_bytes); };
  if (context_->runs_long_script.exchange(true)) {
    if (context_->stopping || loop_->now_ns() >= first().deadline_ns) {
      memory_.resize(held_bytes);
      return refuse(KvCode::busy, "other long scripts are running; nothing was written");
    }
    turn_ = nullptr;
    return call_later(loop_, kLongScriptPollNs, retry);
  }
  // The whole budget already stops other large requests. More would disconnect other clients.
  const uint64_t heap_bytes =
      std::min(context_->settings.script_memory_bytes, memory_.account()->limit_bytes());
  const uint64_t bytes =
      std::max(held_bytes, snapshot_bytes_ + (first().plan().runs_script ? heap_bytes : 0));
  if (!memory_.try_resize(bytes)) {
    context_->runs_long_script = false;
    return wait_for_memory(bytes, retry);
  }
  run_on_worker(may_merge, [this, held_bytes] {
    context_->runs_long_script = false;
    // A result takes over the heap's memory, so that it need not queue again.
    if (run_.replies.empty()) memory_.resize(held_bytes);
  });
}

void OptimisticBatch::run_on_worker(bool may_merge, std::function<void()> ended) {
  const auto run = [this, may_merge, by_ns = run_by_ns()] {
    has_expired_ = context_->host->clock()->monotonic_ns() > by_ns;
    if (!has_expired_) run_ = run_on_overlay(context_, snapshot_, jobs_, may_merge, RunsOn::worker);
  };
  const auto done = [self = shared_from_this(), ended = std::move(ended)](bool ran) {
    ended();
    if (self->has_expired_) return self->refuse(KvCode::busy, kWaitedTooLong);
    ran ? self->computed() : self->refuse(KvCode::busy, "all workers are busy");
  };
  context_->queues[loop_->index()]->run_on_worker(jobs_.front().is_long, run, done);
}

void OptimisticBatch::computed() {
  if (!run_.replies.empty()) return commit_with_memory();
  if (run_.needs_higher_limits) {
    jobs_.front().is_long = true;
    return finish();
  }
  if (loop_->now_ns() >= first().deadline_ns) {
    return refuse(KvCode::busy,
                  "the script did not finish reading its keys in time; pass them in KEYS. Nothing "
                  "was written");
  }
  for (const std::string& key : std::exchange(guesses_, {})) {
    if (!run_.used_keys.contains(key)) keys_.erase(key);
  }
  if (run_.unread_keys.empty() && run_.unlisted_pattern) {
    const KeyPattern& pattern = snapshot_.patterns.emplace_back(*run_.unlisted_pattern);
    const std::string prefix = literal_prefix(pattern.glob);
    return list({prefix, behind_prefix(prefix)});
  }
  keys_.insert(run_.unread_keys.front());
  for (const std::string& key : run_.unread_keys) {
    const bool fits = may_guess_ && keys_.size() < kMaxOverlayKeys;
    if (fits && keys_.insert(key).second) guesses_.push_back(key);
  }
  read();
}

// Only a few runs are in progress at a time, but any number of results could wait for their
// commits.
void OptimisticBatch::commit_with_memory() {
  uint64_t bytes = snapshot_bytes_ + kCopiesOfRequest * run_.effects.bytes;
  for (const std::string& reply : run_.replies) bytes += reply.size();
  if (memory_.try_resize(bytes)) return commit();
  run_ = {};
  snapshot_.keys.clear();
  memory_.resize(snapshot_bytes_ = 0);
  wait_for_memory(bytes, [this] { read(); });
}

void OptimisticBatch::wait_for_memory(uint64_t bytes, std::function<void()> granted) {
  turn_ = nullptr;
  const uint64_t left_ns = first().deadline_ns - std::min(first().deadline_ns, loop_->now_ns());
  const auto ended = [this, self = shared_from_this(), held_bytes = memory_.bytes(),
                      granted = std::move(granted)](bool has_memory) {
    if (has_memory && loop_->now_ns() < first().deadline_ns) return granted();
    memory_.resize(held_bytes);
    reply_to_first(error_reply(KvCode::busy, "request buffers are full; nothing was written"));
  };
  memory_.wait(bytes, left_ns, ended);
}

// Adds the keys of the latest pattern. Keys that are created after this are not noticed.
void OptimisticBatch::list(const KeyRange& range) {
  const KeySource source{context_, loop_, first().login(), snapshot_.patterns.back().database};
  const auto listed = [this, self = shared_from_this(), prefix = source.prefix()](KeyPage page) {
    if (page.error) return reply_to_first(error_reply(page.error->text));
    const Glob glob(snapshot_.patterns.back().glob);
    for (const KeyPage::Entry& entry : page.entries) {
      if (glob.matches(entry.key)) keys_.insert(prefix + entry.key);
    }
    if (!page.rest || keys_.size() > kMaxOverlayKeys) return read();
    if (context_->stopping || loop_->now_ns() >= first().deadline_ns) {
      return reply_to_first(error_reply(KvCode::busy, "KEYS did not finish in time; use SCAN"));
    }
    list(*page.rest);
  };
  read_keys(source, range, {.bytes = kListedPageBytes}, listed);
}

// Without writes, the jobs have taken effect at the moment of the read.
void OptimisticBatch::commit() {
  for (const Publication& each : run_.effects.publications) {
    const auto denial = check_permission(first().login().caller.get(), KvPermission::write_key,
                                         "publish", true, each.channel.text());
    if (denial) return refuse(denial->code, denial->message.c_str());
  }
  if (run_.effects.changes.empty()) return publish();
  std::vector<Condition> conditions = first().plan().conditions;
  append_conditions(snapshot_, &conditions);
  // If a shared commit is too large, its jobs run again singly.
  const size_t max_steps = jobs_.size() > 1
                               ? SIZE_MAX
                               : kMaxTxnParts - std::min<size_t>(conditions.size(), kMaxTxnParts);
  std::vector<Step> steps =
      steps_of(run_.effects, snapshot_, context_->settings.value_bytes, max_steps);
  if (jobs_.size() > 1 && !prepare_shared_commit(&steps)) return retry_singly(jobs_.size());
  submit_transaction(
      context_, first().login(), loop_, {conditions, steps, deadline_ns(), 0},
      [self = shared_from_this()](const KvTxnResponse& response) { self->commit_ended(response); });
}

// Locks outlast only a failure of the shard of the first write. That must be the shard which every
// job needs anyway; false if none of them writes to it.
bool OptimisticBatch::prepare_shared_commit(std::vector<Step>* steps) const {
  const Login& login = first().login();
  if (login.has_watch_flags()) {
    for (Step& step : *steps) step.flags |= kKvInOrder;
  }
  if (!isolates_jobs()) return true;
  const auto is_in_home = [&login, home = home_shard(first())](const Step& step) {
    return login.batching->shard_of(step.key.view()) == home;
  };
  return std::stable_partition(steps->begin(), steps->end(), is_in_home) != steps->begin();
}

void OptimisticBatch::commit_ended(const KvTxnResponse& response) {
  if (response.code == KvCode::unknown_outcome) {
    std::ranges::fill(run_.replies, error_reply(response.code, response.message));
    return finish();
  }
  if (response.code != KvCode::ok) return refuse(response.code, response.message);
  if (response.held != 0) {
    for (OptimisticJob& job : jobs_) job.is_watched = job.is_watched || suspects_watch_;
    return publish();
  }
  suspects_watch_ = run_.effects.has_merged;
  if (suspects_watch_) return compute();
  context_->metrics->conflict();
  if (loop_->now_ns() >= first().deadline_ns) {
    return reply_to_first(error_reply(
        KvCode::busy, "other clients kept changing the command's keys; nothing was written"));
  }
  turn_ ? read() : take_turn();
}

void OptimisticBatch::publish() {
  turn_ = nullptr;
  const size_t count = run_.effects.publications.size();
  if (count == 0) return finish();
  const auto sent = [self = shared_from_this(),
                     missing = std::make_shared<size_t>(count)](uint64_t /*receivers*/) {
    if (--*missing == 0) self->finish();
  };
  context_->pacers[loop_->index()]->repeat([this, sent, count, next = size_t{0}]() mutable {
    const Publication& each = run_.effects.publications[next++];
    context_->pubsub->publish(loop_, each.channel, each.message, sent);
    return next < count;
  });
}

// Nothing was written. The cause may lie with any of the jobs, so they try again singly.
void OptimisticBatch::refuse(KvCode code, const char* message) {
  if (jobs_.size() == 1) return reply_to_first(error_reply(code, message));
  retry_singly(jobs_.size());
}

void OptimisticBatch::retry_singly(size_t count) {
  for (size_t i = 0; i < count; ++i) jobs_[i].runs_alone = true;
  run_ = {};
  finish();
}

void OptimisticBatch::reply_to_first(std::string reply) {
  run_.replies = {std::move(reply)};
  finish();
}

void OptimisticBatch::finish() {
  turn_ = nullptr;
  first().login().refund(counted_jobs_ - std::min(counted_jobs_, run_.replies.size()));
  for (std::string& reply : run_.replies) {
    jobs_.front().work->reply.bytes() = std::move(reply);
    jobs_.front().done();
    jobs_.pop_front();
  }
  memory_.close();
  ended_(std::exchange(jobs_, {}));
}

}  // namespace grey::resp

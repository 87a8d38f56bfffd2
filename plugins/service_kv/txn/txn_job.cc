#include "txn/txn_job.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "grey/glue/crc32c.h"
#include "grey/glue/mark.h"
#include "grey/kv_transactions.h"
#include "txn/atomic_read.h"
#include "txn/level_wait.h"
#include "txn/txn_draft.h"

namespace grey::kv {
namespace {

constexpr char kLevelIsTooLow[] =
    "transactions across shards, with a session, with abort on error, with integer compares, "
    "with key versions or with leases require feature level 3; upgrade all nodes, then run greyctl "
    "cluster "
    "finalize. Nothing was written";

// The fingerprint leaves out the limits, which may differ between the nodes that a client tries.
CommandSession session_for(Txn txn, const KvTxnOptions& options, const RouterShared& shared) {
  for (auto* branch : {&txn.then, &txn.otherwise}) {
    for (TxnOperation& operation : *branch) operation.most = 0;
  }
  CommandSession session;
  std::memcpy(session.client.data(), options.session_id, session.client.size());
  session.serial = options.serial;
  session.retention_ms = shared.session_retention_ms;
  session.fingerprint = crc32c(encode_txn(txn).view(), options.abort_on_error != 0 ? 1 : 0);
  return session;
}

// A minimal transaction with the same home, which stores the session. `txn` must have a write.
Txn session_probe(const Txn& txn) {
  const auto writes = [](const TxnOperation& operation) { return operation.verb != TxnVerb::get; };
  const auto& branch = std::ranges::any_of(txn.then, writes) ? txn.then : txn.otherwise;
  Txn probe;
  probe.then.push_back({TxnVerb::put, std::ranges::find_if(branch, writes)->key});
  return probe;
}

// Each operation counts, because the Redis API combines many commands into one transaction. A
// shard without operations has served a read for its compares.
void count_load(const TxnPlan& plan, const TxnAnswer& answer, Router* router) {
  const bool took_else = answer.code == KvCode::ok && !answer.held;
  const uint64_t now_ns = router->own_loop()->now_ns();
  for (const TxnPlan::Part& part : plan.parts()) {
    const auto& operations = took_else ? part.program.otherwise : part.program.then;
    for (const TxnOperation& operation : operations) {
      router->shard_load()->count(part.group, operation.verb != TxnVerb::get, now_ns);
    }
    if (operations.empty() && !part.program.compares.empty()) {
      router->shard_load()->count(part.group, false, now_ns);
    }
  }
}

}  // namespace

void deliver_txn_answer(const TxnAnswer& answer, KvTransactionDone* done) {
  std::vector<KvTxnResult> results;
  results.reserve(answer.outcomes.size());
  for (const TxnOutcome& outcome : answer.outcomes) {
    results.push_back({outcome.code, 0, outcome.revision, outcome.ttl_ms, outcome.value});
  }
  KvTxnResponse response{};
  response.struct_size = sizeof(response);
  response.code = answer.code;
  response.message = *answer.message != '\0' ? answer.message : usual_message(answer.code);
  response.held = answer.held ? 1 : 0;
  response.repeated = answer.repeated ? 1 : 0;
  response.aborted = answer.aborted ? 1 : 0;
  response.failed_operation = answer.failed_operation;
  response.results = results.data();
  response.result_count = static_cast<uint32_t>(results.size());
  done->done(&response);
}

void TxnJob::start(RouterShared* shared, Router* router, const KvTxnRequest& request,
                   const KvTxnOptions& options, OwnerCheck check, MemoryAccount* account,
                   bool over_quota, KvTransactionDone* done) {
  Refusal refusal{router->refusal()};
  std::optional<TxnDraft> draft;
  if (refusal.code == KvCode::ok) refusal = draft.emplace(shared, *router).take(request);
  if (options.has_session != 0 && options.serial == 0) {
    refusal = {KvCode::bad_request, "session serials start at 1"};
  }
  if (refusal.code == KvCode::ok && over_quota && options.has_session == 0) {
    refusal = {kQuotaExceeded};
  }
  if (refusal.code != KvCode::ok || !draft) {
    return post(router->own_loop(), [refusal, done] {
      deliver_txn_answer({refusal.code, refusal.message}, done);
    });
  }
  auto* job = new TxnJob(router, over_quota ? session_probe(draft->txn()) : draft->txn(), done);
  if (!over_quota) job->owner_check_ = std::move(check);
  job->may_lock_ = draft->may_lock();
  TxnSettings& settings = job->settings_;
  settings.deadline_ns = request.deadline_ns != 0
                             ? request.deadline_ns
                             : router->own_loop()->now_ns() + kDefaultTimeoutNs;
  if (!draft->txn().only_reads()) {
    settings.abort_on_error = options.abort_on_error != 0;
    if (options.has_session != 0) settings.session = session_for(draft->txn(), options, *shared);
    if (settings.session) settings.session->over_quota = over_quota;
    settings.recalls_results = settings.session && (options.flags & kKvRecallResults) != 0;
  }
  job->memory_.open(router->results(), account);
  job->run_with_memory();
}

// A write cannot be repeated with more memory, so it waits for what the client needed last time.
void TxnJob::run_with_memory() {
  if (!plan_->has_gets() || plan_->txn().only_reads()) return run();
  const uint64_t bytes = std::min(memory_.expected_bytes(), memory_.max_bytes());
  if (memory_.keep(bytes)) return run();
  memory_.reserve(bytes, &settings_.deadline_ns, [this](bool granted) {
    granted ? run() : respond({KvCode::busy, kNoResultMemory});
  });
}

TxnJob::TxnJob(Router* router, const Txn& txn, KvTransactionDone* done)
    : router_(router), done_(done), plan_(std::make_unique<TxnPlan>(txn, router->map())) {
  router_->begun(plan_->encoded().size());
  settings_.steps = &steps_;
  settings_.memory = &memory_;
}

TxnJob::~TxnJob() {
  router_->ended(plan_->encoded().size());
}

void TxnJob::run() {
  const ControlState& control = *router_->current_topology()->control;
  const bool enabled = control.cluster.level >= kTxnLevel;
  if (enabled && plan_->txn().only_reads()) return run_without_log();
  if (fits_older_levels()) return run_as_plain_entry();
  // A shard has split since the caller put these writes together.
  if (!may_lock_ && !in_doubt_ && plan_->parts().size() != 1 && !plan_->txn().only_reads()) {
    return router_->calls()->soon([this] { respond({.held = false}); });
  }
  if (enabled && attaches_leases()) return;
  if (enabled) return coordinate();
  const Refusal refusal =
      wait_for_level(router_, kTxnLevel, settings_.deadline_ns, kLevelIsTooLow, [this] { run(); });
  if (refusal.code == KvCode::ok) return;
  router_->calls()->soon([this, refusal] { respond({refusal.code, refusal.message}); });
}

bool TxnJob::attaches_leases() {
  const auto attached = [this](const Denial& result) {
    if (result.code == KvCode::ok) return coordinate();
    // An earlier attempt may have been applied while the lease existed, which only the home knows.
    settings_.must_not_write = result.code == KvCode::condition_failed && settings_.session;
    settings_.must_not_write ? coordinate() : respond({result.code, result.message.c_str()});
  };
  return owner_check_ &&
         attach_leases(router_, *plan_, owner_check_, settings_.deadline_ns, attached);
}

bool TxnJob::fits_older_levels() const {
  return plan_->parts().size() == 1 && !settings_.abort_on_error && !settings_.session &&
         !plan_->txn().needs_txn_level();
}

void TxnJob::run_as_plain_entry() {
  const auto applied = [this](const Operation& answer) {
    steps_.add(answer.group, answer.timeline);
    if (answer.code != KvCode::ok) return respond({answer.code, answer.message});
    TxnResult result;
    // A newer node may have done more than this one understands.
    if (!decode_txn_result(answer.value.view(), &result)) return respond({KvCode::unknown_outcome});
    respond({.held = result.succeeded, .outcomes = std::move(result.outcomes)});
  };
  router_->calls()->call(
      {OperationKind::txn, plan_->parts().front().group, plan_->encoded(), settings_.deadline_ns},
      applied);
}

// Under heavy writes it falls back to shared locks, which make the writers wait. It also needs
// log entries to make a shard track erases.
void TxnJob::run_without_log() {
  const auto read = [this](std::optional<TxnAnswer> answer) {
    if (answer) return respond(std::move(*answer));
    may_lock_ || plan_->parts().size() == 1 ? coordinate() : respond({.held = false});
  };
  std::make_shared<AtomicRead>(router_, plan_.get(), &settings_, read)->start();
}

void TxnJob::coordinate() {
  const auto ended = [this](const TxnAnswer& answer) {
    if (settings_.must_not_write && answer.aborted)
      return respond({KvCode::condition_failed, kLeaseEndedMessage});
    const bool read_in_doubt = answer.code == KvCode::unknown_outcome && plan_->txn().only_reads();
    respond(read_in_doubt ? TxnAnswer{KvCode::no_quorum} : answer);
  };
  std::make_shared<Coordinator>(router_, plan_.get(), settings_, ended)->start();
}

void TxnJob::plan_again() {
  GREY_MARK("split: a transaction is planned again");

  plan_ = std::make_unique<TxnPlan>(plan_->txn(), router_->map());
  ++steps_.restarts;
  settings_.must_not_write = false;

  run();
}

void TxnJob::respond(TxnAnswer answer) {
  if (answer.code == kMoved) {
    in_doubt_ = in_doubt_ || answer.may_be_applied;
    return router_->calls()->soon([this] { plan_again(); });
  }
  const bool is_final = answer.code == KvCode::ok || answer.code == KvCode::bad_request ||
                        (settings_.must_not_write && answer.code == KvCode::condition_failed);
  if (in_doubt_ && !is_final) answer = {KvCode::unknown_outcome};
  if (plan_->has_gets() && answer.code == KvCode::ok) {
    uint64_t bytes = 0;
    for (const TxnOutcome& outcome : answer.outcomes) bytes += outcome.value.size;
    memory_.note(bytes);
    if (!memory_.keep_written(bytes)) withhold_values(&answer.outcomes, KvCode::busy);
  }
  count_load(*plan_, answer, router_);
  router_->slow_log()->request_ended("txn", answer.code, steps_, router_->exact_now_ns());
  deliver_txn_answer(answer, done_);
  delete this;
}

}  // namespace grey::kv

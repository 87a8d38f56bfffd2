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

bool fits_older_levels(const TxnJob& job) {
  return job.plan->parts().size() == 1 && !job.settings.abort_on_error && !job.settings.session &&
         !job.plan->txn().needs_txn_level();
}

TxnAnswer plain_entry_answer(const Operation& entry) {
  if (entry.code != KvCode::ok) return {entry.code, entry.message};
  TxnResult result;
  // A newer node may have done more than this one understands.
  if (!decode_txn_result(entry.value.view(), &result)) return {KvCode::unknown_outcome};
  return {.held = result.succeeded, .outcomes = std::move(result.outcomes)};
}

// What an answer borrows from, besides the job's replies.
struct AnswerSources {
  ShardReply entry;
  Denial attached{};
};

// Chooses how to run the current plan. Always suspends.
Async<TxnAnswer> run_txn_plan(TxnJob* job, const OwnerCheck& check, AnswerSources* sources) {
  Router* router = job->router;
  const TxnPlan& plan = *job->plan;
  TxnSettings& settings = job->settings;
  const bool enabled = router->current_topology()->control->cluster.level >= kTxnLevel;
  const bool only_reads = plan.txn().only_reads();
  if (!(enabled && only_reads) && fits_older_levels(*job)) {
    InternalCall call{OperationKind::txn, plan.parts().front().group, plan.encoded(),
                      settings.deadline_ns};
    sources->entry = co_await router->calls()->ask_shard(std::move(call));
    job->steps.add(sources->entry->group, sources->entry->timeline);
    co_return plain_entry_answer(*sources->entry);
  }
  const bool may_coordinate = settings.may_lock || plan.parts().size() == 1;
  // A shard has split since the caller put these writes together.
  if (!may_coordinate && !job->in_doubt && !only_reads) {
    co_await router->calls()->yield();
    co_return TxnAnswer{.held = false};
  }
  if (!enabled) {
    const Refusal refusal =
        co_await wait_for_level(router, kTxnLevel, settings.deadline_ns, kLevelIsTooLow);
    if (refusal.code != KvCode::ok) {
      co_await router->calls()->yield();
      co_return TxnAnswer{refusal.code, refusal.message};
    }
  }

  if (only_reads) {
    // Under heavy writes it falls back to shared locks, which make the writers wait. It also needs
    // log entries to make a shard track erases.
    std::optional<TxnAnswer> read = co_await read_atomically(job);
    if (read) co_return std::move(*read);
    if (!may_coordinate) co_return TxnAnswer{.held = false};
  } else if (check) {
    Denial& attached = sources->attached;
    attached = co_await attach_leases(router, plan, check, settings.deadline_ns);
    // An earlier attempt may have been applied while the lease existed, which only the home knows.
    settings.must_not_write = attached.code == KvCode::condition_failed && settings.session;
    if (attached.code != KvCode::ok && !settings.must_not_write) {
      co_return TxnAnswer{attached.code, attached.message.c_str()};
    }
  }
  TxnAnswer answer = co_await coordinate_txn(job);
  if (settings.must_not_write && answer.aborted) {
    co_return TxnAnswer{KvCode::condition_failed, kLeaseEndedMessage};
  }
  if (only_reads && answer.code == KvCode::unknown_outcome) co_return TxnAnswer{KvCode::no_quorum};
  co_return std::move(answer);
}

void plan_again(TxnJob* job) {
  GREY_MARK("split: a transaction is planned again");
  const TxnPlan old = std::move(*job->plan);
  job->plan.emplace(old.txn(), job->router->map());
  ++job->steps.restarts;
  job->settings.must_not_write = false;
}

void end_txn_job(TxnJob* job, TxnAnswer answer, KvTransactionDone* done) {
  Router* router = job->router;
  if (job->plan->has_gets() && answer.code == KvCode::ok) {
    uint64_t bytes = 0;
    for (const TxnOutcome& outcome : answer.outcomes) bytes += outcome.value.size;
    job->memory.note(bytes);
    if (!job->memory.keep_written(bytes)) withhold_values(&answer.outcomes, KvCode::busy);
  }
  count_load(*job->plan, answer, router);
  router->slow_log()->request_ended("txn", answer.code, job->steps, router->exact_now_ns());
  deliver_txn_answer(answer, done);
  router->ended(job->plan->encoded().size());
}

// It copies `txn` and `settings` before it suspends.
Async<> run_txn_job(Router* router, const Txn& txn, const TxnSettings& settings, OwnerCheck check,
                    MemoryAccount* account, KvTransactionDone* done) {
  TxnJob job(router, txn, settings);
  router->begun(job.plan->encoded().size());
  job.memory.open(router->results(), account);
  // A write cannot be repeated with more memory, so it waits for what the client needed last time.
  if (job.plan->has_gets() && !job.plan->txn().only_reads()) {
    const uint64_t bytes = std::min(job.memory.expected_bytes(), job.memory.max_bytes());
    if (!job.memory.keep(bytes)) {
      Awaited<bool> reserved;
      job.memory.reserve(bytes, &job.settings.deadline_ns, reserved.callback());
      const bool granted = co_await reserved;
      if (!granted) co_return end_txn_job(&job, {KvCode::busy, kNoResultMemory}, done);
    }
  }

  AnswerSources sources;
  TxnAnswer answer = co_await run_txn_plan(&job, check, &sources);
  while (answer.code == kMoved) {
    job.in_doubt = job.in_doubt || answer.may_be_applied;
    co_await router->calls()->yield();
    plan_again(&job);
    answer = co_await run_txn_plan(&job, check, &sources);
  }
  const bool is_final = answer.code == KvCode::ok || answer.code == KvCode::bad_request ||
                        (job.settings.must_not_write && answer.code == KvCode::condition_failed);
  if (job.in_doubt && !is_final) answer = {KvCode::unknown_outcome};
  end_txn_job(&job, std::move(answer), done);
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

void start_txn(RouterShared* shared, Router* router, const KvTxnRequest& request,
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
  TxnSettings settings;
  settings.may_lock = draft->may_lock();
  settings.deadline_ns = request.deadline_ns != 0
                             ? request.deadline_ns
                             : router->own_loop()->now_ns() + kDefaultTimeoutNs;
  if (!draft->txn().only_reads()) {
    settings.abort_on_error = options.abort_on_error != 0;
    if (options.has_session != 0) settings.session = session_for(draft->txn(), options, *shared);
    draft->allow_blind_puts();
    if (settings.session) settings.session->over_quota = over_quota;
    settings.recalls_results = settings.session && (options.flags & kKvRecallResults) != 0;
  }
  router->calls()->spawn(
      over_quota
          ? run_txn_job(router, session_probe(draft->txn()), settings, nullptr, account, done)
          : run_txn_job(router, draft->txn(), settings, std::move(check), account, done));
}

}  // namespace grey::kv

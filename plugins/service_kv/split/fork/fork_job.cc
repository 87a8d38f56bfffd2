#include "split/fork/fork_job.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "grey/glue/mark.h"
#include "grey/glue/plugin.h"
#include "grey/glue/status.h"
#include "layout/move_settings.h"
#include "layout/placement.h"
#include "runtime/engine_pages.h"
#include "runtime/loops.h"
#include "shard/engine_backlog.h"
#include "split/fork/child_import.h"

namespace grey::kv {
namespace {

constexpr uint64_t kForkPollNs = 20'000'000;
constexpr uint64_t kForkPatienceNs = 30'000'000'000;  // with an engine that is busy or full
constexpr uint32_t kForkPageItems = 8192;
constexpr uint64_t kForkPageBytes = 1 << 20;
constexpr uint64_t kPacedPagesPerSecond = 4;
// The journal may grow by this, and by a quarter of what is copied, before the copy is unpaced.
constexpr uint64_t kUnhurriedJournalBytes = 16 << 20;

// On the parent's loop.
class ForkJob {
 public:
  ForkJob(RouterShared* shared, Router* router, ShardReplica* parent, SplitPlanId plan)
      : shared_(shared),
        router_(router),
        scope_(router->calls()),
        parent_(parent),
        // The children belong to other loops, whose hot records they must not touch.
        engine_(static_cast<Storage*>(shared->host->interface_of(Storage::kInterfaceId))),
        plan_(plan) {}

  Async<> run() {
    const bool has_source = co_await await_source();
    if (!has_source) co_return;
    parent_->fork_progress = {.is_running = true};
    Status status = co_await begin_imports();
    if (status.ok()) status = co_await copy();
    if (status.ok()) status = co_await commit();
    parent_->fork_progress = {};
    if (status.ok()) co_return;
    GREY_MARK("split: a fork gives up");
    if (status.code == StatusCode::cancelled) co_return;
    log_line(shared_->host, LogLevel::warning, group_name(parent_->group_number()),
             ": cannot copy it for the split: ", describe(status),
             "; the new shards will get their data from another node");
  }

 private:
  const Topology& topology() const { return *router_->current_topology(); }

  // Only the first replicas of a group can start with a state.
  bool needs_data(uint32_t child) const {
    ReplicaLog left = ReplicaLog::none;
    shared_->consensus->replica_of(child, &left);
    return left == ReplicaLog::none && topology().control->groups[child].generation == 1;
  }

  bool is_wanted() const {
    return !scope_->stopping() && router_->serving() && shared_->forks.is_running(plan_.children) &&
           parent_->group() && !parent_->closing() &&
           (needs_data(plan_.children) || needs_data(plan_.children + 1));
  }

  // The children must not inherit data that may be wrong.
  bool may_continue() const {
    return is_wanted() && parent_->health().is_current(source_.state) &&
           *parent_->health().problem() == '\0';
  }

  Async<bool> await_source() {
    while (is_wanted()) {
      if (parent_->fork_source.handover.plan == plan_) {
        source_ = std::exchange(parent_->fork_source, {});
        co_return true;
      }
      const bool is_copying = topology().map.phase(plan_.children) == GroupPhase::loading;
      if (!is_copying || parent_->machine()->has_passed_fork(plan_)) {
        GREY_MARK("split: a replica misses the fork");
        break;
      }
      co_await scope_->sleep(kForkPollNs);
    }
    co_return false;
  }

  // Repeats a call that the engine has refused. After `no_space`, a commit may have had an effect.
  Async<Status> persist(std::function<Async<Status>()> call, bool waits_for_space = true) {
    const uint64_t deadline_ns = scope_->now_ns() + kForkPatienceNs;
    while (may_continue()) {
      const Status status = co_await call();
      const bool is_refusal = status.code == StatusCode::busy ||
                              (waits_for_space && status.code == StatusCode::no_space);
      parent_->fork_progress.lacks_space = status.code == StatusCode::no_space;
      if (!is_refusal || scope_->now_ns() > deadline_ns) co_return status;
      co_await scope_->sleep(kForkPollNs);
    }
    co_return make_status(StatusCode::cancelled);
  }

  // The next start must find the plan in the engine, or it would not know of the imports.
  Async<Status> flush_control_state() {
    Awaited<Status> flushed;
    engine_->submit_flush(scope_->loop(), completion(flushed.callback()));
    co_return co_await flushed;
  }

  Async<Status> begin_import(uint32_t child) {
    PartitionState state{};
    state.struct_size = sizeof(state);
    Status status = make_status(StatusCode::busy);
    const auto open = [&] { status = engine_->open_partition(child, &state); };
    co_await on_worker(scope_->loop(), shared_->host->workers(), open);
    if (!status.ok() || state.applied_index != 0) co_return status;
    StorageImport* import = nullptr;
    status = engine_->begin_import(child, kForkIndex, kBeginTerm, view_of(""), &import);
    if (!status.ok()) co_return status;
    imports_.try_emplace(child, scope_->loop(), Ref<StorageImport>::adopt(import),
                         topology().map.slots(child), source_.handover);
    co_return status;
  }

  Async<Status> begin_imports() {
    const auto flush = [this] { return flush_control_state(); };
    Status status = co_await persist(flush);
    for (uint32_t child = plan_.children; child < plan_.children + 2 && status.ok(); ++child) {
      const auto begin = [this, child] { return begin_import(child); };
      if (needs_data(child)) status = co_await persist(begin);
    }
    co_return status;
  }

  // In bytes per second. Writers are not slowed during a fork, so it must outrun them.
  uint64_t rate() const {
    const uint64_t journaled =
        parent_->split_throttle().journaled_bytes() - source_.journaled_bytes;
    if (journaled > kUnhurriedJournalBytes + parent_->fork_progress.copied_bytes / 4) {
      return UINT64_MAX;
    }
    const uint64_t limit = kSnapshotRate.value_in(*topology().control);
    const uint64_t rate = limit == 0 ? UINT64_MAX : limit;
    return has_compaction_backlog(engine_) ? std::min(rate, kBacklogCopyRate) : rate;
  }

  // In short steps, because the rate can change.
  Async<> pace(uint64_t started_ns, uint64_t bytes) {
    while (may_continue()) {
      const uint64_t resume_ns = started_ns + bytes * 1'000'000'000 / rate();
      if (scope_->now_ns() >= resume_ns) break;
      co_await scope_->sleep_until(std::min(resume_ns, scope_->now_ns() + kForkPollNs));
    }
  }

  Async<Status> read_page(EnginePages* pages, uint64_t* bytes) {
    pages->max_bytes = std::min(kForkPageBytes, rate() / kPacedPagesPerSecond);
    const bool has_page = co_await pages->next();
    if (!has_page) {
      if (parent_->health().is_current(source_.state)) parent_->health().report(pages->status());
      co_return pages->status();
    }
    for (const ScanItem& item : pages->items()) {
      const InheritedRecord record = classify_record(item.key);
      for (auto& [child, import] : imports_) import.offer(item, record);
      *bytes += item.key.size + item.value.size;
    }
    co_return ok_status();
  }

  Async<Status> write_page() {
    for (auto& entry : imports_) {
      const auto write = [import = &entry.second] { return import->write(); };
      const Status status = co_await persist(write);
      if (!status.ok()) co_return status;
    }
    co_return ok_status();
  }

  Async<Status> copy() {
    EnginePages pages(scope_, source_.state.view.get(), "", "");
    pages.max_items = kForkPageItems;
    pages.retries_busy = false;
    while (!imports_.empty() && pages.more()) {
      const uint64_t started_ns = scope_->now_ns();
      uint64_t bytes = 0;
      const auto read = [this, &pages, &bytes] { return read_page(&pages, &bytes); };
      Status status = co_await persist(read);
      if (!status.ok()) co_return status;
      if (!pages.more()) {
        for (auto& [child, import] : imports_) import.end_input();
      }
      status = co_await write_page();
      if (!status.ok()) co_return status;
      parent_->fork_progress.copied_bytes += bytes;
      if (pages.more()) co_await pace(started_ns, bytes);
    }
    co_return ok_status();
  }

  Async<Status> commit() {
    for (auto& entry : imports_) {
      const auto commit = [import = &entry.second] { return import->commit(); };
      Status status = co_await persist(commit, false);
      if (status.ok() && engine_->durable_index(entry.first) >= kForkIndex) continue;
      if (status.ok())
        status = make_status(StatusCode::unsupported, "the engine is not persistent");
      // The partition may have been switched, but not durably.
      Awaited<Status> dropped;
      engine_->submit_drop(scope_->loop(), entry.first, completion(dropped.callback()));
      (void)co_await dropped;  // the first error is the one to report
      co_return status;
    }
    co_return ok_status();
  }

  RouterShared* const shared_;
  Router* const router_;
  Scope* const scope_;
  ShardReplica* const parent_;
  Storage* const engine_;
  const SplitPlanId plan_;
  ForkSource source_;
  std::map<uint32_t, ChildImport> imports_;  // by group
};

Async<> run_fork(RouterShared* shared, Router* router, ShardReplica* parent, SplitPlanId plan) {
  {  // the imports end before the children open
    ForkJob job(shared, router, parent, plan);
    co_await job.run();
  }
  shared->forks.end(plan.children);
}

// This node can apply the parent's entry before it learns of the plan.
bool may_read_source(const RouterShared& shared, const Topology& topology,
                     const ShardReplica& parent) {
  const Handover& source = parent.fork_source.handover;
  if (source.plan.children < topology.groups())
    return shared.forks.is_running(source.plan.children);
  return parent.machine()->split().handover.attempt == source.attempt;
}

}  // namespace

void start_forks(RouterShared* shared, Router* router) {
  const std::shared_ptr<const Topology> topology = router->current_topology();
  for (ShardReplica* parent : router->replicas()) {
    const uint32_t children = topology->map.children_of(parent->group_number());
    const Split* split = children != 0 ? topology->own_fork(children) : nullptr;
    if (split && split->phase == SplitPhase::copying && shared->forks.try_start(children)) {
      router->calls()->spawn(run_fork(shared, router, parent, {children, split->epoch}));
    }
    if (parent->fork_source.state.view && !may_read_source(*shared, *topology, *parent)) {
      parent->fork_source = {};
    }
  }
}

}  // namespace grey::kv

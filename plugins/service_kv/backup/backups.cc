#include "backup/backups.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "backup/journal_page.h"
#include "backup/open_txns.h"
#include "backup/restored_file.h"
#include "grey/glue/plugin.h"
#include "grey/peers.h"
#include "layout/message.h"
#include "layout/placement.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

// Each holds some MiB and reads all that there is.
constexpr int kMostBackups = 2;
constexpr int kMostIncrements = kMaxJournalReaders;

}  // namespace

// Between the loop of whoever takes a backup and loop 0.
struct Backups::Line {
  Loop* loop;
  const BackupRequest request;
  KvBackupSink* sink;              // on `loop`; null: it wants to hear nothing any more
  BackupJob* job;                  // on loop 0, while it runs
};

class Backups::Handle final : public Implements<KvBackup> {
 public:
  Handle(Loop* home, std::shared_ptr<Line> line) : home_(home), line_(std::move(line)) {}

  void next() noexcept override {
    post(home_, [line = line_] {
      if (line->job) line->job->next();
    });
  }

 private:
  ~Handle() override {
    line_->sink = nullptr;
    post(home_, [line = line_] {
      if (!line->job) return;
      line->job->end(KvCode::unknown_outcome, "the client disconnected or stopped reading");
    });
  }

  Loop* home_;
  std::shared_ptr<Line> line_;
};

Backups::Backups(RouterShared* shared, LastBackup* last_backup)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      last_backup_(last_backup),
      host_(shared->host),
      views_(shared),
      stale_views_(&scope_, shared, &views_),
      journal_guard_(&scope_, shared) {
  const auto make = [this](MetricKind kind, const char* name, const char* help,
                           const char* labels) {
    return Ref<Instrument>::adopt(host_->meter()->instrument(kind, name, help, labels, nullptr, 0));
  };
  constexpr const char* kName = "grey_kv_backups_total";
  constexpr const char* kHelp = "Backups taken through this node, by result.";
  made_ = make(MetricKind::counter, kName, kHelp, "result=\"complete\"");
  failed_ = make(MetricKind::counter, kName, kHelp, "result=\"failed\"");
  shared->has_backup_views = [this](uint32_t group) { return views_.has_any(group); };
}

void Backups::set_topology(const std::shared_ptr<const Topology>& topology) {
  topology_ = topology;
  if (topology_->record.settings.restored.begin_index != 0) forget_restore();
}

// A restore that did not know which node this is has left the data of all shards.
void Backups::forget_restore() {
  RestoredFile file;
  if (scope_.stopping() || !load_restored_file(host_->files(), &file).ok()) return;
  if (file.number == 0) {
    for (uint32_t group = group_of_shard(0); group <= topology_->record.settings.shards; ++group) {
      if (shared_->consensus->replica_of(group, nullptr) == 0) scope_.spawn(drop_partition(group));
    }
  }
  (void)remove_restored_file(host_->files());  // else it is done again with the next start
}

Async<> Backups::drop_partition(uint32_t group) {
  Awaited<Status> dropped;
  shared_->storage->submit_drop(scope_.loop(), group, completion(dropped.callback()));
  const Status status = co_await dropped;
  if (status.ok()) co_return;
  log_line(host_, LogLevel::warning, "cannot delete the restored data of shard ",
           shard_of_group(group), ", which this node does not store: ", status.text);
}

KvBackup* Backups::open(Loop* loop, const BackupRequest& request, KvBackupSink* sink) {
  auto line = std::make_shared<Line>(Line{loop, request, sink, nullptr});
  post(scope_.loop(), [this, line] { scope_.spawn(run_backup(line)); });
  return new Handle(scope_.loop(), std::move(line));
}

Async<> Backups::run_backup(std::shared_ptr<Line> line) {
  const BackupRequest& request = line->request;
  // A stale backup finds the replicas by asking all members.
  const bool ready =
      topology_ && (request.consistency == KvConsistency::stale || topology_->knows_placement());
  if (!ready || scope_.stopping() || shared_->draining.load()) {
    co_return ended(line, KvCode::starting, usual_message(KvCode::starting));
  }
  const bool is_full = request.is_full();
  const auto competes = [&](const auto& job) { return !job->over() && job->is_full() == is_full; };
  if (std::ranges::count_if(jobs_, competes) >= (is_full ? kMostBackups : kMostIncrements)) {
    co_return ended(line, KvCode::busy,
                    "too many backups in progress on this node; retry later or use another node");
  }
  const auto deliver = [line](const Buffer& piece) {
    post(line->loop, [line, piece] {
      const BufferRef bytes = piece.ref();
      if (line->sink) line->sink->piece(&bytes);
    });
  };
  const auto report = [&](KvCode code, std::string why) { ended(line, code, std::move(why)); };
  BackupJob job(host_, shared_->routers[0].get(), shared_->rpc, this, topology_, deliver, report);
  line->job = &job;
  jobs_.push_back(&job);
  co_await job.run(request);
  assert(job.over() && "the client is told how its backup has ended");
  std::erase(jobs_, &job);
  line->job = nullptr;
}

void Backups::ended(const std::shared_ptr<Line>& line, KvCode code, std::string message) {
  if (!line->request.is_full()) {
    if (code != KvCode::ok) log_line(host_, LogLevel::info, "continuous backup: ", message);
  } else if (code == KvCode::ok) {
    made_->add(1);
    last_backup_->record();
    log_line(host_, LogLevel::info, "backup completed");
  } else {
    failed_->add(1);
    log_line(host_, LogLevel::warning, "backup failed: ", message);
  }
  post(line->loop, [line, code, text = std::move(message)] {
    if (KvBackupSink* sink = std::exchange(line->sink, nullptr)) sink->ended(code, text.c_str());
  });
}

bool Backups::ask_offer(uint32_t node, const FenceId& backup) {
  return shared_->rpc->send(node, encode_stale_request(backup));
}

Async<> Backups::serve_page(uint32_t from, ViewPageRequest request) {
  ViewPage page{ViewPageStatus::missing, false, {}, {}};
  if (request.group < topology_->groups()) {  // otherwise this node has not heard of the split yet
    Router* home = shared_->routers[shared_->consensus->loop_of(request.group)].get();
    const auto start = [&] { return read_page(home, request, &page); };
    co_await in_scope(scope_.loop(), home->calls(), start);
  }
  shared_->rpc->send(from, encode_view_page_reply(request.id, page));  // lost: asked again
}

// Leaves `page` alone if there is no such view.
Async<> Backups::read_page(Router* home, const ViewPageRequest& request, ViewPage* page) {
  const FencedView* kept = views_.find(request.group, request.fence);
  ShardReplica* replica = home->replica(request.group);
  if (!kept || !replica) co_return;
  const FencedView view = *kept;
  ReplicaHealth& health = replica->health();
  if (health.state() == RebuildState::rebuilding || (health.outvoted() && !view.stale)) {
    page->status = ViewPageStatus::failed;
    co_return;
  }
  *page = co_await read_view(home->calls(), request, view);
  if (health.is_current(view)) health.report(page->fault);
}

Async<ViewPage> Backups::read_view(Scope* home, const ViewPageRequest& request, FencedView view) {
  const PageForm form = request.form;
  if (request.lists_txns) {
    if (form == PageForm::backup) co_return co_await list_open_txns(home->loop(), view.view.get());
    co_return co_await list_for_link(home, view, request.fence);
  }
  if (!request.committed.empty()) {
    Ref<StorageView> resolved = *views_.resolved(request.group, request.fence);
    if (!resolved) {
      const Status status =
          co_await resolve_view(home->loop(), view, request.committed, form, &resolved);
      if (!status.ok()) co_return unreadable_page(status);
      if (auto* cache = views_.resolved(request.group, request.fence)) *cache = resolved;
    }
    view.view = std::move(resolved);
  }
  const uint32_t shard = shard_of_group(request.group);
  if (form == PageForm::increment) {
    co_return co_await read_journal_page(host_, home, view.view.get(), shard, request.slots,
                                         request.after);
  }
  co_return co_await read_view_page(host_, home, view, shard, request.after, form, request.slots);
}

void Backups::lease(const FenceId& fence, uint64_t duration_ns) {
  views_.lease_everywhere(fence, duration_ns, *topology_);
}

void Backups::listen(PeerRpc* rpc) {
  rpc->listen(MessageType::view_page_request, [this](const PeerMessage& message) {
    ViewPageRequest request;
    if (!decode_view_page_request(message.bytes, &request)) return false;
    if (!topology_ || scope_.stopping()) return true;
    if (request.group == kControlGroup) return false;
    scope_.spawn(serve_page(message.from, std::move(request)));
    return true;
  });
  rpc->listen(MessageType::stale_request, [this, rpc](const PeerMessage& message) {
    FenceId backup{};
    if (!decode_stale_request(message.bytes, &backup)) return false;
    if (!topology_) return true;
    rpc->send(message.from, encode_stale_offer(stale_views_.poll(backup)));
    return true;
  });
  rpc->listen(MessageType::stale_offer, [this](const PeerMessage& message) {
    StaleOffer offer;
    if (!decode_stale_offer(message.bytes, &offer)) return false;
    for (BackupJob* job : jobs_) job->offered(message.from, offer);
    return true;
  });
  rpc->listen(MessageType::view_lease, [this](const PeerMessage& message) {
    FenceId fence{};
    uint64_t duration_ns = 0;
    if (!decode_view_lease(message.bytes, &fence, &duration_ns)) return false;
    views_.lease(fence, std::min(duration_ns, FrozenViews::kLeaseNs));
    return true;
  });
}

void Backups::stop(Stopped stopped) {
  const auto jobs = std::exchange(jobs_, {});
  for (const auto& job : jobs) job->end(KvCode::starting, "this node is shutting down");
  scope_.close(std::move(stopped));
}

}  // namespace grey::kv

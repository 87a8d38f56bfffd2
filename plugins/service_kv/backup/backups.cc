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

namespace grey::kv {
namespace {

constexpr uint64_t kJobTickNs = 200'000'000;
// Each holds some MiB and reads all that there is.
constexpr int kMostBackups = 2;
constexpr int kMostIncrements = kMaxJournalReaders;

}  // namespace

// Between the loop of whoever takes a backup and loop 0.
struct Backups::Line {
  Loop* loop;
  const BackupRequest request;
  KvBackupSink* sink;              // on `loop`; null: it wants to hear nothing any more
  std::shared_ptr<BackupJob> job;  // on loop 0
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
      if (const auto job = std::exchange(line->job, nullptr)) {
        job->end(KvCode::unknown_outcome, "the client disconnected or stopped reading");
      }
    });
  }

  Loop* home_;
  std::shared_ptr<Line> line_;
};

Backups::Backups(RouterShared* shared, LastBackup* last_backup)
    : shared_(shared),
      last_backup_(last_backup),
      host_(shared->host),
      loop_(host_->loop(0)),
      views_(host_, shared->consensus),
      stale_views_(shared, &views_),
      journal_guard_(shared),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {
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
  if (!load_restored_file(host_->files(), &file).ok()) return;
  if (file.number == 0) {
    for (uint32_t group = group_of_shard(0); group <= topology_->record.settings.shards; ++group) {
      if (shared_->consensus->replica_of(group, nullptr) != 0) continue;
      ++under_way_;
      shared_->storage->submit_drop(loop_, group, completion([this](Status) { let_go(); }));
    }
  }
  (void)remove_restored_file(host_->files());  // else it is done again with the next start
}

void Backups::let_go() {
  if (--under_way_ == 0 && stop_done_) std::exchange(stop_done_, [] {})();
}

KvBackup* Backups::open(Loop* loop, const BackupRequest& request, KvBackupSink* sink) {
  auto line = std::make_shared<Line>(Line{loop, request, sink, nullptr});
  post(loop_, [this, line] { begin(line); });
  return new Handle(loop_, std::move(line));
}

void Backups::begin(const std::shared_ptr<Line>& line) {
  const BackupRequest& request = line->request;
  // A stale backup finds the replicas by asking all members.
  const bool ready =
      topology_ && (request.consistency == KvConsistency::stale || topology_->knows_placement());
  if (!ready || stop_done_ || shared_->draining.load()) {
    return ended(line, KvCode::starting, usual_message(KvCode::starting));
  }
  const bool is_full = request.is_full();
  const auto competes = [&](const auto& job) { return !job->over() && job->is_full() == is_full; };
  if (std::ranges::count_if(jobs_, competes) >= (is_full ? kMostBackups : kMostIncrements)) {
    return ended(line, KvCode::busy,
                 "too many backups in progress on this node; retry later or use another node");
  }
  const auto deliver = [line](const Buffer& piece) {
    post(line->loop, [line, piece] {
      const BufferRef bytes = piece.ref();
      if (line->sink) line->sink->piece(&bytes);
    });
  };
  line->job = std::make_shared<BackupJob>(
      host_, shared_->routers[0].get(), shared_->rpc, static_cast<BackupHost*>(this), topology_,
      deliver, [this, line](KvCode code, std::string why) { ended(line, code, std::move(why)); });
  jobs_.push_back(line->job);
  if (jobs_.size() == 1) timer_->arm(loop_->now_ns() + kJobTickNs);
  jobs_.back()->start(request);
}

void Backups::ended(const std::shared_ptr<Line>& line, KvCode code, std::string message) {
  line->job = nullptr;  // jobs_ has it until the next tick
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

void Backups::run() noexcept {
  std::erase_if(jobs_, [](const auto& job) { return job->over(); });
  const auto jobs = jobs_;
  for (const auto& job : jobs) job->tick();
  if (!jobs_.empty()) timer_->arm(loop_->now_ns() + kJobTickNs);
}

bool Backups::ask_offer(uint32_t node, const FenceId& backup) {
  return shared_->rpc->send(node, encode_stale_request(backup));
}

void Backups::offered(uint32_t node, const StaleOffer& offer) {
  for (const auto& job : jobs_) job->offered(node, offer);
}

void Backups::read_page(ViewPageRequest request, std::function<void(ViewPage)> done) {
  ++under_way_;
  Loop* home = host_->loop(shared_->consensus->loop_of(request.group));
  auto answer = [this, done = std::move(done)](ViewPage page) {
    post(loop_, [this, done, page = std::move(page)]() mutable {
      done(std::move(page));
      let_go();
    });
  };
  post(home, [this, home, answer = std::move(answer), wanted = std::move(request)] {
    const FencedView* kept = views_.find(wanted.group, wanted.fence);
    ShardReplica* replica = shared_->routers[home->index()]->replica(wanted.group);
    if (!kept || !replica) return answer({ViewPageStatus::missing, false, {}, {}});
    ReplicaHealth* health = &replica->health();
    if (health->state() == RebuildState::rebuilding || (health->outvoted() && !kept->stale)) {
      return answer({ViewPageStatus::failed, false, {}, {}});
    }
    const auto read = [health, view = *kept, answer](ViewPage page) {
      if (health->is_current(view)) health->report(page.fault);
      answer(std::move(page));
    };
    if (wanted.lists_txns) {
      return wanted.form == PageForm::backup ? list_open_txns(home, *kept, read)
                                             : list_for_link(home, *kept, wanted.fence, read);
    }
    const auto read_from = [this, home, wanted, read, view = *kept](Ref<StorageView> source) {
      const FencedView fenced{std::move(source), view.time};
      const uint32_t shard = shard_of_group(wanted.group);
      if (wanted.form == PageForm::increment) {
        return read_journal_page(host_, home, fenced, shard, wanted.slots, wanted.after, read);
      }
      read_view_page(host_, home, fenced, shard, wanted.after, read, wanted.form, wanted.slots);
    };
    if (wanted.committed.empty()) return read_from(kept->view);
    if (const auto& cached = *views_.resolved(wanted.group, wanted.fence)) return read_from(cached);
    const auto resolved = [=, this](Status status, Ref<StorageView> view) {
      if (!status.ok()) return read({status_of(status.code), false, {}, {}, status});
      if (auto* cache = views_.resolved(wanted.group, wanted.fence)) *cache = view;
      read_from(std::move(view));
    };
    resolve_view(home, *kept, wanted.committed, wanted.form, resolved);
  });
}

void Backups::lease(const FenceId& fence, uint64_t duration_ns) {
  views_.lease_everywhere(fence, duration_ns, *topology_);
}

void Backups::listen(PeerRpc* rpc) {
  rpc->listen(MessageType::view_page_request,
              [this](const PeerMessage& message) { return on_page_request(message); });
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
    offered(message.from, offer);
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

bool Backups::on_page_request(const PeerMessage& message) {
  ViewPageRequest request;
  if (!decode_view_page_request(message.bytes, &request)) return false;
  if (!topology_ || stop_done_) return true;
  if (request.group == kControlGroup) return false;
  if (request.group >= topology_->groups()) {  // this node has not heard of the split yet
    const ViewPage none{ViewPageStatus::missing, false, {}, {}};
    shared_->rpc->send(message.from, encode_view_page_reply(request.id, none));
    return true;
  }
  read_page(request, [this, from = message.from, id = request.id](const ViewPage& page) {
    shared_->rpc->send(from, encode_view_page_reply(id, page));  // lost: asked again
  });
  return true;
}

void Backups::stop(Stopped stopped) {
  const auto jobs = std::exchange(jobs_, {});
  for (const auto& job : jobs) job->end(KvCode::starting, "this node is shutting down");
  timer_ = {};
  stop_done_ = std::move(stopped);
  under_way_ += 2;
  journal_guard_.stop([this] { let_go(); });
  stale_views_.stop([this] { let_go(); });
}

}  // namespace grey::kv

#include "backup/view_export.h"

#include <utility>

#include "backup/view_page.h"
#include "grey/backup/writer.h"

namespace grey::kv {
namespace {

constexpr char kExportDirectory[] = "quarantine";
constexpr uint64_t kExportReserveBytes = 256 << 20;  // left free for the log and the engine
constexpr uint64_t kExportRetryNs = 20'000'000;

backup::Heading export_heading(Router* router, StorageView* view) {
  Host* host = router->host();
  const Topology& topology = *router->current_topology();
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host->identity(&identity);
  backup::Heading heading;
  heading.id = new_fence_id(host->random());
  heading.cluster_id = topology.record.cluster_id;
  heading.taken_ms = host->clock()->wall_ms();
  heading.version = identity.version;
  heading.shards = topology.shards();
  heading.replication_factor = topology.record.settings.replication_factor;
  heading.write_quorum = topology.record.settings.write_quorum;
  heading.read_quorum = topology.record.settings.read_quorum;
  uint64_t term = 0;
  view->position(&heading.highest_index, &term);
  return heading;
}

// Alternates between reading a page on the loop and writing it on a worker. Deletes itself.
class ViewExporter final : public Task {
 public:
  ViewExporter(Router* router, FencedView view, uint32_t shard, const std::atomic<bool>* stop,
               ExportDone done)
      : host_(router->host()),
        loop_(router->own_loop()),
        view_(std::move(view)),
        shard_(shard),
        stop_(stop),
        done_(std::move(done)),
        heading_(export_heading(router, view_.view.get())),
        path_(std::string(kExportDirectory) + "/shard-" + std::to_string(shard) + "-" +
              std::to_string(heading_.taken_ms) + ".backup"),
        timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {}

  void run() noexcept override {
    read_view_page(host_, loop_, view_, shard_, after_, [this](const ViewPage& page) {
      const bool busy = page.status == ViewPageStatus::busy && !stop_->load();
      if (!busy && submit(host_->workers(), [this, page] { store(page); })) return;
      timer_->arm(loop_->now_ns() + kExportRetryNs);
    });
  }

 private:
  std::string partial_path() const { return path_ + ".partial"; }

  void store(const ViewPage& page) {
    Status status = stop_->load() ? make_status(StatusCode::cancelled) : ok_status();
    if (status.ok() && !file_) status = create();
    if (status.ok()) status = add(page);
    if (status.ok() && page.more) return post(loop_, [this] { run(); });
    if (status.ok()) status = commit();
    file_ = {};
    if (!status.ok()) (void)host_->files()->remove(partial_path().c_str());
    post(loop_, [this, status] {
      view_ = {};
      done_(status, path_);
      delete this;
    });
  }

  Status create() {
    File* file = nullptr;
    Status status = host_->files()->make_directory(kExportDirectory);
    if (status.ok()) status = host_->files()->open(partial_path().c_str(), kFileCreate, &file);
    file_ = Ref<File>::adopt(file);
    return status.ok() ? append(writer_.begin(heading_)) : status;
  }

  Status add(const ViewPage& page) {
    const Status unreadable = make_status(StatusCode::failed, "the replica cannot be read");
    if (page.status != ViewPageStatus::ok) return unreadable;
    after_ = page.last;
    if (page.part.empty()) return ok_status();
    uint32_t shard = 0;
    backup::Totals part;
    if (!backup::read_part_head(view_of(page.part), &shard, &part)) return unreadable;
    totals_.items += part.items;
    totals_.bytes += part.bytes;
    return append(writer_.part(view_of(page.part)) + page.part);
  }

  Status commit() {
    std::string tail;
    for (uint32_t shard = 0; shard < heading_.shards; ++shard) {
      tail += writer_.end_of_shard(shard, shard == shard_ ? totals_ : backup::Totals{});
    }
    Files* files = host_->files();
    Status status = append(tail + writer_.end(totals_));
    if (status.ok()) status = file_->sync();
    if (status.ok()) status = files->rename(partial_path().c_str(), path_.c_str());
    if (status.ok()) status = files->sync_directory(kExportDirectory);
    return status.ok() ? files->sync_directory(".") : status;
  }

  Status append(const std::string& bytes) {
    uint64_t available = 0;
    if (host_->files()->free_bytes(&available).ok() && available < kExportReserveBytes) {
      return make_status(StatusCode::no_space, "less than 256 MiB of disk space is free");
    }
    return file_->write(std::exchange(size_, size_ + bytes.size()), view_of(bytes));
  }

  Host* host_;
  Loop* loop_;
  FencedView view_;
  const uint32_t shard_;
  const std::atomic<bool>* stop_;
  ExportDone done_;
  const backup::Heading heading_;
  const std::string path_;
  Ref<Timer> timer_;
  Ref<File> file_;
  uint64_t size_ = 0;
  std::string after_;
  backup::Writer writer_;
  backup::Totals totals_;
};

}  // namespace

void export_view(Router* router, const FencedView& view, uint32_t shard,
                 const std::atomic<bool>* stop, ExportDone done) {
  router->own_loop()->post(new ViewExporter(router, view, shard, stop, std::move(done)));
}

}  // namespace grey::kv

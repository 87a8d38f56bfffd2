#include "backup/view_export.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "backup/encrypted_export.h"
#include "backup/revision_bound.h"
#include "backup/view_page.h"
#include "grey/backup/writer.h"
#include "layout/placement.h"
#include "runtime/loops.h"
#include "runtime/own_identity.h"
#include "shard/revision.h"

namespace grey::kv {
namespace {

constexpr uint64_t kExportReserveBytes = 256 << 20;  // left free for the log and the engine
constexpr uint64_t kExportRetryNs = 20'000'000;
constexpr uint32_t kMaxExportRetries = 1500;  // of one page
constexpr char kCorruptSuffix[] = ".corrupt.backup";

// The copies of corrupt replicas in the quarantine directory. Blocks.
struct CorruptCopies final : FileVisitor {
  CorruptCopies(Files* files, uint32_t shard) : prefix("shard-" + std::to_string(shard) + "-") {
    (void)files->list(kExportDirectory, this);
  }
  void entry(const char* name, uint64_t size, bool /*is_directory*/) noexcept override {
    const std::string_view text = name;
    if (text.find(kCorruptSuffix) == std::string_view::npos) return;
    bytes += size;
    if (!text.starts_with(prefix)) return;
    const std::string path = std::string(kExportDirectory) + "/" + name;
    if (text.ends_with(kCorruptSuffix)) complete.push_back(path);
    if (text.ends_with(".partial")) partial.push_back(path);
  }
  const std::string prefix;
  uint64_t bytes = 0;                 // of all shards
  std::vector<std::string> complete;  // of this shard, oldest first
  std::vector<std::string> partial;   // of this shard
};

backup::Heading export_heading(Router* router, uint32_t group, StorageView* view) {
  Host* host = router->host();
  const Topology& topology = *router->current_topology();
  const Identity identity = own_identity(host);
  backup::Heading heading;
  heading.id = new_fence_id(host->random());
  heading.cluster_id = topology.record.cluster_id;
  heading.taken_ms = host->clock()->wall_ms();
  heading.version = identity.version;
  heading.shards = topology.shards();
  heading.replication_factor = topology.record.settings.replication_factor;
  heading.write_quorum = topology.record.settings.write_quorum;
  heading.read_quorum = topology.record.settings.read_quorum;
  heading.access_rules = router->access_rules();
  uint64_t term = 0;
  uint64_t index = 0;
  view->position(&index, &term);
  heading.highest_index = revision_at(term, index);
  const ShardReplica* replica = router->replica(group);
  if (replica && replica->machine()) {
    heading.highest_index = std::max(heading.highest_index, replica->machine()->position());
  }
  heading.highest_index = revision_bound(topology, heading, false);
  return heading;
}

// The file of an export. Its methods block.
class ExportFile {
 public:
  ExportFile(Host* host, backup::Heading heading, uint32_t shard, uint32_t position,
             ExportKind kind)
      : files_(host->files()),
        keys_(query_interface<DataKeys>(host)),
        shard_(shard),
        position_(position),
        kind_(kind),
        heading_(std::move(heading)),
        path_(std::string(kExportDirectory) + "/shard-" + std::to_string(shard) + "-" +
              std::to_string(heading_.taken_ms) + (keys_ ? kEncryptedExportInfix : "") +
              (kind == ExportKind::corrupt ? kCorruptSuffix : ".backup")) {}

  const std::string& path() const { return path_; }

  // Returns the result of the export, or nothing if it needs another page.
  std::optional<Status> store(const ViewPage& page, bool is_cancelled) {
    Status status = is_cancelled ? make_status(StatusCode::cancelled) : ok_status();
    if (status.ok() && !file_) status = create();
    if (status.ok()) status = add(page);
    if (status.ok() && page.more) return std::nullopt;
    if (status.ok()) status = commit();
    if (status.ok() && kind_ == ExportKind::corrupt) prune();
    file_ = {};
    if (!status.ok()) (void)files_->remove(partial_path().c_str());
    return status;
  }

 private:
  std::string partial_path() const { return path_ + ".partial"; }

  void prune() {
    const CorruptCopies copies(files_, shard_);
    for (const std::string& path : copies.complete) {
      if (path != copies.complete.front() && path != path_) (void)files_->remove(path.c_str());
    }
  }

  Status create() {
    if (kind_ == ExportKind::corrupt) {
      const CorruptCopies left_by_crash(files_, shard_);
      for (const auto& path : left_by_crash.partial) (void)files_->remove(path.c_str());
    }
    File* file = nullptr;
    Status status = files_->make_directory(kExportDirectory);
    if (status.ok()) status = files_->open(partial_path().c_str(), kFileCreate, &file);
    file_ = Ref<File>::adopt(file);
    return status.ok() ? append(writer_.begin(heading_)) : status;
  }

  Status add(const ViewPage& page) {
    const Status unreadable = make_status(StatusCode::failed, "the replica cannot be read");
    if (page.status != ViewPageStatus::ok) return page.fault.ok() ? unreadable : page.fault;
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
      tail += writer_.end_of_shard(shard, shard == position_ ? totals_ : backup::Totals{});
    }
    Status status = append(tail + writer_.end(totals_));
    if (status.ok()) status = file_->sync();
    if (status.ok()) status = files_->rename(partial_path().c_str(), path_.c_str());
    if (status.ok()) status = files_->sync_directory(kExportDirectory);
    return status.ok() ? files_->sync_directory(".") : status;
  }

  Status append(std::string bytes) {
    // The replacements need space too: this shard's, and those of other corrupt shards.
    uint64_t needed = kExportReserveBytes + totals_.bytes;
    if (kind_ == ExportKind::corrupt) needed += CorruptCopies(files_, shard_).bytes;
    uint64_t available = 0;
    if (files_->free_bytes(&available).ok() && available < needed) {
      return make_status(StatusCode::no_space,
                         "too little disk space would be left for the rebuild");
    }
    if (keys_) bytes = ExportCipher(keys_.get()).encrypt(bytes, size_);
    return file_->write(std::exchange(size_, size_ + bytes.size()), view_of(bytes));
  }

  Files* const files_;
  const Ref<DataKeys> keys_;  // null without encryption at rest
  const uint32_t shard_;
  const uint32_t position_;  // in the file
  const ExportKind kind_;
  const backup::Heading heading_;
  const std::string path_;
  Ref<File> file_;
  uint64_t size_ = 0;
  backup::Writer writer_;
  backup::Totals totals_;
};

}  // namespace

Async<Status> export_view(Router* router, FencedView view, uint32_t shard, ExportKind kind,
                          std::string* path) {
  Host* host = router->host();
  Scope* scope = router->calls();
  const uint32_t group = group_of_shard(shard);
  const uint32_t position = router->map().index_of_slot(router->map().slots(group).begin);
  ExportFile file(host, export_heading(router, group, view.view.get()), shard, position, kind);
  *path = file.path();
  std::optional<Status> result;
  std::string after;
  uint32_t retries = 0;
  while (!result) {
    const ViewPage page =
        co_await read_view_page(host, scope, view, position, after, PageForm::backup, kAllSlots);
    retries = page.status == ViewPageStatus::busy ? retries + 1 : 0;
    const bool is_cancelled = scope->stopping();
    const auto store = [&] { result = file.store(page, is_cancelled); };
    bool is_stored = false;
    if (retries == 0 || retries >= kMaxExportRetries || is_cancelled) {
      is_stored = co_await on_worker(scope->loop(), host->workers(), store);
    }
    if (is_stored) {
      after = page.last;
    } else if (is_cancelled) {
      store();  // only removes the file; a stopped scope cannot sleep until a worker is free
    } else {
      co_await scope->sleep(kExportRetryNs);
    }
  }
  co_return *result;
}

}  // namespace grey::kv

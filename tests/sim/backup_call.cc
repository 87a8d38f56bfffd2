#include "backup_call.h"

#include <memory>
#include <utility>

#include "grey/backup/part.h"
#include "grey/backup/reader.h"
#include "grey/glue/plugin.h"
#include "grey/kv_backup.h"

namespace grey::sim {
namespace {

// Deletes itself.
class BackupDownload final : private KvBackupSink, private backup::ReaderHandler {
 public:
  BackupDownload(SimCluster* cluster, SimDaemon* daemon,
                 std::function<void(const BackupContent&)> done)
      : cluster_(cluster), daemon_(daemon), done_(std::move(done)) {}

  void start(Loop* loop, KvService* service) {
    backup_ = Ref<KvBackup>::adopt(query_interface<KvBackups>(service)->open(loop, this));
    backup_->next();
  }

 private:
  void piece(const BufferRef* bytes) noexcept override {
    reader_.feed(view_of(*bytes));
    backup_->next();
  }

  void ended(KvCode code, const char*) noexcept override {
    const std::unique_ptr<BackupDownload> self(this);
    if (code != KvCode::ok || daemon_->process()->doomed()) return;
    if (!reader_.finish()) return cluster_->fail("a backup is unreadable: " + reader_.error());
    done_(content_);
  }

  bool part(ByteView packed) override {
    backup::Part unpacked;
    if (!backup::unpack_part(packed, &unpacked)) return false;
    for (const backup::Item& item : unpacked.items) {
      content_[string_of(item.key)] = string_of(item.value);
    }
    return true;
  }
  bool heading(const backup::Heading&) override { return true; }
  bool end_of_shard(uint32_t, const backup::Totals&) override { return true; }
  bool end(const backup::Totals&) override { return true; }

  SimCluster* const cluster_;
  SimDaemon* const daemon_;
  const std::function<void(const BackupContent&)> done_;
  backup::Reader reader_{this};
  BackupContent content_;
  Ref<KvBackup> backup_;
};

}  // namespace

void take_backup(SimCluster* cluster, SimDaemon* daemon,
                 const std::function<void(const BackupContent&)>& done) {
  daemon->on_service([cluster, daemon, done](Loop* loop, KvService* service) {
    if (service) (new BackupDownload(cluster, daemon, done))->start(loop, service);
  });
}

}  // namespace grey::sim

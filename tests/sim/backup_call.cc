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
class BackupDownload final : private KvBackupSink {
 public:
  explicit BackupDownload(std::function<void(const ChainResponse&)> done)
      : done_(std::move(done)) {}

  void start(const std::function<KvBackup*(KvBackupSink*)>& open) {
    backup_ = Ref<KvBackup>::adopt(open(this));
    backup_->next();
  }

 private:
  void piece(const BufferRef* bytes) noexcept override {
    file_.append(text_of(view_of(*bytes)));
    backup_->next();
  }

  void ended(KvCode code, const char*) noexcept override {
    const std::unique_ptr<BackupDownload> self(this);
    done_({code, std::move(file_)});
  }

  const std::function<void(const ChainResponse&)> done_;
  std::string file_;
  Ref<KvBackup> backup_;
};

struct BackupValues final : backup::ReaderHandler {
  virtual ~BackupValues() = default;

  bool part(ByteView packed) override {
    backup::Part unpacked;
    if (!backup::unpack_part(packed, &unpacked)) return false;
    for (const backup::Item& item : unpacked.items) {
      content[string_of(item.key)] = string_of(item.value);
    }
    return true;
  }
  bool heading(const backup::Heading&) override { return true; }
  bool end_of_shard(uint32_t, const backup::Totals&) override { return true; }
  bool end(const backup::Totals&) override { return true; }

  BackupContent content;
};

}  // namespace

void take_backup(SimCluster* cluster, SimDaemon* daemon,
                 const std::function<void(const BackupContent&)>& done) {
  const auto decode = [cluster, daemon, done](const ChainResponse& response) {
    if (response.code != KvCode::ok || daemon->process()->doomed()) return;
    BackupValues values;
    backup::Reader reader(&values);
    if (reader.feed(view_of(response.file)) && reader.finish()) return done(values.content);
    cluster->fail("a backup is unreadable: " + reader.error());
  };
  daemon->on_service([decode](Loop* loop, KvService* service) {
    if (!service) return;
    (new BackupDownload(decode))->start([&](KvBackupSink* sink) {
      return query_interface<KvBackups>(service)->open(loop, sink);
    });
  });
}

void request_chain_file(SimDaemon* daemon, const KvChainRequest& request,
                        const std::function<void(const ChainResponse&)>& done) {
  daemon->on_service([request, done](Loop* loop, KvService* service) {
    if (!service) return done({KvCode::starting});
    (new BackupDownload(done))->start([&](KvBackupSink* sink) {
      return query_interface<KvBackupChains>(service)->open(loop, &request, sink);
    });
  });
}

}  // namespace grey::sim

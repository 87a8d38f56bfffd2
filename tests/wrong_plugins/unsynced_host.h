// A host whose files report a sync that they have not done.
#ifndef GREY_TESTS_WRONG_PLUGINS_UNSYNCED_HOST_H_
#define GREY_TESTS_WRONG_PLUGINS_UNSYNCED_HOST_H_

#include "grey/glue/plugin.h"

namespace wrong {

using namespace grey;

// Only submit_write() is affected: a log's setup stays intact, and its appends are at risk.
class UnsyncedFile final : public Implements<File> {
 public:
  explicit UnsyncedFile(File* file) : file_(Ref<File>::adopt(file)) {}

  Status size(uint64_t* size) noexcept override { return file_->size(size); }
  Status read(uint64_t offset, uint8_t* into, uint64_t size, uint64_t* got) noexcept override {
    return file_->read(offset, into, size, got);
  }
  Status write(uint64_t offset, ByteView bytes) noexcept override {
    return file_->write(offset, bytes);
  }
  Status truncate(uint64_t size) noexcept override { return file_->truncate(size); }
  Status sync() noexcept override { return file_->sync(); }
  void submit_write(uint64_t offset, const ByteView* parts, uint32_t count, uint32_t flags,
                    Completion* done) noexcept override {
    file_->submit_write(offset, parts, count, flags & ~kWriteSync, done);
  }
  void submit_read(uint64_t offset, uint8_t* into, uint64_t size, uint64_t* got,
                   Completion* done) noexcept override {
    file_->submit_read(offset, into, size, got, done);
  }

 private:
  const Ref<File> file_;
};

class UnsyncedFiles final : public InterfaceOf<Files> {
 public:
  explicit UnsyncedFiles(Files* files) : InterfaceOf(files), files_(files) {}

  Status open(const char* path, uint32_t flags, File** out) noexcept override {
    const Status status = files_->open(path, flags, out);
    if (status.ok()) *out = make_ref<UnsyncedFile>(*out).detach();
    return status;
  }
  Status remove(const char* path) noexcept override { return files_->remove(path); }
  Status rename(const char* from, const char* to) noexcept override {
    return files_->rename(from, to);
  }
  Status make_directory(const char* path) noexcept override { return files_->make_directory(path); }
  Status sync_directory(const char* path) noexcept override { return files_->sync_directory(path); }
  Status list(const char* path, FileVisitor* visitor) noexcept override {
    return files_->list(path, visitor);
  }
  Status free_bytes(uint64_t* bytes) noexcept override { return files_->free_bytes(bytes); }
  Status absolute_path(const char* path, char* out, uint64_t size) noexcept override {
    return files_->absolute_path(path, out, size);
  }

 private:
  Files* const files_;
};

class UnsyncedHost final : public InterfaceOf<Host> {
 public:
  explicit UnsyncedHost(Host* host) : InterfaceOf(host), host_(host), files_(host->files()) {}

  Files* files() noexcept override { return &files_; }

  uint32_t loop_count() noexcept override { return host_->loop_count(); }
  Loop* loop(uint32_t index) noexcept override { return host_->loop(index); }
  Workers* workers() noexcept override { return host_->workers(); }
  Clock* clock() noexcept override { return host_->clock(); }
  Random* random() noexcept override { return host_->random(); }
  Log* log() noexcept override { return host_->log(); }
  ConfigView* config() noexcept override { return host_->config(); }
  Net* net() noexcept override { return host_->net(); }
  Peers* peers() noexcept override { return host_->peers(); }
  Meter* meter() noexcept override { return host_->meter(); }
  MetricsHub* metrics_hub() noexcept override { return host_->metrics_hub(); }
  Object* interface_of(const char* id) noexcept override { return host_->interface_of(id); }
  void identity(Identity* out) noexcept override { host_->identity(out); }
  Status join_cluster(const uint8_t cluster_id[16], uint32_t number) noexcept override {
    return host_->join_cluster(cluster_id, number);
  }
  const char* plugins_json() noexcept override { return host_->plugins_json(); }
  void request_shutdown(const char* reason) noexcept override { host_->request_shutdown(reason); }

 private:
  Host* const host_;
  UnsyncedFiles files_;
};

}  // namespace wrong

#endif  // GREY_TESTS_WRONG_PLUGINS_UNSYNCED_HOST_H_

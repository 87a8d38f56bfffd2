// The plugin: greyd's calls on their way to the engine. SQLite may wait for the disk, so it is
// asked on the workers, and answers come back to the caller's loop.
#include "engine.h"
#include "grey/glue/engine.h"
#include "grey/glue/sized.h"
#include "grey/offline.h"

namespace {

using grey::ByteView;
using grey::Completion;
using grey::Loop;
using grey::ScanDone;
using grey::ScanRequest;
using grey::Status;
using grey::StatusCode;
using mine::kLimits;

// One page of a partition, as `connection` sees it. Blocks.
grey::ScanPage read_page(const mine::Connection& connection, uint32_t partition,
                         const ScanRequest& request) {
  grey::ScanPage page;
  const std::string sql = std::string("SELECT key, substr(value, 1, ?4) FROM items WHERE ") +
                          "space = (SELECT space FROM partitions WHERE number = ?1) AND key >= ?2" +
                          (request.end.size == 0 ? "" : " AND key < ?3") + " ORDER BY key" +
                          (request.reverse ? " DESC" : "");
  mine::Statement scan(connection, sql.c_str());
  scan.bind(1, int64_t{partition}).bind(2, request.start);
  if (request.end.size != 0) scan.bind(3, request.end);
  const int64_t head = request.keys_only ? 0 : request.value_head ? request.value_head : INT32_MAX;
  scan.bind(4, head);
  int code;
  while ((code = scan.step()) == SQLITE_ROW) {
    if (!page.take(request, scan.bytes(0), scan.bytes(1))) return page;
  }
  page.status = mine::to_status(code);
  return page;
}

// A transaction that reads sees what there was when it began; its position is part of that.
class View final : public grey::Implements<grey::StorageView> {
 public:
  View(grey::Workers* workers, std::shared_ptr<mine::Connection> connection, uint32_t partition)
      : workers_(workers), connection_(std::move(connection)), partition_(partition) {}

  Status begin() {
    int code = connection_->run("BEGIN");
    if (code != SQLITE_OK) return mine::to_status(code);
    mine::Statement position(
        *connection_, "SELECT applied_index, applied_term FROM partitions WHERE number = ?1");
    code = position.bind(1, int64_t{partition_}).step();  // no row: nothing was written yet
    if (code == SQLITE_ROW) {
      applied_index_ = static_cast<uint64_t>(position.number(0));
      applied_term_ = static_cast<uint64_t>(position.number(1));
    }
    return mine::to_status(code);
  }
  void position(uint64_t* applied_index, uint64_t* applied_term) noexcept override {
    *applied_index = applied_index_;
    *applied_term = applied_term_;
  }
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override {
    const auto read = [connection = connection_, partition = partition_, request = *request] {
      return read_page(*connection, partition, request);
    };
    grey::scan_on_worker(workers_, loop, done, read);
  }

 protected:
  ~View() override { connection_->run("COMMIT"); }

 private:
  grey::Workers* workers_;
  const std::shared_ptr<mine::Connection> connection_;
  const uint32_t partition_;
  uint64_t applied_index_ = 0;
  uint64_t applied_term_ = 0;
};

class Import final : public grey::Implements<grey::StorageImport> {
 public:
  Import(grey::Workers* workers, mine::Engine* engine, uint32_t number, mine::Partition imported)
      : workers_(workers), engine_(engine), number_(number), imported_(std::move(imported)) {}

  // What was not committed is deleted at the next start, so every import begins at its beginning.
  ByteView progress() noexcept override { return {nullptr, 0}; }
  void submit_add(Loop* loop, const grey::ScanItem* items, uint32_t count, ByteView,
                  Completion* done) noexcept override {
    grey::run_on_worker(workers_, loop, done,
                        [=, this] { return engine_->add(number_, imported_.space, items, count); });
  }
  void submit_commit(Loop* loop, Completion* done) noexcept override {
    grey::run_on_worker(workers_, loop, done,
                        [=, this] { return engine_->commit(number_, imported_); });
  }

 private:
  grey::Workers* workers_;
  mine::Engine* engine_;
  const uint32_t number_;
  const mine::Partition imported_;
};

class StoragePlugin final : public grey::PluginBase {
 public:
  explicit StoragePlugin(grey::Host* host) : PluginBase(host), face_(this) {
    expose(grey::Storage::kInterfaceId, &face_);
  }
  // An engine keeps its files in the folder that has its plugin's name, and in no other.
  Status start(grey::ErrorText* error) noexcept override {
    const char* const home = grey_plugin_descriptor.name;
    const auto offline = grey::query_interface<grey::OfflineHost>(host());  // greyctl fsck
    const bool read_only = offline && offline->read_only();
    char folder[4096];
    Status status = read_only ? grey::ok_status() : host()->files()->make_directory(home);
    if (status.ok()) status = host()->files()->absolute_path(home, folder, sizeof(folder));
    return status.ok() ? engine_.open(folder, read_only, error) : status;
  }
  // Comes behind a start that failed, too. Whoever uses the engine has stopped before it and waited
  // for its answers, so nothing is on the way.
  void stop(Completion* done) noexcept override {
    engine_.close();
    done->complete(grey::ok_status());
  }

 private:
  class Face final : public grey::InterfaceOf<grey::Storage> {
   public:
    explicit Face(StoragePlugin* all) : InterfaceOf(all), all_(all), engine_(all->engine_) {}

    void limits(grey::StorageLimits* out) noexcept override { grey::fill_struct(out, kLimits); }
    Status open_partition(uint32_t partition, grey::PartitionState* state) noexcept override {
      return engine_.open_partition(partition, state);
    }

    // Writing waits for the disk now and then: always through submit_write.
    Status try_write(const grey::WriteBatch* batch) noexcept override {
      if (!engine_.has(batch->partition)) return grey::make_status(StatusCode::not_found);
      return grey::fits(kLimits, *batch) ? grey::make_status(StatusCode::would_block)
                                         : grey::too_large();
    }
    void submit_write(Loop* loop, const grey::WriteBatch* batch,
                      Completion* done) noexcept override {
      grey::run_on_worker(workers(), loop, done, [=, this] { return engine_.write(*batch); });
    }
    Status try_get(uint32_t, ByteView, grey::ValueSink*) noexcept override {
      return grey::make_status(StatusCode::would_block);
    }
    void submit_get(Loop* loop, uint32_t partition, ByteView key,
                    grey::ValueDone* done) noexcept override {
      grey::get_on_worker(workers(), loop, done, [=, this](grey::ValueSink* sink) {
        return engine_.get(partition, key, sink);
      });
    }
    void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override {
      grey::scan_on_worker(workers(), loop, done, [this, request = *request] {
        return read_page(*engine_.reader(), request.partition, request);
      });
    }

    // Short enough for a loop: the connection is there mostly, and the first page of the file, too.
    Status open_view(uint32_t partition, grey::StorageView** out) noexcept override {
      if (!engine_.has(partition)) return grey::make_status(StatusCode::not_found);
      auto view = grey::make_ref<View>(workers(), engine_.reader(), partition);
      const Status status = view->begin();
      if (status.ok()) *out = view.detach();
      return status;
    }
    Status begin_import(uint32_t partition, uint64_t applied_index, uint64_t applied_term,
                        ByteView label, grey::StorageImport** out) noexcept override {
      if (!engine_.has(partition)) return grey::make_status(StatusCode::not_found);
      *out = new Import(workers(), &engine_, partition,
                        {engine_.new_space(), applied_index, applied_term, applied_index,
                         grey::string_of(label)});
      return grey::ok_status();
    }
    ByteView import_label(uint32_t partition) noexcept override {
      return grey::view_of(engine_.label(partition));
    }

    void submit_flush(Loop* loop, Completion* done) noexcept override {
      grey::run_on_worker(workers(), loop, done, [this] { return engine_.flush(); });
    }
    uint64_t durable_index(uint32_t partition) noexcept override {
      return engine_.partition(partition).durable_index;
    }
    void submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept override {
      grey::run_on_worker(workers(), loop, done, [=, this] { return engine_.drop(partition); });
    }
    void statistics(grey::StorageStatistics* out) noexcept override {
      grey::StorageStatistics now{};
      now.used_bytes = engine_.used_bytes();
      grey::fill_struct(out, now);
    }
    void submit_verify(Loop* loop, grey::ErrorText* error, Completion* done) noexcept override {
      grey::run_on_worker(workers(), loop, done, [=, this] { return engine_.verify(error); });
    }

   private:
    grey::Workers* workers() { return all_->host()->workers(); }

    StoragePlugin* all_;
    mine::Engine& engine_;
  };

  mine::Engine engine_;
  Face face_;
};

}  // namespace

GREY_PLUGIN_DESCRIPTOR({.flags = grey::kOwnsIo,
                        .name = "my_plugin",
                        .version = "1.0.0",
                        .license = "Apache-2.0",
                        .summary = "Stores all data in one SQLite file",
                        .kind = "storage",
                        .provides = {"grey.storage/1"}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new StoragePlugin(host);
}

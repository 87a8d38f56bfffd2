// Storage engines in one process, without the server around them: this project's, and beside each
// the same library used directly, with the same records, batches and options.
#include <lmdb.h>
#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>
#include <sys/resource.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "bench/workload.h"
#include "grey/storage.h"
#include "grey/testkit/fake_host.h"
#include "lmdb_storage.h"
#include "rocks_open.h"
#include "rocks_options.h"
#include "rocks_storage.h"

namespace grey::bench {
namespace {

constexpr uint32_t kPartitions = 32;
constexpr uint64_t kBatch = 8;
constexpr uint64_t kRecordBytes = 256 + 18;  // a value of 256 bytes as the service stores it

[[noreturn]] void stop(const std::string& why) {
  std::fprintf(stderr, "engine_bench: %s\n", why.c_str());
  std::exit(1);
}

void expect(bool good, const std::string& what) {
  if (!good) stop(what + " has failed");
}

struct Item {
  std::string key;
  std::string value;
};

class Store {
 public:
  virtual ~Store() = default;
  virtual void write(uint32_t partition, uint64_t index, const std::vector<Item>& items) = 0;
  virtual bool has(uint32_t partition, const std::string& key) = 0;
  virtual void flush() = 0;
};

// One of this project's, as the service uses it.
class Engine final : public Store {
 public:
  Engine(testkit::FakeHost* host, PluginBase* plugin)
      : host_(host), plugin_(Ref<Plugin>::adopt(plugin)) {
    ErrorText error = empty_error_text();
    if (!plugin_->start(&error).ok()) stop(error.text);
    storage_ = query_interface<Storage>(plugin_.get());
    for (uint32_t i = 0; i < kPartitions; ++i) {
      PartitionState state{};
      state.struct_size = sizeof(state);
      expect(storage_->open_partition(i, &state).ok(), "opening a partition");
    }
  }
  ~Engine() override {
    (void)wait([&](Completion* done) { plugin_->stop(done); });
  }

  void write(uint32_t partition, uint64_t index, const std::vector<Item>& items) override {
    std::vector<WriteOp> ops;
    for (const Item& item : items) {
      ops.push_back({WriteKind::put, 0, view_of(item.key), view_of(item.value)});
    }
    WriteBatch batch{
        sizeof(WriteBatch), partition, index, 1, ops.data(), static_cast<uint32_t>(ops.size()), 0};
    if (storage_->try_write(&batch).ok()) return;
    while (!wait([&](Completion* done) { storage_->submit_write(loop(), &batch, done); }).ok()) {
    }
  }

  bool has(uint32_t partition, const std::string& key) override {
    struct Sink final : ValueSink, ValueDone {
      void value(ByteView found) noexcept override { bytes = found.size; }
      void got(Status, ByteView found) noexcept override {
        bytes = found.size;
        done = true;
      }
      uint64_t bytes = 0;
      bool done = false;
    } sink;
    const Status status = storage_->try_get(partition, view_of(key), &sink);
    if (status.code == StatusCode::would_block) {
      storage_->submit_get(loop(), partition, view_of(key), &sink);
      host_->fake_loop().run_until([&] { return sink.done; }, 60'000);
    }
    return sink.bytes == kRecordBytes;
  }

  void flush() override {
    expect(wait([&](Completion* done) { storage_->submit_flush(loop(), done); }).ok(), "a flush");
  }

 private:
  Loop* loop() { return host_->loop(0); }
  Status wait(const std::function<void(Completion*)>& begin) {
    bool done = false;
    Status result = ok_status();
    begin(completion([&](Status status) {
      result = status;
      done = true;
    }));
    expect(host_->fake_loop().run_until([&] { return done; }, 600'000), "an answer in ten minutes");
    return result;
  }

  testkit::FakeHost* host_;
  Ref<Plugin> plugin_;
  Ref<Storage> storage_;
};

// Neither partitions nor positions, but keys of the same length and order.
std::string raw_key(uint32_t partition, const std::string& key) {
  return std::string(12, '\0') + static_cast<char>(partition) + key;
}

class RawRocks final : public Store {
 public:
  RawRocks(const std::string& folder, ConfigView* config) {
    const rocksdb::Options options = rocks::make_options(config);
    expect(rocks::open_rocksdb(options, folder, rocks::OpenMode::read_write, &db_).ok(),
           "opening RocksDB");
  }
  void write(uint32_t partition, uint64_t, const std::vector<Item>& items) override {
    rocksdb::WriteBatch batch;
    for (const Item& item : items) (void)batch.Put(raw_key(partition, item.key), item.value);
    rocksdb::WriteOptions options;
    options.disableWAL = true;
    expect(db_->Write(options, &batch).ok(), "a write");
  }
  bool has(uint32_t partition, const std::string& key) override {
    rocksdb::PinnableSlice value;
    return db_->Get({}, db_->DefaultColumnFamily(), raw_key(partition, key), &value).ok() &&
           value.size() == kRecordBytes;
  }
  void flush() override { expect(db_->Flush({}).ok(), "a flush"); }

 private:
  std::unique_ptr<rocksdb::DB> db_;
};

// A transaction for each batch, none of them synced: what the consensus log already has need not be
// durable here at once.
class RawLmdb final : public Store {
 public:
  explicit RawLmdb(const std::string& folder) {
    const bool opened = mdb_env_create(&env_) == 0 &&
                        mdb_env_set_mapsize(env_, uint64_t{64} << 30) == 0 &&
                        mdb_env_open(env_, folder.c_str(), MDB_NORDAHEAD | MDB_NOSYNC, 0600) == 0;
    expect(opened, "opening LMDB");
    MDB_txn* txn = begin(0);
    expect(mdb_dbi_open(txn, nullptr, 0, &database_) == 0 && mdb_txn_commit(txn) == 0, "LMDB");
  }
  ~RawLmdb() override { mdb_env_close(env_); }
  void write(uint32_t partition, uint64_t, const std::vector<Item>& items) override {
    MDB_txn* txn = begin(0);
    for (const Item& item : items) {
      std::string key = raw_key(partition, item.key);
      MDB_val name{key.size(), key.data()};
      MDB_val value{item.value.size(), const_cast<char*>(item.value.data())};
      expect(mdb_put(txn, database_, &name, &value, 0) == 0, "a write");
    }
    expect(mdb_txn_commit(txn) == 0, "a commit");
  }
  bool has(uint32_t partition, const std::string& key) override {
    MDB_txn* txn = begin(MDB_RDONLY);
    std::string full = raw_key(partition, key);
    MDB_val name{full.size(), full.data()}, value{0, nullptr};
    const bool found = mdb_get(txn, database_, &name, &value) == 0 && value.mv_size == kRecordBytes;
    mdb_txn_abort(txn);
    return found;
  }
  void flush() override { expect(mdb_env_sync(env_, 1) == 0, "a sync"); }

 private:
  MDB_txn* begin(unsigned flags) {
    MDB_txn* txn = nullptr;
    expect(mdb_txn_begin(env_, nullptr, flags, &txn) == 0, "a transaction");
    return txn;
  }
  MDB_env* env_ = nullptr;
  MDB_dbi database_ = 0;
};

double cpu_us() {
  rusage used{};
  ::getrusage(RUSAGE_SELF, &used);
  return static_cast<double>(used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1e6 +
         static_cast<double>(used.ru_utime.tv_usec + used.ru_stime.tv_usec);
}

// Calls `work`, which does `count` operations, and prints how fast that was.
void measure(const char* store, const char* what, uint64_t count,
             const std::function<void()>& work) {
  const double cpu = cpu_us();
  const auto began = std::chrono::steady_clock::now();
  work();
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  std::printf("%-12s %-6s %10.0f /s   %6.2f us of CPU each\n", store, what,
              static_cast<double>(count) / took.count(),
              (cpu_us() - cpu) / static_cast<double>(count));
  std::fflush(stdout);
}

void run(const char* name, Store* store, uint64_t keys) {
  std::mt19937_64 random(1);
  std::string noise(1 << 20, '\0');
  for (char& byte : noise) byte = static_cast<char>(random());
  const auto partition_of = [](uint64_t key) {
    return static_cast<uint32_t>(key / kBatch % kPartitions);
  };
  uint64_t index = 0;
  const auto write_all = [&] {
    std::vector<Item> items(kBatch);
    for (uint64_t first = 0; first + kBatch <= keys; first += kBatch) {
      for (uint64_t i = 0; i < kBatch; ++i) {
        items[i] = {key_of(first + i),
                    noise.substr(random() % (noise.size() - kRecordBytes), kRecordBytes)};
      }
      store->write(partition_of(first), ++index, items);
    }
    store->flush();
  };
  const auto read_some = [&] {
    for (uint64_t i = 0; i < keys; ++i) {
      const uint64_t key = random() % (keys / kBatch * kBatch);
      expect(store->has(partition_of(key), key_of(key)), "a read");
    }
  };
  measure(name, "load", keys, write_all);
  measure(name, "put", keys, write_all);
  read_some();  // brings into memory what fits
  measure(name, "get", keys, read_some);
}

}  // namespace
}  // namespace grey::bench

int main(int argc, char** argv) {
  using namespace grey;
  const std::string wanted = argc > 1 ? argv[1] : "all";
  const uint64_t keys = argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 1'000'000;
  const std::string work_dir = argc > 3 ? argv[3] : "/var/tmp";
  const std::map<std::string, std::function<std::unique_ptr<bench::Store>(testkit::FakeHost*)>>
      stores = {
          {"rocksdb",
           [](auto* host) {
             return std::make_unique<bench::Engine>(host, new rocks::RocksStorage(host));
           }},
          {"raw-rocksdb",
           [](auto* host) {
             return std::make_unique<bench::RawRocks>(host->fake_files().folder(), host->config());
           }},
          {"lmdb",
           [](auto* host) {
             return std::make_unique<bench::Engine>(host, new lmdb::LmdbStorage(host));
           }},
          {"raw-lmdb",
           [](auto* host) {
             return std::make_unique<bench::RawLmdb>(host->fake_files().folder());
           }},
      };
  if (keys < 8 || (wanted != "all" && !stores.contains(wanted))) {
    std::fprintf(stderr,
                 "usage: engine_bench [all|rocksdb|raw-rocksdb|lmdb|raw-lmdb] [KEYS] [WORK_DIR]\n");
    return 2;
  }
  for (const auto& [name, make] : stores) {
    if (wanted != "all" && wanted != name) continue;
    const std::string folder = work_dir + "/engine_bench." + std::to_string(::getpid());
    std::filesystem::create_directories(folder);
    {
      testkit::FakeHost host(folder);
      bench::run(name.c_str(), make(&host).get(), keys);
    }
    std::filesystem::remove_all(folder);
  }
  return 0;
}

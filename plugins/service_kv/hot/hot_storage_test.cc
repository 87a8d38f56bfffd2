#include "hot/hot_storage.h"

#include <gtest/gtest.h>

#include <random>

#include "hot/record_cache.h"
#include "shard/txn_records.h"
#include "testing/storage_fixture.h"

namespace grey::kv {
namespace {

struct HotStorageTest : ::testing::Test {
  static constexpr uint32_t kPartition = 1;

  HotStorageTest() {
    node.boot(2);
    plugin = make_ref<memory::MemoryStorage>(node.host.get());
    engine.real = query_interface<Storage>(plugin.get());
    hot = make_ref<HotStorage>(
        node.host.get(), &engine, 256 << 10, [](uint32_t partition) { return partition % 2; },
        [this](uint32_t, Status status) { faults.push_back(status.code); });
    position(hot.get());
    write({});  // the first write is never held
  }
  ~HotStorageTest() override { stop(); }

  void stop() {
    const Async<> stopped = hot->stop(node.host->loop(0));
    EXPECT_TRUE(world.run_until([&] { return stopped.await_ready(); }));
  }
  Loop* loop() { return node.host->loop(1); }
  static uint64_t position(Storage* storage) {
    PartitionState state{};
    state.struct_size = sizeof(state);
    EXPECT_TRUE(storage->open_partition(kPartition, &state).ok());
    return state.applied_index;
  }
  StatusCode write(const std::vector<WriteOp>& writes) {
    const auto count = static_cast<uint32_t>(writes.size());
    const WriteBatch batch{sizeof(WriteBatch), kPartition, index + 1, 1, writes.data(), count, 0};
    const Status status = hot->try_write(&batch);
    if (status.ok()) ++index;
    return status.code;
  }
  StatusCode put(std::string_view key, std::string_view value) {
    return write({{WriteKind::put, 0, view_of(key), view_of(value)}});
  }
  StatusCode erase(std::string_view key) {
    return write({{WriteKind::erase, 0, view_of(key), {}}});
  }
  static std::string get(Storage* storage, std::string_view key, uint32_t partition = kPartition) {
    struct Sink final : ValueSink {
      void value(ByteView bytes) noexcept override { text = string_of(bytes); }
      std::string text;
    } sink;
    const Status status = storage->try_get(partition, view_of(key), &sink);
    return status.ok() ? sink.text : status_name(status.code);
  }
  AllItems::Content scan(Storage* storage, const ScanRequest& request) {
    AllItems page;
    storage->submit_scan(loop(), &request, &page);
    EXPECT_TRUE(world.run_until([&] { return page.done; }));
    return page.items;
  }
  StatusCode await(const std::function<void(Completion*)>& call) {
    std::optional<StatusCode> code;
    call(completion([&code](Status status) { code = status.code; }));
    EXPECT_TRUE(world.run_until([&] { return code.has_value(); }));
    return code.value_or(StatusCode::timed_out);
  }
  StatusCode flush() {
    return await([this](Completion* done) { hot->submit_flush(node.host->loop(0), done); });
  }

  testing::World world;
  testing::Network network{&world};
  testing::TestNode node{&network, "host:1", "node", 1};
  Ref<memory::MemoryStorage> plugin;
  FaultyStorage engine;
  Ref<HotStorage> hot;
  std::vector<StatusCode> faults;
  uint64_t index = 0;
};

TEST_F(HotStorageTest, WritesAndReadsAHotRecordOnce) {
  for (int i = 0; i < 100; ++i) put("key", std::to_string(i));
  EXPECT_EQ(get(hot.get(), "key"), "99");
  EXPECT_EQ(position(hot.get()), index);
  EXPECT_EQ(position(&engine), 1U);
  world.run_for(5'000);
  EXPECT_EQ(engine.writes, 2);
  EXPECT_EQ(position(&engine), index);
  for (int i = 0; i < 100; ++i) EXPECT_EQ(get(hot.get(), "key"), "99");
  EXPECT_EQ(engine.gets, 1);
}

TEST_F(HotStorageTest, ReportsItsMemoryHitsAndMisses) {
  const auto metric = [this](const std::string& name) {
    hot->refresh_metrics();
    return node.host->metrics.at("grey_kv_hot_" + name + "{}");
  };
  put("key", std::string(1'000, 'v'));
  get(hot.get(), "key");
  EXPECT_GT(metric("pending_bytes"), 1'000);
  EXPECT_EQ(metric("cache_bytes"), 0);
  flush();
  EXPECT_EQ(metric("pending_bytes"), 0);
  for (int i = 0; i < 3; ++i) get(hot.get(), "key");
  EXPECT_EQ(metric("hits_total"), 3);
  EXPECT_EQ(metric("misses_total"), 1);
  EXPECT_GT(metric("cache_bytes"), 1'000);
  erase("key");
  flush();
  EXPECT_LT(metric("cache_bytes"), 1'000);
}

TEST_F(HotStorageTest, ErasesOnlyALockThatTheEngineHas) {
  const std::string lock = lock_piece_key({}, 0);
  put(lock, "held");
  erase(lock);
  EXPECT_TRUE(scan(hot.get(), everything(kPartition)).empty());
  EXPECT_EQ(engine.writes, 1);
  put(lock, "stored");
  flush();
  erase(lock);
  put(lock, "again");
  erase(lock);
  flush();
  EXPECT_EQ(get(&engine, lock), "not_found");
}

TEST_F(HotStorageTest, FlushAndStopWriteBack) {
  put("key", "flushed");
  engine.write_faults = {StatusCode::would_block, StatusCode::busy};
  EXPECT_EQ(flush(), StatusCode::ok);
  EXPECT_EQ(get(&engine, "key"), "flushed");
  write({});
  put("key", "stopped");
  EXPECT_EQ(get(&engine, "key"), "flushed");
  stop();
  EXPECT_EQ(get(&engine, "key"), "stopped");
}

TEST_F(HotStorageTest, KeepsRefusedWritesAndReportsTheError) {
  for (const StatusCode code : {StatusCode::busy, StatusCode::no_space, StatusCode::io_error}) {
    write({});
    put("key", status_name(code));
    engine.write_faults.assign(10'000, code);
    world.run_for(1'000);
    EXPECT_EQ(faults.size(), code == StatusCode::io_error ? 1U : 0U);
    EXPECT_EQ(put("key", "refused"), code);
    EXPECT_EQ(flush(), code == StatusCode::io_error ? StatusCode::ok : code);
    EXPECT_EQ(scan(hot.get(), everything(kPartition)).at(0).second, status_name(code));
    engine.write_faults.clear();
    world.run_for(1'000);
    EXPECT_EQ(get(&engine, "key"), status_name(code));
  }
}

TEST_F(HotStorageTest, AnImportReplacesPendingAndCachedRecords) {
  put("pending", "old");
  EXPECT_EQ(get(hot.get(), "cached"), "not_found");
  engine.write_faults.assign(100, StatusCode::no_space);
  StorageImport* begun = nullptr;
  EXPECT_EQ(hot->begin_import(kPartition, index, 1, {}, &begun).code, StatusCode::busy);
  ASSERT_TRUE(hot->begin_import(kPartition, 50, 1, {}, &begun).ok());
  const auto import = Ref<StorageImport>::adopt(begun);
  const ScanItem item{view_of("cached"), view_of("new")};
  await([&](Completion* done) { import->submit_add(loop(), &item, 1, {}, done); });
  await([&](Completion* done) { import->submit_commit(loop(), done); });
  engine.write_faults.clear();
  world.run_for(1'000);
  EXPECT_EQ(get(hot.get(), "pending"), "not_found");
  EXPECT_EQ(get(hot.get(), "cached"), "new");
  EXPECT_EQ(position(hot.get()), 50U);
}

TEST_F(HotStorageTest, NoWriteBackOvertakesAnImport) {
  put("key", "pending");
  engine.write_faults = {StatusCode::io_error};
  StorageImport* import = nullptr;
  ASSERT_TRUE(hot->begin_import(kPartition, index, 1, {}, &import).ok());
  world.run_for(1'000);
  flush();
  EXPECT_EQ(scan(hot.get(), everything(kPartition)).size(), 1U);
  EXPECT_LT(position(&engine), index);
  import->release();
  world.run_for(1'000);
  EXPECT_EQ(position(&engine), index);
}

TEST_F(HotStorageTest, ADropLeavesNothing) {
  put("cached", "old");
  flush();
  EXPECT_EQ(get(hot.get(), "cached"), "old");
  put("pending", "old");
  await([&](Completion* done) { hot->submit_drop(loop(), kPartition, done); });
  EXPECT_EQ(position(hot.get()), 0U);
  EXPECT_EQ(get(hot.get(), "cached"), "not_found");
  EXPECT_EQ(get(hot.get(), "pending"), "not_found");
}

TEST_F(HotStorageTest, BoundsItsMemory) {
  const std::string value(1'000, 'v');
  RecordCache cache(64 << 10);
  const uint64_t tag = cache.new_tag();
  for (size_t i = 0; i < 1'000; ++i) {
    put(std::to_string(i), value);
    ASSERT_LT(index - position(&engine), 32U);
    cache.insert(tag, std::to_string(i), "");
    cache.update(tag, std::to_string(i), std::string_view(value).substr(0, i));
    ASSERT_LE(cache.bytes(), 64U << 10);
  }
}

// Partition 2 gets the same writes directly.
TEST_F(HotStorageTest, EqualsTheEngineUnderRandomCalls) {
  PartitionState state{};
  state.struct_size = sizeof(state);
  ASSERT_TRUE(engine.open_partition(2, &state).ok());
  std::mt19937 random(1);
  const auto any_key = [&] {
    return static_cast<char>(random() % 2) + std::to_string(random() % 9);
  };
  for (int step = 0; step < 20'000; ++step) {
    const std::string key = any_key();
    const auto kind = static_cast<WriteKind>(random() % 30 == 0 ? 2 : random() % 2);
    std::string value(random() % 50 == 0 ? 9'000 : random() % 6, static_cast<char>(step));
    if (kind == WriteKind::erase_range) value = any_key();
    const WriteOp operation{kind, 0, view_of(key), view_of(value)};
    if (write({operation}) == StatusCode::ok) {
      const WriteBatch batch{sizeof(WriteBatch), 2, index, 1, &operation, 1, 0};
      ASSERT_TRUE(engine.real->try_write(&batch).ok());
    }
    const std::string other = any_key();
    ASSERT_EQ(get(hot.get(), other), get(&engine, other, 2)) << step;
    if (random() % 8 != 0) continue;
    if (random() % 2 == 0) engine.write_faults = {StatusCode::would_block, StatusCode::busy};
    ScanRequest request = everything(kPartition);
    request.start = view_of(std::min(key, other));
    if (random() % 2 == 0) request.end = view_of(std::max(key, other));
    request.max_items = random() % 2 == 0 ? 1 : 100;
    request.reverse = random() % 2;
    request.keys_only = random() % 2;
    request.value_head = random() % 3;
    const AllItems::Content page = scan(hot.get(), request);
    request.partition = 2;
    ASSERT_EQ(page, scan(&engine, request)) << step;
  }
}

}  // namespace
}  // namespace grey::kv

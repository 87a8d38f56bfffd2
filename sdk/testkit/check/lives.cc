// Views, imports, drops and restarts.
#include "checks.h"
#include "grey/storage_sizes.h"
#include "trial.h"

namespace grey::testkit {

// An engine may revoke a view when it must. One that always does could never fill another node.
void check_views(const Job& job) {
  Trial trial(job);
  trial.open(kPartition);
  int revoked = 0;
  for (int round = 0; round < 10; ++round) {
    trial.write(kPartition, numbered(0, 200, "old" + std::to_string(round)));
    std::vector<Trial::Frozen> views;
    views.push_back(trial.freeze(kPartition));
    trial.write(kPartition, numbered(50, 150, "new"));
    if (round % 2 != 0) trial.flush();
    views.push_back(trial.freeze(kPartition));
    trial.write(kPartition, {erase_range("k1100", "k1300"), put("k10005", "between")});
    for (Trial::Frozen& view : views) {
      const bool there = trial.scan(view, {.max_items = 30}) &&
                         trial.scan(view, {.start = "k1100", .reverse = true, .max_items = 7});
      revoked += there ? 0 : 1;
    }
    trial.scan(kPartition);
  }
  if (revoked == 20) {
    trial.wrong(
        "all 20 views returned `expired` before 200 keys were read: this node could never send a "
        "snapshot");
  }
}

// An engine may write on another thread meanwhile: a view has all of a batch with its position, or
// nothing.
void check_instants(const Job& job) {
  Engine engine(job);
  (void)engine.open(kPartition);
  for (uint64_t index = 1; index <= 300; ++index) {
    const Ops ops = {put("a", std::to_string(index))};
    const std::vector<WriteOp> given = as_given(ops);
    const WriteBatch batch = {sizeof(WriteBatch), kPartition, index, Trial::kTerm,
                              given.data(),       1,          0};
    StorageView* raw = nullptr;
    Status opened = ok_status();
    (void)engine.ask<Told>("open_view during a write", [&](Told* done) {
      engine.storage().submit_write(engine.loop(), &batch, done);
      opened = engine.storage().open_view(kPartition, &raw);
    });
    if (opened.code == StatusCode::busy) continue;
    if (!opened.ok()) engine.notes().wrong("open_view returned " + grey::describe(opened));
    const auto view = Ref<StorageView>::adopt(raw);
    uint64_t told = 0, term = 0;
    view->position(&told, &term);
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.max_items = 10;
    request.max_bytes = 1000;
    const Page& page = engine.ask_until_ready<Page>("a scan of that view", [&](Page* done) {
      view->submit_scan(engine.loop(), &request, done);
    });
    if (page.status.code == StatusCode::expired) continue;
    const std::string shown = page.items.empty() ? "0" : page.items[0].second;
    if (shown == std::to_string(told)) continue;
    engine.notes().wrong("a view opened while index " + std::to_string(index) +
                         " was written reports index " + std::to_string(told) +
                         " but contains the data of index " + shown +
                         ": a replica rebuilt from it would skip or repeat a batch");
  }
}

void check_imports(const Job& job) {
  Trial trial(job);
  trial.open(kPartition);
  trial.write(kPartition, {put("old", "1")});
  Trial::Import other = trial.begin_import(kPartition, 39, "other");
  trial.add(other, {put("dropped", "1")});
  other.handle = {};
  trial.scan(kPartition);

  Trial::Import import = trial.begin_import(kPartition, 40, "label");
  trial.add(import, numbered(0, 50, "2"));
  trial.add(import, numbered(50, 100, "2"));
  trial.scan(kPartition);
  trial.write(kPartition, {put("old", "2")});
  trial.get(kPartition, "old");
  import = trial.begin_import(kPartition, 40, "label");  // the sender was lost, and is there again
  while (import.states.size() < 3) {
    const int added = 50 * (static_cast<int>(import.states.size()) - 1);
    trial.add(import, numbered(added, added + 50, "2"));
  }
  trial.add(import, numbered(100, 120, "2"));
  Trial::Frozen before = trial.freeze(kPartition);
  trial.commit(import);
  trial.scan(kPartition);
  trial.get(kPartition, "old");
  (void)trial.scan(before);
  before.view = {};  // an engine that ends has none open any more
  trial.write(kPartition, {put("k1000", "3"), erase("k1001")});
  trial.scan(kPartition);

  Trial::Import passed = trial.begin_import(kPartition, 60, "passed");
  trial.add(passed, {put("a", "1")});
  passed.handle = {};
  trial.write(kPartition, {put("b", "2")}, 60 - trial.index(kPartition));
  passed = trial.begin_import(kPartition, 60, "passed");
  passed.handle = {};
  Trial::Import empty = trial.begin_import(kPartition, trial.index(kPartition) + 1, "empty");
  trial.commit(empty);
  trial.scan(kPartition);
  if (job.keeps) trial.restart();
}

void check_drops(const Job& job) {
  Trial trial(job);
  trial.open(kPartition);
  trial.open(kPartition + 1);
  trial.write(kPartition, numbered(0, 100, "1"));
  trial.write(kPartition + 1, {put("b", "1")});
  Ops large;
  for (int i = 0; i < 500; ++i) {
    large.push_back(put("large " + std::to_string(1000 + i), std::string(1000, 'x')));
  }
  trial.write(kPartition, large);
  trial.flush();
  if (const auto sizes = query_interface<StorageSizes>(&trial.engine().storage());
      sizes && sizes->partition_bytes(kPartition) == 0) {
    trial.wrong("partition_bytes is 0 for a partition with 500 kB");
  }
  trial.get(kPartition, "k1000");
  trial.drop(kPartition);
  trial.open(kPartition);
  trial.scan(kPartition);
  trial.get(kPartition, "k1000");
  trial.scan(kPartition + 1);
  trial.write(kPartition, {put("new", "1")});
  trial.scan(kPartition);
  trial.drop(kPartition);
  trial.restart();
  trial.open(kPartition);
  trial.scan(kPartition);
}

void check_restarts(const Job& job) {
  Trial trial(job);
  trial.open(1);
  trial.open(2);
  trial.write(1, {put("a", "1")}, 10);
  trial.write(2, {put("b", "1")}, 20);
  trial.flush();
  trial.write(1, {put("a", "2")});
  trial.restart();
  if (!job.keeps) return;
  for (int i = 0; i < 5; ++i) {
    trial.write(1, numbered(i, i + 100, std::to_string(i)));
    if (i % 2 == 0) trial.flush();
    trial.restart();
  }
  trial.verify();
  StorageStatistics statistics{};
  statistics.struct_size = sizeof(statistics);
  trial.engine().storage().statistics(&statistics);
  if (statistics.used_bytes == 0) {
    trial.wrong("statistics() reports used_bytes = 0 with 100 keys on disk");
  }
}

}  // namespace grey::testkit

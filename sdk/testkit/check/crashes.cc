// What an engine has said to be durable, and a process or a machine that ends right behind the
// answer.
#include <unistd.h>

#include <atomic>

#include "apart.h"
#include "checks.h"
#include "sync_watch.h"
#include "trial.h"

namespace grey::testkit {
namespace {

// One process after the other on one folder. Each ends without a word to the engine.
class Lives {
 public:
  explicit Lives(const Job& job) : job_(job), inner_(job) { inner_.notes = &notes_; }

  void live(const std::string& context, const std::function<void(Trial&)>& work) {
    const Ending ending = run_apart(
        notes_,
        [&] {
          Trial trial(inner_);
          trial.set_context(context);
          work(trial);
          ::_exit(0);
        },
        10 * job_.patience_ms);
    if (ending.kind == Ending::Kind::fine) return;
    job_.notes->log(notes_.last_log());
    job_.notes->wrong(ending.text);
  }
  // What another life has left.
  static void expect(Trial& trial, uint64_t index, const Ops& puts) {
    const PartitionState state = trial.engine().open(kPartition);
    if (state.applied_index != index) {
      trial.wrong("the partition is at index " + std::to_string(state.applied_index) +
                  " instead of " + std::to_string(index));
    }
    Content content;
    apply(puts, &content);
    Story story;
    story.note(index, puts);
    trial.expect(kPartition, index, content, story);
  }

 private:
  const Job& job_;
  Notes notes_;
  Job inner_;
};

}  // namespace

void check_crashes(const Job& job) {
  if (!job.keeps) job.notes->skip("the engine is volatile");
  Lives lives(job);
  const Ops first = numbered(0, 100, "first"), second = numbered(0, 50, "second");
  lives.live("", [&](Trial& trial) {
    trial.open(kPartition);
    trial.write(kPartition, first, 10);
    trial.flush();
  });
  lives.live("killed right after a flush: ", [&](Trial& trial) {
    Lives::expect(trial, 10, first);
    Trial::Import import = trial.begin_import(kPartition, 20, "label");
    trial.add(import, second);
  });
  lives.live("killed during an uncommitted import: ", [&](Trial& trial) {
    Lives::expect(trial, 10, first);
    Trial::Import import = trial.begin_import(kPartition, 30, "other");
    trial.add(import, second);
    trial.commit(import);
  });
  lives.live("killed right after an import's commit: ", [&](Trial& trial) {
    Lives::expect(trial, 30, second);
    const std::string label = string_of(trial.engine().storage().import_label(kPartition));
    if (label != "other") trial.wrong("import_label is " + quote(label) + " instead of \"other\"");
    trial.drop(kPartition);
  });
  lives.live("killed right after a drop: ", [&](Trial& trial) {
    trial.open(kPartition);  // which is new again
    trial.scan(kPartition);
  });
}

// Each life flushes a partition while it writes to it, and ends with the answer.
void check_flushes(const Job& job) {
  if (!job.keeps) job.notes->skip("the engine is volatile");
  struct Last final : Completion {
    void complete(Status status) noexcept override {
      if (status.code == StatusCode::busy) {
        return trial->engine().storage().submit_flush(trial->engine().loop(), this);
      }
      if (!status.ok())
        trial->wrong("a flush with concurrent writes returned " + grey::describe(status));
      *told = trial->engine().storage().durable_index(partition);
      ::_exit(0);
    }
    Trial* trial;
    std::atomic<uint64_t>* told;
    uint32_t partition;
  };
  Lives lives(job);
  const uint32_t rounds = static_cast<uint32_t>(20 * job.times);
  for (uint32_t round = 1; round <= rounds; ++round) {
    job.notes->progress(round, rounds);
    lives.live("killed right after a flush with concurrent writes: ", [&](Trial& trial) {
      Last last;
      last.told = &trial.engine().notes().mark(0);
      if (round > 1) {
        const uint64_t index = trial.engine().open(round - 1).applied_index;
        if (index < *last.told) {
          trial.wrong("partition " + std::to_string(round - 1) + " is at index " +
                      std::to_string(index) + ", but durable_index was " +
                      std::to_string(*last.told) +
                      ": greyd has truncated its log to that index. A flush does not cover "
                      "concurrent writes");
        }
      }
      last.trial = &trial;
      last.partition = round;
      trial.open(round);
      for (uint32_t i = 0; i < 10 * round; ++i) trial.write(round, numbered(0, 20, "before"));
      trial.engine().storage().submit_flush(trial.engine().loop(), &last);
      const uint64_t end_ns =
          trial.engine().host().clock()->monotonic_ns() + job.patience_ms * 1'000'000;
      while (true) {
        if (trial.engine().host().clock()->monotonic_ns() > end_ns) {
          trial.wrong("a flush did not complete within " + std::to_string(job.patience_ms / 1000) +
                      " s under concurrent writes");
        }
        trial.write(round, {put("beside", std::to_string(round))});
        (void)trial.engine().host().fake_loop().run_until([] { return true; });  // one turn
      }
    });
  }
}

// A kill leaves the kernel's cache, a power cut does not.
void check_syncs(const Job& job) {
  if (!job.keeps) job.notes->skip("the engine is volatile");
  const SyncWatch watch;
  if (!watch.works()) job.notes->skip("cannot trace system calls on this machine");
  Trial trial(job);
  trial.open(kPartition);
  const auto expect_syncs = [&](uint64_t before, const std::string& what) {
    if (watch.seen() != before) return;
    trial.wrong(what +
                " succeeded, but no file was synced after the write (fsync, fdatasync, msync, "
                "O_DSYNC): a power failure would lose the data");
  };
  uint64_t before = watch.seen();
  trial.write(kPartition, numbered(0, 100, "1"));
  trial.flush();
  expect_syncs(before, "submit_flush");
  before = watch.seen();
  Trial::Import import = trial.begin_import(kPartition, 20, "label");
  trial.add(import, numbered(0, 100, "2"));
  trial.commit(import);
  expect_syncs(before, "submit_commit");
  before = watch.seen();
  trial.drop(kPartition);
  expect_syncs(before, "submit_drop");
}

}  // namespace grey::testkit

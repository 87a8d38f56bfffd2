// The crash contract: an engine writes until its process is killed, again and again, and what it
// has then must be what some number of batches has made.
#include "apart.h"
#include "chance.h"
#include "checks.h"
#include "trial.h"

namespace grey::testkit {
namespace {

constexpr uint32_t kParts = 3;
constexpr uint64_t kBetweenImports = 60;
constexpr uint64_t kImportAdds = 12;

// What the seed makes of a partition: batch after batch, now and then an import instead.
class History {
 public:
  History(uint64_t seed, uint32_t partition, uint64_t longest_key)
      : seed_(seed), partition_(partition), longest_key_(longest_key) {}

  static bool is_import(uint64_t index) { return index % kBetweenImports == 0; }
  Ops batch(uint64_t index) const { return chance(index).batch(longest_key_); }
  Trial::Import import(uint64_t index) const {
    Trial::Import import{partition_, index, "import " + std::to_string(index), {}};
    for (uint64_t add = 0; add < kImportAdds; ++add) {
      import.states.push_back(import.states.back());
      testkit::apply(puts(index, add), &import.states.back());
    }
    return import;
  }
  Ops puts(uint64_t index, uint64_t add) const {
    Chance chance = this->chance(index + add * 1'000'000'007);
    Ops ops;
    for (uint64_t i = 0; i < 20; ++i) {
      ops.push_back(put("i" + std::to_string(1000 + 20 * add + i), chance.value()));
    }
    return ops;
  }
  // With the story of how it came.
  Content at(uint64_t index, Story* story) const {
    Content content;
    uint64_t next = index - index % kBetweenImports;
    if (next != 0) {
      for (uint64_t add = 0; add < kImportAdds; ++add) {
        testkit::apply(puts(next, add), &content);
        story->note(next, puts(next, add));
      }
    }
    while (++next <= index) {
      const Ops ops = batch(next);
      testkit::apply(ops, &content);
      story->note(next, ops);
    }
    return content;
  }

 private:
  Chance chance(uint64_t index) const {
    return Chance(seed_ ^ (index * 8 + partition_) * 0x9E3779B97F4A7C15);
  }

  const uint64_t seed_;
  const uint32_t partition_;
  const uint64_t longest_key_;
};

class Life {
 public:
  explicit Life(const Job& job) : job_(job), trial_(job) {
    const uint64_t longest = trial_.engine().limits().longest_key;
    for (uint32_t partition = 0; partition < kParts; ++partition) {
      histories_.emplace_back(job.seed, partition, longest);
      judge(partition);
    }
  }

  // One batch or import, or a flush.
  void step(Chance& chance) {
    const auto partition = static_cast<uint32_t>(chance.below(kParts));
    const History& history = histories_[partition];
    const uint64_t index = trial_.index(partition) + 1;
    begun(partition) = std::max(begun(partition).load(), index);
    if (History::is_import(index)) {
      import(history, index);
    } else {
      trial_.write(partition, history.batch(index));
    }
    if (chance.one_in(50)) trial_.flush();
    for (uint32_t each = 0; each < kParts; ++each) {
      durable(each) = trial_.engine().storage().durable_index(each);
    }
  }
  void end() { trial_.verify(); }

 private:
  // Over all lives: up to where was written, and what was said to be durable.
  std::atomic<uint64_t>& begun(uint32_t partition) { return job_.notes->mark(2 * partition); }
  std::atomic<uint64_t>& durable(uint32_t partition) { return job_.notes->mark(2 * partition + 1); }

  void judge(uint32_t partition) {
    const PartitionState state = trial_.engine().open(partition);
    const std::string found = "after a kill partition " + std::to_string(partition) +
                              " is at index " + std::to_string(state.applied_index);
    if (state.applied_index < durable(partition)) {
      trial_.wrong(found + ", but " + std::to_string(durable(partition)) +
                   " was reported durable: greyd has truncated its log, so data is lost");
    }
    if (state.applied_index > begun(partition)) {
      trial_.wrong(found + ", but nothing after " + std::to_string(begun(partition)) +
                   " was ever written; store the position atomically with the data");
    }
    Story story;
    const Content content = histories_[partition].at(state.applied_index, &story);
    trial_.set_context(found + ": ");
    trial_.expect(partition, state.applied_index, content, story);
    trial_.set_context("");
  }

  void import(const History& history, uint64_t index) {
    const Trial::Import whole = history.import(index);
    trial_.expect_import(whole);
    Trial::Import import = trial_.begin_import(whole.partition, index, whole.label);
    while (import.states.size() <= kImportAdds) {
      trial_.add(import, history.puts(index, import.states.size() - 1));
    }
    trial_.commit(import);
  }

  const Job job_;
  Trial trial_;
  std::vector<History> histories_;
};

}  // namespace

void check_kills(const Job& job) {
  if (!job.keeps) job.notes->skip("the engine is volatile");
  const uint64_t rounds = 30 * job.times;
  Notes notes;
  Job inner = job;
  inner.notes = &notes;
  Chance chance(job.seed);
  for (uint64_t round = 0; round <= rounds; ++round) {
    job.notes->progress(round, rounds);
    const bool last = round == rounds;
    const uint64_t seed = chance.below(UINT64_MAX);
    const auto live = [&] {
      Life life(inner);
      for (Chance own(seed); !last;) life.step(own);
      life.end();
    };
    const uint64_t limit_ms = last ? 2 * job.patience_ms : 20 + chance.below(400);
    const Ending ending = run_apart(notes, live, limit_ms, !last);
    if (ending.kind != Ending::Kind::wrong) continue;
    job.notes->log(notes.last_log());
    job.notes->wrong("run " + std::to_string(round + 1) + ": " + ending.text);
  }
}

}  // namespace grey::testkit

#include "shard_replay.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <map>
#include <utility>

#include "layout/settings.h"
#include "layout/split_record.h"
#include "shard/command_type.h"
#include "shard/state_machine.h"
#include "shard/txn_records.h"

namespace grey::sim {
namespace {

constexpr uint32_t kReplayPartition = 1;
constexpr std::string_view kLeaseRecords{"\0\x50", 2};  // see docs/formats/leases.md

// A machine that starts empty, on an engine that responds at once, needs its loop only for scans.
class IdleLoop final : public testkit::Service<Loop> {
 public:
  void run_tasks() {
    while (!tasks_.empty()) {
      for (Task* task : std::exchange(tasks_, {})) task->run();
    }
  }

  uint32_t index() noexcept override { return 0; }
  bool is_current() noexcept override { return true; }
  uint64_t now_ns() noexcept override { return 0; }
  void post(Task* task) noexcept override { tasks_.push_back(task); }
  void defer(TurnPhase, Task*) noexcept override { std::abort(); }
  Timer* make_timer(Task*) noexcept override { return &timer_; }

 private:
  struct IdleTimer final : testkit::Service<Timer> {
    void arm(uint64_t) noexcept override { std::abort(); }
    void cancel() noexcept override {}
  };

  IdleTimer timer_;
  std::vector<Task*> tasks_;
};

}  // namespace

std::optional<KeyRecord> key_record_of(ByteView bytes) {
  kv::ValueRecord record;
  if (!kv::decode_value_record(bytes, &record).ok()) return std::nullopt;
  return KeyRecord{record.revision, record.expires_ms, record.lease, string_of(record.value)};
}

class ShardReplay::Replica final : private kv::MachineObserver, private Completion {
 public:
  Replica(bool is_child, EnginePartition first) : flushed_{{kReplayPartition, std::move(first)}} {
    if (is_child) machine_.set_child();
    machine_.load_metadata();
    loop_.run_tasks();
    engine_.before_write = [this](const WriteBatch& batch) {
      for (uint32_t i = 0; i < batch.op_count; ++i) note(batch.ops[i]);
    };
  }

  EntryEffect apply(const CommittedEntry& entry) {
    effect_.was_refused = machine_.is_sealed() || !machine_.is_complete();
    effect_.status = machine_.apply(&entry, 1, this);
    loop_.run_tasks();
    if (kv::has_type(view_of(entry.payload), kv::CommandType::split)) effect_.updates.clear();
    for (KeyUpdate& update : effect_.updates) update.time = time();
    if (kv::has_type(view_of(entry.payload), kv::CommandType::resolve)) chain_updates();
    effect_.revision = machine_.position();
    return std::exchange(effect_, {});
  }
  uint64_t revision() const { return machine_.position(); }
  uint64_t time() const { return machine_.time(); }
  const kv::TxnTable& txns() const { return machine_.txns().table(); }
  const kv::HistoryTable& history() { return machine_.history().table(); }
  const EnginePartition::Records& records() { return engine_.records(kReplayPartition); }

 private:
  // The members of a batch write a key one after the other.
  void chain_updates() {
    std::map<std::string, const KeyUpdate*> latest;
    for (KeyUpdate& update : effect_.updates) {
      const KeyUpdate* earlier = std::exchange(latest[update.key], &update);
      if (earlier) update.before = earlier->after;
    }
  }

  void note(const WriteOp& operation) {
    const std::string key = string_of(operation.key);
    const bool puts = operation.kind == WriteKind::put;
    if (key.front() == kv::kDataPrefix) {
      const auto stored = records().find(key);
      effect_.updates.push_back(
          {key.substr(1),
           stored == records().end() ? std::nullopt : key_record_of(view_of(stored->second)),
           puts ? key_record_of(operation.value) : std::nullopt});
    } else if (puts && key.starts_with(kLeaseRecords)) {
      std::memcpy(effect_.leases.emplace_back().data(), &key[key.size() - sizeof(LeaseId)],
                  sizeof(LeaseId));
    } else if (puts && key.starts_with(kv::txn_record_prefix(kv::TxnRecord::lock))) {
      effect_.took_lock = true;
    }
  }

  void complete(Status status) noexcept override { effect_.status = status; }
  void machine_changed() noexcept override {}
  void machine_applied(uint64_t) noexcept override {}
  void machine_failed(Status) noexcept override {}  // apply() reports it too
  void machine_sessions(const kv::SessionCounts&) noexcept override {}
  void machine_timed(kv::ShardTime) noexcept override {}
  void machine_fenced(const kv::FenceId&, kv::FencedView) noexcept override {}

  IdleLoop loop_;
  EnginePartitions flushed_;
  DurableEngine engine_{nullptr, &flushed_};  // it needs a process only to flush and to import
  kv::KvMachine machine_{
      &loop_,
      &engine_,
      kReplayPartition,
      {flushed_.at(kReplayPartition).applied_index, flushed_.at(kReplayPartition).applied_term},
      this};
  EntryEffect effect_;
};

ShardReplay::ShardReplay(bool is_child, EnginePartition first)
    : is_child_(is_child), first_(std::move(first)) {
  restart();
}

void ShardReplay::restart() {
  entries_.clear();
  replica_ = std::make_unique<Replica>(is_child_, first_);
}

uint64_t ShardReplay::term_at(uint64_t index) const {
  const uint64_t before = first_.applied_index;
  return index <= before ? first_.applied_term : entries_[index - before - 1].term;
}

ShardReplay::~ShardReplay() = default;

EntryEffect ShardReplay::apply(const CommittedEntry& entry) {
  return append({entry.term, entry.timestamp_ms, Buffer::copy_of(view_of(entry.payload))});
}

EntryEffect ShardReplay::append(Entry entry) {
  const Entry& kept = entries_.emplace_back(std::move(entry));
  return replica_->apply({last_index(), kept.term, kept.timestamp_ms, kept.payload.ref(), nullptr});
}

void ShardReplay::rewind(uint64_t index) {
  if (index == kv::kForkIndex) first_ = {};
  std::vector<Entry> kept = std::exchange(entries_, {});
  restart();
  while (last_index() + 1 < index) append(std::move(kept[entries_.size()]));
}

uint64_t ShardReplay::revision() const {
  return replica_->revision();
}

uint64_t ShardReplay::time() const {
  return replica_->time();
}

const EnginePartition::Records& ShardReplay::records() const {
  return replica_->records();
}

const kv::TxnTable& ShardReplay::txns() const {
  return replica_->txns();
}

std::optional<kv::LeaseRecord> ShardReplay::lease(const LeaseId& id) const {
  const auto found = replica_->records().find(kv::lease_key(id));
  if (found == replica_->records().end()) return std::nullopt;
  kv::LeaseRecord record;
  return kv::decode_lease(view_of(found->second), &record).ok() ? std::optional(record)
                                                                : std::nullopt;
}

uint64_t ShardReplay::watched_since(const std::string& key) const {
  const kv::Area* area = replica_->history().find(kv::area_of(key));
  if (!area) area = replica_->history().find("");
  return area ? area->created : 0;
}

bool ShardReplay::has_leases() const {
  return std::ranges::any_of(replica_->records(), [](const auto& record) {
    const auto& [key, bytes] = record;
    if (key.front() != kv::kDataPrefix) return key.starts_with(kLeaseRecords);
    return key_record_of(view_of(bytes)).value_or(KeyRecord{}).lease != kNoLease;
  });
}

}  // namespace grey::sim

#include "shard/state_machine.h"

#include <algorithm>
#include <cassert>
#include <cstring>
#include <memory>
#include <utility>

#include "shard/revision.h"
#include "shard/snapshot.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint64_t kViewPatienceNs = 500'000'000;
constexpr uint64_t kNoSpaceRetryNs = 100'000'000;

constexpr uint32_t kFetchesAtATime = 16;
constexpr uint64_t kLargeBatchBytes = 8 << 20;
constexpr uint64_t kMostBatchBytes = 32 << 20;
constexpr uint64_t kMaxAnswersBytes = 64 << 20;
constexpr uint64_t kMaxFetchedBytes = 16 << 20;  // beyond what has to be there

class HeadSink final : public ValueSink {
 public:
  HeadSink(uint64_t most, std::string* out, uint64_t* size) : most_(most), out_(out), size_(size) {}
  void value(ByteView value) noexcept override {
    out_->assign(text_of(value).substr(0, most_));
    *size_ = value.size;
  }

 private:
  const uint64_t most_;
  std::string* out_;
  uint64_t* size_;
};

}  // namespace

// Deletes itself when the engine has answered.
struct KvMachine::Fetch final : ValueDone {
  Fetch(KvMachine* owner, Lookup what) : machine(owner), lookup(std::move(what)) {}
  void got(Status status, ByteView value) noexcept override {
    const std::unique_ptr<Fetch> self(this);
    machine->fetched(&lookup, status, value);
  }
  KvMachine* machine;
  Lookup lookup;
};

KvMachine::KvMachine(Loop* loop, Storage* storage, uint32_t partition, AppliedState applied,
                     MachineObserver* observer)
    : loop_(loop),
      storage_(storage),
      partition_(partition),
      applied_(applied),
      observer_(observer),
      retry_(Ref<Timer>::adopt(loop->make_timer(this))),
      sessions_loaded_(applied.index == 0),
      clock_known_(applied.index == 0) {}

KvMachine::~KvMachine() {
  assert(engine_operations_ == 0);
}

Status KvMachine::apply(const CommittedEntry* entries, uint32_t count, Completion* later) noexcept {
  assert(entries_ == nullptr && count != 0);
  assert(entries[0].index == applied_.index + 1);
  entries_ = entries;
  count_ = count;
  next_ = 0;
  later_ = later;
  outcomes_.assign(count, Outcome{});
  answer_room_ = kMaxAnswersBytes;
  begin_batch();
  const Status status = proceed();
  if (status.code == StatusCode::would_block) return status;
  entries_ = nullptr;
  if (!status.ok()) abort_batch(status);
  return status;
}

bool is_plain_put(ByteView payload) {
  Command command;
  const bool other = is_fence(payload) || is_txn(payload) || is_time(payload) || is_sweep(payload);
  if (other || !decode_command(payload, &command).ok()) return false;
  return command.type == CommandType::put && !command.session && command.ttl_ms == 0 &&
         command.condition == KvCondition::none;
}

bool KvMachine::foretell(const CommittedEntry* entry) noexcept {
  if (!is_plain_put(view_of(entry->payload))) return false;
  auto* proposal = static_cast<WriteProposal*>(entry->proposal);
  proposal->code = KvCode::ok;
  proposal->revision = revision_at(entry->term, entry->index);
  return true;
}

// A fence ends the batch, so that the engine's state is the one that the fence marks.
void KvMachine::begin_batch() {
  batch_begin_ = next_;
  batch_end_ = next_;
  uint64_t room = 0;
  for (bool fenced = false; batch_end_ < count_ && !fenced; ++batch_end_) {
    const BufferRef& payload = entries_[batch_end_].payload;
    room += payload.size + 1 + kValueHeaderBytes;
    fenced = is_fence(view_of(payload));
  }
  arena_.clear(room);
  ops_.clear();
  overlay_.clear();
  overlaid_ = 0;
  wanted_.clear();
  fetched_.clear();
  fetched_bytes_ = 0;
  sessions_changed_ = false;
  session_counts_ = {};
  clock_told_ = false;
  soonest_ = 0;
}

// Ok: all applied. would_block: an engine operation or the timer goes on with it.
Status KvMachine::proceed() {
  while (next_ < batch_end_) {
    const Status status = step();
    if (status.code == StatusCode::would_block) fetch();
    if (!status.ok()) return status;
    fetched_.clear();
    fetched_bytes_ = 0;
    ++next_;
    // A small entry may have a large value written again: those behind it are another batch.
    if (arena_.used() >= kMostBatchBytes) batch_end_ = next_;
  }
  keep_session_table();
  keep_clock();
  return write();
}

Status KvMachine::step() {
  const CommittedEntry& entry = entries_[next_];
  Status status = load_sessions();
  if (status.ok()) status = load_clock();
  if (!status.ok()) return status;
  advance_sessions(entry.timestamp_ms);
  if (entry.payload.size == 0) return ok_status();  // an entry of the consensus itself
  if (is_fence(view_of(entry.payload))) {
    Fence fence;
    outcomes_[next_].revision = revision_at(entry.term, entry.index);
    return decode_fence(view_of(entry.payload), &fence);
  }
  if (is_txn(view_of(entry.payload))) return execute_txn(view_of(entry.payload));
  if (is_sweep(view_of(entry.payload))) return execute_sweep(view_of(entry.payload));
  if (is_time(view_of(entry.payload))) {
    ShardTime stamp = 0;
    status = decode_time(view_of(entry.payload), &stamp);
    if (status.ok()) advance_clock(stamp);
    return status;
  }
  Command command;
  status = decode_command(view_of(entry.payload), &command);
  if (!status.ok()) return status;
  if (command.ttl_ms != 0) advance_clock(command.stamp);
  return command.session ? execute_once(command) : execute(command);
}

Status KvMachine::execute(const Command& command) {
  Current current;
  // A key that is kept alive again and again has one timer, not one for each time.
  if (command.condition != KvCondition::none || command.type == CommandType::erase ||
      command.ttl_ms != 0) {
    const Status status = find_current(command, &current);
    if (!status.ok()) return status;
  }
  carry_out(command, current);
  return ok_status();
}

Status KvMachine::find_current(const Command& command, Current* current) {
  std::string key(1, static_cast<char>(kDataPrefix));
  key.append(text_of(command.key));
  Lookup found;
  Status status = lookup(std::move(key), kValueHeaderBytes, &found);
  if (!status.ok() || !found.exists) return status;
  ValueRecord record;
  status = decode_value_record(view_of(found.value), &record);
  current->timer = record.expires_ms;
  current->exists = !has_expired(record.expires_ms);
  if (current->exists) current->revision = record.revision;
  return status;
}

// would_block: the engine has to be asked, and the entry begun again when it has answered. Who
// needs more than one asks for all of them before it returns that.
Status KvMachine::lookup(std::string key, uint64_t least, uint64_t most, Lookup* out) {
  if (const auto found = fetched_.find(key); found != fetched_.end()) {
    *out = found->second;
    return ok_status();
  }
  *out = Lookup{};
  out->key = std::move(key);
  out->least = least;
  out->most = most;
  for (; overlaid_ < ops_.size(); ++overlaid_) {
    if (ops_[overlaid_].kind == WriteKind::erase_range) continue;
    overlay_[text_of(ops_[overlaid_].key)] = overlaid_;
  }
  HeadSink sink(most, &out->value, &out->size);
  if (auto found = overlay_.find(out->key); found != overlay_.end()) {
    const WriteOp& op = ops_[found->second];
    out->exists = op.kind == WriteKind::put;
    if (out->exists) sink.value(op.value);
    return ok_status();
  }
  const Status status = storage_->try_get(partition_, view_of(out->key), &sink);
  if (status.code == StatusCode::not_found) return ok_status();
  out->exists = status.ok();
  if (status.code == StatusCode::would_block) wanted_.push_back(std::move(*out));
  return status;
}

void KvMachine::fetch() {
  while (!wanted_.empty() && fetching_ < kFetchesAtATime) {
    auto* next = new Fetch(this, std::move(wanted_.back()));
    wanted_.pop_back();
    ++fetching_;
    ++engine_operations_;
    storage_->submit_get(loop_, partition_, view_of(next->lookup.key), next);
  }
}

void KvMachine::carry_out(const Command& command, const Current& current) {
  Outcome& outcome = outcomes_[next_];
  outcome.revision = current.revision;
  if (!condition_holds(command, current.revision)) {
    outcome.code = KvCode::condition_failed;
    return;
  }
  if (command.type == CommandType::erase) {
    if (current.exists) {
      drop_timer(command.key, current.timer);
      ops_.push_back({WriteKind::erase, 0, engine_key(command.key), {nullptr, 0}});
    } else {
      outcome.code = KvCode::not_found;
    }
    return;
  }
  outcome.revision = revision_at(entries_[next_].term, entries_[next_].index);
  drop_timer(command.key, current.timer);
  put_record(command.key, {outcome.revision, expiry_of(command.ttl_ms), command.value});
}

void KvMachine::put_record(ByteView key, const ValueRecord& record) {
  const uint64_t size = kValueHeaderBytes + record.value.size;
  uint8_t* bytes = arena_.take(size);
  encode_value_record(record, bytes);
  put(engine_key(key), {bytes, size});
  const ShardTime expires = record.expires_ms;
  if (expires == 0) return;
  const std::string timer = timer_key(expires, key);
  put(keep(view_of(timer)), {nullptr, 0});
  soonest_ = soonest_ == 0 ? expires : std::min(soonest_, expires);
}

void KvMachine::drop_timer(ByteView key, ShardTime expires) {
  if (expires == 0) return;
  const std::string timer = timer_key(expires, key);
  ops_.push_back({WriteKind::erase, 0, keep(view_of(timer)), {nullptr, 0}});
}

Status KvMachine::write() {
  const CommittedEntry& last = entries_[batch_end_ - 1];
  batch_ = WriteBatch{};
  batch_.struct_size = sizeof(WriteBatch);
  batch_.partition = partition_;
  batch_.applied_index = last.index;
  batch_.applied_term = last.term;
  batch_.ops = ops_.data();
  batch_.op_count = static_cast<uint32_t>(ops_.size());
  // A loop has others to serve while the engine copies much.
  const bool is_large = arena_.used() >= kLargeBatchBytes;
  const Status status =
      is_large ? make_status(StatusCode::would_block) : storage_->try_write(&batch_);
  switch (status.code) {
    case StatusCode::ok:
      return finish();
    case StatusCode::busy:
    case StatusCode::no_space:
      try_again(status.code);
      return make_status(StatusCode::would_block);
    case StatusCode::would_block:
      ++engine_operations_;
      writing_ = true;
      storage_->submit_write(loop_, &batch_, this);
      return status;
    default:
      return status;
  }
}

// The entry is committed: it must be applied however long the engine takes to have room.
void KvMachine::try_again(StatusCode why) {
  engine_is_full_ = why == StatusCode::no_space;
  retry_->arm(loop_->now_ns() + (engine_is_full_ ? kNoSpaceRetryNs : kBusyRetryNs));
}

Status KvMachine::finish() {
  engine_is_full_ = false;
  const CommittedEntry& last = entries_[batch_end_ - 1];
  applied_ = {last.index, last.term};
  for (uint32_t i = batch_begin_; i < batch_end_; ++i) {
    if (!entries_[i].proposal) continue;
    auto* proposal = static_cast<WriteProposal*>(entries_[i].proposal);
    proposal->code = outcomes_[i].code;
    proposal->revision = outcomes_[i].revision;
    proposal->value = std::move(outcomes_[i].value);
  }
  observer_->machine_applied(arena_.used());
  session_counts_.clients = sessions_.total();
  observer_->machine_sessions(session_counts_);
  if (std::exchange(clock_told_, false)) {
    time_ = clock_;
    time_since_ns_ = loop_->now_ns();
  }
  if (soonest_ != 0) observer_->machine_timed(soonest_);
  return is_fence(view_of(last.payload)) ? open_view() : go_on();
}

Status KvMachine::go_on() {
  if (batch_end_ == count_) return ok_status();
  begin_batch();
  return proceed();
}

// Of what the fence marks, so nothing is applied before. An engine that has no view to give, or not
// soon, leaves the cut to the other replicas.
Status KvMachine::open_view() {
  StorageView* view = nullptr;
  const Status status = storage_->open_view(partition_, &view);
  const uint64_t now_ns = loop_->now_ns();
  if (!std::exchange(opening_view_, true)) view_by_ns_ = now_ns + kViewPatienceNs;
  opening_view_ = status.code == StatusCode::busy && now_ns < view_by_ns_;
  if (opening_view_) {
    retry_->arm(loop_->now_ns() + kBusyRetryNs);
    return make_status(StatusCode::would_block);
  }
  Fence fence;
  const ByteView bytes = view_of(entries_[batch_end_ - 1].payload);
  if (status.ok() && decode_fence(bytes, &fence).ok()) {
    observer_->machine_fenced(fence.id, {Ref<StorageView>::adopt(view), time_});
  }
  return go_on();
}

void KvMachine::resume(Status status) {
  if (status.code == StatusCode::would_block) return;
  if (!status.ok()) abort_batch(status);
  entries_ = nullptr;
  Completion* later = later_;
  later_ = nullptr;
  later->complete(status);
}

// The batch may be applied again, so its effects on cached state are dropped.
void KvMachine::abort_batch(Status status) {
  sessions_loaded_ = clock_known_ = clock_told_ = false;
  observer_->machine_failed(status);
  learn_time();
}

void KvMachine::retry_reads() {
  learn_time();
  observer_->machine_applied(0);
}

void KvMachine::run() noexcept {
  if (!closed_ && std::exchange(clock_wanted_, false)) learn_time();
  if (closed_ || !entries_ || writing_) return;
  if (fetching_ == 0 && loop_->now_ns() >= retry_until_ns_) {
    entries_ = nullptr;
    std::exchange(later_, nullptr)->complete(make_status(StatusCode::cancelled));
  } else if (opening_view_) {
    resume(open_view());
  } else if (next_ < batch_end_) {
    fetch();
  } else {
    resume(write());
  }
}

void KvMachine::complete(Status status) noexcept {
  writing_ = false;
  if (!operation_ended()) return;
  if (status.code == StatusCode::busy || status.code == StatusCode::no_space) {
    try_again(status.code);
    return;
  }
  resume(status.ok() ? finish() : status);
}

void KvMachine::fetched(Lookup* lookup, Status status, ByteView value) {
  --fetching_;
  if (!operation_ended()) return;
  if (status.code == StatusCode::busy) {
    wanted_.push_back(std::move(*lookup));
    retry_->arm(loop_->now_ns() + kBusyRetryNs);
    return;
  }
  if (!status.ok() && status.code != StatusCode::not_found) return resume(status);
  lookup->exists = status.ok();
  if (lookup->exists) {
    const uint64_t room = kMaxFetchedBytes - std::min(kMaxFetchedBytes, fetched_bytes_);
    const uint64_t most = std::max(lookup->least, std::min(lookup->most, room));
    HeadSink(most, &lookup->value, &lookup->size).value(value);
    fetched_bytes_ += lookup->value.size();
  }
  fetched_.emplace(lookup->key, std::move(*lookup));
  if (fetching_ == 0 && wanted_.empty()) return resume(proceed());
  fetch();
}

uint64_t KvMachine::durable_index() noexcept {
  return storage_->durable_index(partition_);
}

void KvMachine::make_durable(Completion* done) noexcept {
  storage_->submit_flush(loop_, done);
}

Status KvMachine::open_snapshot(SnapshotReader** out) noexcept {
  if (!observer_->may_send_snapshot()) return make_status(StatusCode::busy);
  return open_snapshot_reader(loop_, storage_, partition_, observer_, out);
}

Status KvMachine::begin_install(AppliedState state, ByteView label, SnapshotWriter** out) noexcept {
  if (fetching_ != 0) return make_status(StatusCode::busy);  // reads of an aborted batch
  if (!observer_->prepare_install()) return make_status(StatusCode::busy);
  return open_snapshot_writer(loop_, storage_, partition_, state, label, this, out);
}

void KvMachine::installed(AppliedState state) noexcept {
  applied_ = state;
  observer_->machine_installed();
  sessions_loaded_ = false;
  clock_known_ = false;
  clock_told_ = false;
  engine_is_full_ = false;
  learn_time();
  report_installed_sessions();
  observer_->machine_applied(0);  // an import is already durable, so it adds nothing to flush
}

// False after close(): this may be gone.
bool KvMachine::engine_answered() {
  --engine_operations_;
  if (engine_operations_ != 0 || !close_done_) return !closed_;
  std::exchange(close_done_, nullptr)->complete(ok_status());
  return false;
}

void KvMachine::close(Completion* done) noexcept {
  closed_ = true;
  retry_->cancel();
  if (engine_operations_ == 0) {
    done->complete(ok_status());
  } else {
    close_done_ = done;
  }
}

void KvMachine::put(ByteView key, ByteView value) {
  ops_.push_back({WriteKind::put, 0, key, value});
}

ByteView KvMachine::keep(ByteView bytes) {
  uint8_t* at = arena_.take(bytes.size);
  std::memcpy(at, bytes.data, bytes.size);
  return {at, bytes.size};
}

ByteView KvMachine::engine_key(ByteView key) {
  uint8_t* at = arena_.take(key.size + 1);
  at[0] = kDataPrefix;
  std::memcpy(at + 1, key.data, key.size);
  return {at, key.size + 1};
}

}  // namespace grey::kv

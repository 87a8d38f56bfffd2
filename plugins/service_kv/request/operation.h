// One request on its way: from the loop it came in on, to the loop of its group, perhaps to another
// node, and back.
//
// It is owned by one loop at a time: by the client's, then by the group's, then by the client's.
#ifndef GREY_SERVICE_KV_OPERATION_H_
#define GREY_SERVICE_KV_OPERATION_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "grey/consensus.h"
#include "grey/glue/bytes.h"
#include "grey/kv.h"
#include "request/timeline.h"
#include "shard/state_machine.h"

namespace grey::kv {

// Numbers of the wire.
enum class OperationKind : uint8_t {
  get = 0,
  put = 1,
  erase = 2,
  scan = 3,
  fence = 4,    // sets one, see shard/fence.h
  release = 5,  // ends the hold that came with it
  txn = 6,      // see shard/txn.h; the outcome's value is its result
  // See shard/txn_steps.h. The outcome's value is a TxnReply, if the step has one.
  txn_step = 7,
  txn_read = 8,   // see txn_read.h; the outcome's value is a TxnReply
  decisions = 9,  // a list of resolutions; the outcome's value is the list with the branches
  // See watch_message.h. Only the leader serves them, and the outcome's value is a WatchPage.
  watch_start = 10,
  watch_list = 11,
  watch_changes = 12,
  area = 13,   // see shard/history_table.h
  lease = 14,  // see shard/lease_command.h; the outcome's value has the results
};

enum class OperationState : uint8_t {
  fresh,       // not looked at by its group yet
  waiting,     // for a leader, a link, or those before it
  proposed,    // in the group here
  confirming,  // a read index has been asked for
  fetching,    // the engine is reading
  forwarded,   // another node has it
};

// Why a node did not do what it was asked for, on the wire. Anything but `done` is surely not done.
enum class ForwardOutcome : uint8_t { done = 0, not_leader = 1, rejected = 2 };

struct Operation;

// The keys that a write needs, once its leader has compared them with locks (lock_queue.h).
struct WriteClaims : Claimant {
  enum class Place { none, waiting, proposed };

  bool takes_locks = false;
  bool holds_locks = false;  // in other shards
  std::vector<TxnId> resolves;
  Place place = Place::none;
  uint64_t give_up_ns = 0;  // when it stops waiting for locks; 0: it has not waited
};

// Told on the operation's home loop.
class OperationHandler {
 public:
  virtual void proposal_resolved(Operation* operation, ProposalOutcome outcome,
                                 Status why) noexcept = 0;
  virtual void read_confirmed(Operation* operation, Status status) noexcept = 0;

 protected:
  ~OperationHandler() = default;
};

// Likewise, for the engine's responses.
class EngineReadHandler {
 public:
  virtual void value_read(Operation* operation, Status status, ByteView value) noexcept = 0;
  virtual void page_read(Operation* operation, Status status, const ScanItem* items, uint32_t count,
                         bool more) noexcept = 0;

 protected:
  ~EngineReadHandler() = default;
};

// Receives an operation back on its origin loop; owns it then.
class OperationSink {
 public:
  virtual void operation_done(Operation* operation) noexcept = 0;

 protected:
  ~OperationSink() = default;
};

// What large values take between the engine and their clients, of all loops together.
class AnswerBytes {
 public:
  static constexpr uint64_t kLarge = 16 << 10;  // smaller ones are not counted
  static constexpr uint64_t kMost = 512 << 20;

  AnswerBytes() = default;
  AnswerBytes(const AnswerBytes&) = delete;
  AnswerBytes& operator=(const AnswerBytes&) = delete;
  ~AnswerBytes() { give_back(); }

  // False: there is no room for so many now.
  bool take(std::atomic<uint64_t>* total, uint64_t bytes) {
    give_back();
    if (bytes < kLarge) return true;
    total_ = total;
    bytes_ = bytes;
    if (total_->fetch_add(bytes_) + bytes_ <= kMost) return true;
    give_back();
    return false;
  }
  void give_back() {
    if (total_) total_->fetch_sub(bytes_);
    total_ = nullptr;
  }

 private:
  std::atomic<uint64_t>* total_ = nullptr;
  uint64_t bytes_ = 0;
};

struct Operation final : WriteProposal, ReadDone, ValueDone, ScanDone {
  // What.
  OperationKind kind = OperationKind::get;
  KvConsistency consistency = KvConsistency::linearizable;
  uint32_t group = 0;
  uint64_t deadline_ns = 0;
  Buffer payload;  // command; engine key of a get; encoded ScanArguments; FenceId of a release
  ByteView key{nullptr, 0};  // the user's key, in payload; empty where it is about none
  bool session = false;      // the command has one: sent twice it is done once

  // Whence: a client here (`client`), a part of this service (`sink`), or another node.
  uint32_t origin_loop = 0;
  KvDone* client = nullptr;
  OperationSink* sink = nullptr;
  uint64_t key_hash = 0;   // of its key, for the key gate
  bool gated = false;      // it is known to the key gate
  bool returning = false;  // it is on its way back to the origin loop
  uint32_t from_node = 0;  // 0: this one
  uint32_t reply_route = 0;
  uint64_t remote_id = 0;  // what the other node calls it

  // Outcome. `code`, `revision` and `value` are those of WriteProposal; the revision of a release
  // is for how many microseconds writes were held back.
  ForwardOutcome forward_outcome = ForwardOutcome::done;
  uint32_t leader_hint = 0;
  AnswerBytes value_bytes;  // of a get here
  uint64_t expires_ms = 0;
  uint64_t current_at_ns = 0;  // of a stale read, see age_ms()
  const char* message = "";    // lives as long as the service; "": the code's usual one

  Timeline timeline;

  // At home.
  OperationState state = OperationState::fresh;
  bool not_here = false;   // a read that this node's replica kept waiting: the leader is asked
  bool doubtful = false;   // an earlier try of it may have been done, or may be yet
  bool abandoned = false;  // the client was answered: it ends when the group lets go of it
  uint32_t target = 0;     // the node it was forwarded to
  uint64_t forwarded_ns = 0;
  uint64_t id = 0;         // under which it was forwarded
  uint64_t sequence = 0;   // order of arrival in its group
  uint64_t order_key = 0;  // see WriteOrder; 0: it is unordered
  uint64_t held_term = 0;  // of a release: in which its hold began
  // Of a read that the engine has, or had: the replica that asked, and the shard's time then.
  uint64_t reader = 0;
  std::optional<ShardTime> read_at;
  bool goes_on = false;  // a scan, behind keys that have all expired
  // The locks that this read met are resolved or were undecided, so it may ignore all locks.
  bool locks_settled = false;
  // Of a read: keys that a lock keeps from expiring, and the shard time that applies to them.
  std::vector<std::pair<std::string, ShardTime>> suspended;
  uint64_t lease_ttl_ms = 0;  // of the key that a get has read
  // Of watch_changes while it waits: since when, and up to where it has found nothing.
  uint64_t polled_ns = 0;
  HistoryPosition polled_through = 0;
  std::unique_ptr<WriteClaims> claims;
  OperationHandler* handler = nullptr;
  EngineReadHandler* engine_handler = nullptr;
  Operation* previous = nullptr;  // among all of its group
  Operation* next = nullptr;

  bool is_write() const {
    return kind == OperationKind::put || kind == OperationKind::erase ||
           kind == OperationKind::fence || kind == OperationKind::txn ||
           kind == OperationKind::txn_step || kind >= OperationKind::area;
  }
  bool is_watch_read() const {
    return kind >= OperationKind::watch_start && kind <= OperationKind::watch_changes;
  }
  // Whether it may add to what is stored: deletes make room.
  bool may_put() const;

  void resolved(ProposalOutcome outcome, Status why, uint64_t) noexcept override {
    handler->proposal_resolved(this, outcome, why);
  }
  void readable(Status status) noexcept override { handler->read_confirmed(this, status); }
  void got(Status status, ByteView bytes) noexcept override {
    engine_handler->value_read(this, status, bytes);
  }
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    engine_handler->page_read(this, status, items, count, more);
  }
};

// How old a state is, rounded up, in which all is that was committed by a moment of this process's
// loops; the moment before which one of that age was complete. 0 and kAgeUnknown: not known.
uint64_t age_ms(uint64_t current_at_ns, uint64_t now_ns);
uint64_t moment_of(uint64_t age_ms, uint64_t now_ns);

inline constexpr char kLockedMessage[] =
    "other transactions kept a key locked until the timeout; nothing was written. Retry, and if "
    "this persists, see greyctl cluster status";

// What a client reads with a code when nothing better is known.
const char* usual_message(KvCode code);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_OPERATION_H_

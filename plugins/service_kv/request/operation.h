// One request on its way: from the loop it came in on, to the loop of its group, perhaps to another
// node, and back.
//
// It is owned by one loop at a time: by the client's, then by the group's, then by the client's.
#ifndef GREY_SERVICE_KV_OPERATION_H_
#define GREY_SERVICE_KV_OPERATION_H_

#include <cstdint>
#include <variant>

#include "grey/consensus.h"
#include "grey/glue/bytes.h"
#include "grey/kv.h"
#include "grey/kv_admission.h"
#include "request/operation_kind.h"
#include "request/operation_progress.h"
#include "request/result_memory.h"
#include "request/timeline.h"
#include "shard/state_machine.h"

namespace grey::kv {

enum class OperationState : uint8_t {
  fresh,       // not looked at by its group yet
  waiting,     // for a leader, a link, or those before it
  proposed,    // in the group here
  confirming,  // a read index has been asked for
  queued,      // in the FetchQueue
  fetching,    // the engine is reading
  forwarded,   // another node has it
};

// Why a node did not do what it was asked for, on the wire. Anything but `done` is surely not done.
enum class ForwardOutcome : uint8_t { done = 0, not_leader = 1, rejected = 2 };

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
  // The read has left the FetchQueue, and may try again.
  virtual void read_resumed(Operation* operation) noexcept = 0;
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

// Who gets the result: a client here (`client`), a part of this service (`sink`), or another node.
struct OperationOrigin {
  uint32_t origin_loop = 0;
  KvDone* client = nullptr;
  OperationSink* sink = nullptr;
  uint64_t key_hash = 0;   // of its key, for the key gate
  bool gated = false;      // it is known to the key gate
  uint32_t from_node = 0;  // 0: this one
  uint32_t reply_route = 0;
  uint64_t remote_id = 0;  // what the other node calls it
};

struct Operation final : WriteProposal, ReadDone, ValueDone, ScanDone, OperationOrigin {
  explicit Operation(OperationKind of_kind);

  // What.
  const OperationKind kind;
  KvConsistency consistency = KvConsistency::linearizable;
  uint32_t group = 0;
  uint64_t deadline_ns = 0;
  Buffer payload;  // command; engine key of a get; encoded ScanArguments; FenceId of a release
  ByteView key{nullptr, 0};  // the user's key, in payload; empty where it is about none
  bool session = false;      // the command has one: sent twice it is done once
  uint64_t allowance_bytes = UINT64_MAX;  // of a get or a txn_read; see result_memory.h
  ResultMemory memory;                    // of a client's get, on its origin loop

  // Outcome. `code`, `revision` and `value` are those of WriteProposal; results that only some
  // reads have are in `progress`.
  ForwardOutcome forward_outcome = ForwardOutcome::done;
  uint32_t leader_hint = 0;
  uint64_t expires_ms = 0;
  uint64_t current_at_ns = 0;  // of a stale read, see age_ms()
  const char* message = "";    // lives as long as the service; "": the code's usual one

  Timeline timeline;
  bool returning = false;  // it is on its way back to the origin loop

  // At home.
  OperationState state = OperationState::fresh;
  uint32_t target = 0;  // the node it was forwarded to
  uint64_t forwarded_ns = 0;
  // The last term in which a forwarded write may be proposed; 0: any. Once an operation has been
  // turned away, the term of the leader.
  uint64_t term = 0;
  uint64_t id = 0;        // under which it was forwarded
  uint64_t sequence = 0;  // order of arrival in its group
  OperationHandler* handler = nullptr;
  Operation* previous = nullptr;  // among all of its group
  Operation* next = nullptr;
  // The constructor chooses the alternative by kind. Asking for another one is a bug, and aborts.
  std::variant<WriteProgress, ReadProgress> progress;

  WriteProgress& write() noexcept { return expect_alternative<WriteProgress>(progress); }
  const WriteProgress& write() const noexcept {
    return expect_alternative<WriteProgress>(progress);
  }
  ReadProgress& read() noexcept { return expect_alternative<ReadProgress>(progress); }
  const ReadProgress& read() const noexcept { return expect_alternative<ReadProgress>(progress); }
  template <typename Progress>
  Progress& read_as() noexcept {
    return expect_alternative<Progress>(read().of_kind);
  }
  template <typename Progress>
  const Progress& read_as() const noexcept {
    return expect_alternative<Progress>(read().of_kind);
  }

  bool is_write() const { return std::holds_alternative<WriteProgress>(progress); }
  bool is_watch_read() const { return traits_of(kind).category == OperationClass::watch_read; }
  // These two are 0 and null for a read.
  uint64_t order_key() const { return is_write() ? write().order_key : 0; }
  WriteClaims* claims() const { return is_write() ? write().claims.get() : nullptr; }
  // Whether it may add to what is stored: deletes make room.
  bool may_put() const;

  void resolved(ProposalOutcome outcome, Status why, uint64_t) noexcept override {
    handler->proposal_resolved(this, outcome, why);
  }
  void readable(Status status) noexcept override { handler->read_confirmed(this, status); }
  void got(Status status, ByteView bytes) noexcept override {
    read().engine_handler->value_read(this, status, bytes);
  }
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    read().engine_handler->page_read(this, status, items, count, more);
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
// In metrics and the log. `internal` for a code without a label.
const char* code_label(KvCode code);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_OPERATION_H_

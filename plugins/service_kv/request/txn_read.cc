#include "request/txn_read.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "grey/glue/mark.h"
#include "layout/field_codec.h"
#include "request/batch_read.h"
#include "shard/txn_evaluation.h"

namespace grey::kv {
namespace {

// Looking a key up takes about as long as copying this much.
constexpr uint64_t kLookupCostBytes = 1024;

bool any_changed(KvMachine* machine, const std::vector<KeyClaim>& keys, uint64_t position) {
  return std::ranges::any_of(keys, [&](const KeyClaim& claim) {
    return machine->changes().changed_since(claim.key, position);
  });
}

// What the replies of both branches may hold, given a function that returns a key's value size.
template <typename SizeOf>
uint64_t wanted_bytes_of(const TxnReadRequest& request, const SizeOf& size_of) {
  uint64_t total = 0;
  for (const auto* branch : {&request.program.then, &request.program.otherwise}) {
    uint64_t bytes = 0;
    for (const TxnOperation& each : *branch) bytes += each.gets_version ? 0 : size_of(each.key);
    total += std::min<uint64_t>(bytes, request.result_bytes);
  }
  return total;
}

class FirstRead final : private BatchRead {
 public:
  FirstRead(RouteHost* host, ShardReplica* replica, Operation* operation, TxnReadRequest request,
            std::function<void(Status)> done)
      : BatchRead(host, replica, operation, std::move(done)),
        request_(std::move(request)),
        position_(replica->machine()->position()) {
    batch()->limit_fetches(operation->allowance_bytes);
    for (const KeyClaim& key : keys_) {
      replica->machine()->txns().table().keys.for_each_conflict(
          key, [this](const Lock&) { met_lock_ = true; });
    }
  }

  void read() {
    KvMachine* machine = replica()->machine();
    if (!replica()->has_data_of(operation()->read().reader) || !machine->knows_time() ||
        !machine->txns().known()) {
      return end(make_status(StatusCode::cancelled));
    }
    UserKeys user_keys(batch(), &machine->clock(), &machine->txns(), &machine->changes());
    const Status status = evaluation_->read(&user_keys);
    if (status.code == StatusCode::would_block) return fetch(status);
    const Status outcome = status.ok() ? reply(machine) : status;
    // Only the reply is charged, and many reads can end before the first one is destroyed.
    evaluation_.reset();
    batch()->end_entry();
    end(outcome);
  }

 private:
  Status reply(KvMachine* machine) {
    TxnReply reply{met_lock_ ? TxnState::read : TxnState::read_atomically,
                   evaluation_->compares_hold(), false, position_, evaluation_->soonest_expiry()};
    if (any_changed(machine, keys_, position_)) reply.state = TxnState::changed;
    if (evaluation_->needs_erase_tracking()) reply.state = TxnState::untracked;
    const bool usable = reply.state != TxnState::changed && reply.state != TxnState::untracked;
    // The values of a branch that is not taken have used the allowance too.
    const uint64_t wanted_bytes = wanted_bytes_of(request_, [this](ByteView key) {
      const uint64_t bytes = evaluation_->value_size(key);
      host()->large_values()->record(text_of(key), {bytes, position_}, host()->loop()->now_ns());
      return bytes;
    });
    for (const Branch branch : {Branch::then, Branch::otherwise}) {
      if (!usable || (branch == Branch::then && !reply.holds)) continue;
      reply.outcomes.at(index_of(branch)) = evaluation_->run(branch, 0, machine->clock()).outcomes;
    }
    const bool only_measures = operation()->allowance_bytes == 0;
    if ((usable || only_measures) && wanted_bytes > operation()->allowance_bytes) {
      operation()->read().withheld_bytes = wanted_bytes;
    } else {
      operation()->value = encode_txn_reply(reply);
    }
    host()->fetches()->spend(evaluation_->stored_bytes() + operation()->value.size() +
                             keys_.size() * kLookupCostBytes);
    return ok_status();
  }

  void batch_fetched() override { read(); }
  void batch_cancelled() override { end(make_status(StatusCode::busy)); }
  const TxnReadRequest request_;
  const uint64_t position_;
  const std::vector<KeyClaim> keys_ = claims_of(request_.program);
  std::optional<TxnEvaluation> evaluation_{
      std::in_place, &request_.program,
      std::min<uint64_t>(request_.result_bytes, operation()->allowance_bytes)};
  bool met_lock_ = false;
};

constexpr auto kTxnReadFields = [](auto& codec, Is<TxnReadRequest> auto& request,
                                   Is<ByteView> auto& program) {
  codec(request.validates, request.result_bytes, request.position, request.valid_until);
  codec.require(request.result_bytes <= kMaxResultBytes);
  codec.rest(program);
};

}  // namespace

Buffer encode_txn_read(const TxnReadRequest& request) {
  const Buffer program = encode_txn(request.program);
  return Buffer::copy_of(encode_fields(kTxnReadFields, request, program.view()));
}

bool decode_txn_read(ByteView bytes, TxnReadRequest* out) {
  ByteView program{};
  return decode_fields(bytes, kTxnReadFields, out, &program) && is_txn(program) &&
         decode_txn(program, &out->program).ok() && out->program.only_reads();
}

void serve_txn_read(RouteHost* host, ShardReplica* replica, Operation* operation,
                    std::function<void(Status)> done) {
  TxnReadRequest request;
  if (!decode_txn_read(operation->payload.view(), &request)) {
    return done(make_status(StatusCode::invalid_argument));
  }
  KvMachine* machine = replica->machine();
  machine->changes().track_keys();
  if (!request.validates) {
    // An outdated size could make the coordinator leave out values that fit.
    const uint64_t known_bytes = wanted_bytes_of(request, [host, machine](ByteView key) {
      const auto size = host->large_values()->size_of(text_of(key), host->loop()->now_ns());
      const bool is_current =
          size.position != 0 && !machine->changes().changed_since(text_of(key), size.position);
      return is_current ? size.bytes : 0;
    });
    if (known_bytes > operation->allowance_bytes) {
      operation->read().withheld_bytes = known_bytes;
      return done(ok_status());
    }
    return (new FirstRead(host, replica, operation, std::move(request), std::move(done)))->read();
  }
  const bool changed = any_changed(machine, claims_of(request.program), request.position) ||
                       machine->clock().has_expired(request.valid_until);
  if (changed) GREY_MARK("txn: an atomic read finds a change in its second round");
  operation->value = encode_txn_reply({changed ? TxnState::changed : TxnState::unchanged});
  done(ok_status());
}

}  // namespace grey::kv

// The calls that do not wait: Unlock, Proclaim, Resign and Leader.
#include <array>
#include <utility>

#include "locks/candidate_call.h"
#include "locks/candidates.h"
#include "locks/lock_calls.h"

namespace grey::etcd {

namespace {

RpcStatus key_not_provided() {
  return etcd_error(GrpcCode::unknown, "key is not provided");
}

template <Message kRequest>
RpcStatus check_leader_key(const MessageView<kRequest>& request) {
  const MessageView<Message::leader_key> leader(request.bytes("leader"));
  if (!request.is_valid() || !leader.is_valid()) return malformed_request();
  if (!request.has("leader")) return {GrpcCode::unknown, R"("leader" field must be provided)"};
  return leader.bytes("key").empty() ? key_not_provided() : RpcStatus{};
}

class UnlockCall final : public CandidateCall {
 public:
  using CandidateCall::CandidateCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::unlock_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    if (view.bytes("key").empty()) return finish(key_not_provided());
    const KvVersionedOperation erase = operation_on(KvVersionedVerb::erase, view.bytes("key"));
    submit({&erase, 1}, KvConsistency::linearizable, [this](const KvVersionedResponse& response) {
      if (!has_failed(response)) respond_with_header(response.status);
    });
  }
};

// As in etcd, a candidate that still waits may proclaim too.
class ProclaimCall final : public CandidateCall {
 public:
  using CandidateCall::CandidateCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::proclaim_request> view(request);
    if (const RpcStatus status = check_leader_key(view); !status.ok()) return finish(status);
    const MessageView<Message::leader_key> leader(view.bytes("leader"));
    if (!enqueue(leader.bytes("key").size())) return;
    key_ = leader.bytes("key");
    revision_ = leader.integer("rev");
    with_lease(leader.integer("lease"), view.bytes("value"),
               [this](int64_t lease, std::string_view value) { proclaim(lease, value); });
  }

  void proclaim(int64_t lease, std::string_view value) {
    const std::array operations = {txn_operation(1, 1), was_created_at(key_, revision_),
                                   put_operation(key_, value, lease)};
    submit(operations, KvConsistency::linearizable, [this](const KvVersionedResponse& response) {
      if (has_failed(response)) return;
      response.results->more != 0 ? respond_with_header(response.status) : finish(not_leader());
    });
  }

  std::string key_;
  int64_t revision_ = 0;
};

// It also succeeds if the key is gone.
class ResignCall final : public CandidateCall {
 public:
  using CandidateCall::CandidateCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::resign_request> view(request);
    if (const RpcStatus status = check_leader_key(view); !status.ok()) return finish(status);
    const MessageView<Message::leader_key> leader(view.bytes("leader"));
    const std::string_view key = leader.bytes("key");
    const std::array operations = {txn_operation(1, 1), was_created_at(key, leader.integer("rev")),
                                   operation_on(KvVersionedVerb::erase, key)};
    submit(operations, KvConsistency::linearizable, [this](const KvVersionedResponse& response) {
      if (!has_failed(response)) respond_with_header(response.status);
    });
  }
};

class LeaderCall final : public CandidateCall {
 public:
  using CandidateCall::CandidateCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::leader_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    const Candidates candidates(view.bytes("name"));
    const KvVersionedOperation range = candidates.read_owner(0);
    submit({&range, 1}, KvConsistency::linearizable, [this](const KvVersionedResponse& response) {
      if (has_failed(response)) return;
      if (response.results->item_count == 0)
        return finish({GrpcCode::unknown, "election: no leader"});
      send_leader(*response.results->items, response.status.revision, response.status.term);
      finish();
    });
  }
};

}  // namespace

constexpr MakeCall kMakeUnlock = make_call<UnlockCall>;
constexpr MakeCall kMakeProclaim = make_call<ProclaimCall>;
constexpr MakeCall kMakeResign = make_call<ResignCall>;
constexpr MakeCall kMakeLeader = make_call<LeaderCall>;

}  // namespace grey::etcd

#include "calls/tracked_request.h"

#include <algorithm>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "grey/common/memory_hold.h"
#include "monitoring/call_stats.h"

namespace grey::etcd {

namespace {

bool is_proposal(const KvVersionedOperation& operation) {
  using enum KvVersionedVerb;
  const KvVersionedVerb verb = operation.verb;
  return verb == put || verb == erase || verb == grant || verb == revoke || verb == compact;
}

// Deletes itself.
class CountedWrite final : public KvVersionedDone {
 public:
  CountedWrite(const CallSetting& setting, KvVersionedDone* done)
      : stats_(setting.endpoint->stats->of_loop(setting.loop->index())), done_(done) {
    stats_->begin_write();
  }

  void done(const KvVersionedResponse* response) noexcept override {
    const std::unique_ptr<CountedWrite> self(this);
    const KvCode code = response->code;
    stats_->end_write(code == KvCode::no_quorum || code == KvCode::read_only ||
                      code == KvCode::unknown_outcome);
    done_->done(response);
  }

 private:
  const std::shared_ptr<LoopStats> stats_;
  KvVersionedDone* const done_;
};

// Deletes itself.
class MonotonicRead final : public KvVersionedDone {
 public:
  MonotonicRead(const RpcCall& call, const CallSetting& setting, const KvVersionedRequest& request,
                KvVersionedDone* done)
      : call_(call),
        setting_(setting),
        request_(request),
        operations_(request.operations, request.operations + request.operation_count),
        min_revision_(setting.endpoint->highest_revision()),
        done_(done) {
    copy_bytes();
    request_.operations = operations_.data();
    request_.keyspace = view_of(setting.endpoint->keyspace);
    request_.consistency = KvConsistency::linearizable;
  }

  void done(const KvVersionedResponse* response) noexcept override {
    const std::unique_ptr<MonotonicRead> self(this);
    if (!call_.is_open() || response->code != KvCode::ok ||
        response->status.revision >= min_revision_) {
      return done_->done(response);
    }
    const KvVersionedOperation& first = operations_.front();
    if (first.verb == KvVersionedVerb::range && first.number > 0) {
      // Every replica that has its revision returns the same keys.
      KvVersionedResponse raised = *response;
      raised.status.revision = min_revision_;
      return done_->done(&raised);
    }
    // The next reads would probably be in vain too.
    setting_.endpoint->note_write(setting_.loop->now_ns());
    setting_.caller.keyspaces->submit(setting_.loop, &request_, done_);
  }

 private:
  void copy_bytes() {
    constexpr uint64_t kUnchargedBytes = 1 << 10;
    for (const KvVersionedOperation& each : operations_) {
      bytes_.append(text_of(each.key)).append(text_of(each.end)).append(text_of(each.value));
    }
    std::string_view rest = bytes_;
    for (KvVersionedOperation& each : operations_) {
      for (ByteView* part : {&each.key, &each.end, &each.value}) {
        *part = view_of(rest.substr(0, part->size));
        rest.remove_prefix(part->size);
      }
    }
    const uint64_t bytes = bytes_.capacity() + operations_.size() * sizeof(KvVersionedOperation);
    if (bytes <= kUnchargedBytes) return;
    memory_.open(setting_.load->memory.get());
    memory_.resize(bytes);
  }

  const RpcCall& call_;
  const CallSetting& setting_;
  KvVersionedRequest request_;
  std::vector<KvVersionedOperation> operations_;
  std::string bytes_;  // of the operations
  MemoryHold memory_;
  const int64_t min_revision_;
  KvVersionedDone* const done_;
};

}  // namespace

void submit_tracked(const RpcCall& call, const CallSetting& setting,
                    const KvVersionedRequest& request, KvVersionedDone* done) {
  if (std::ranges::any_of(std::span(request.operations, request.operation_count), is_proposal)) {
    done = new CountedWrite(setting, done);
  } else if (request.consistency == KvConsistency::stale) {
    done = new MonotonicRead(call, setting, request, done);
  }
  setting.caller.keyspaces->submit(setting.loop, &request, done);
}

}  // namespace grey::etcd

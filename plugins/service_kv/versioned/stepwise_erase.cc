#include "versioned/stepwise_erase.h"

#include <memory>
#include <string>
#include <utility>

#include "layout/keyspace_levels.h"
#include "shard/versioned/erase_step.h"
#include "shard/versioned/keyspace_keys.h"

namespace grey::kv {
namespace {

constexpr uint64_t kEraseRetryNs = 200'000'000;
constexpr uint64_t kErasePatienceNs = 30'000'000'000;
constexpr char kEraseIncomplete[] =
    "the range is deleted in several steps, and one has failed; repeat the request";

class StepwiseErase : public std::enable_shared_from_this<StepwiseErase> {
 public:
  // `state` is that in which the whole range was refused.
  StepwiseErase(Router* router, const KeyspaceCommand& command, const KeyspaceState& state,
                uint64_t history_bytes, KeyspaceDone done)
      : router_(router),
        root_(command.root),
        next_(text_of(command.first().key).substr(root_.size() + 1)),
        end_(client_end(text_of(command.first().end))),
        revision_(state.status.revision),
        reached_(revision_),
        keyspace_id_(state.id),
        history_bytes_(history_bytes),
        done_(std::move(done)),
        progress_ns_(now_ns()) {}

  void step() {
    KvVersionedOperation erase{};
    erase.verb = kEraseStep;
    erase.key = view_of(next_);
    erase.end = view_of(end_);
    erase.number = revision_;
    erase.min_mod_revision = reached_;
    erase.lease = static_cast<int64_t>(keyspace_id_);
    KeyspaceCall call{encode_keyspace_command(root_, {&erase, 1}), now_ns() + kDefaultTimeoutNs};
    call.limits = {kEraseStepBytes, history_bytes_};
    call_keyspace(
        router_, std::move(call),
        [self = shared_from_this()](const KeyspaceReply& reply) { self->replied(reply); });
  }

 private:
  std::string client_end(std::string_view end) const {
    return has_mark(end, root_, kKeyMark) ? std::string(end.substr(root_.size() + 1))
                                          : std::string(1, '\0');
  }
  uint64_t now_ns() const { return router_->own_loop()->now_ns(); }

  void replied(const KeyspaceReply& reply) {
    if (reply.code != KvCode::ok) return failed(reply);
    progress_ns_ = now_ns();
    reached_ = reply.state.status.revision;
    deleted_ += reply.results.front().count;
    if (reply.results.front().more != 0) {
      next_ = string_of(reply.items.front().key) + '\0';
      return step();
    }
    // The keys are gone, but their number is not known.
    if (is_in_doubt_) return done_({KvCode::unknown_outcome, kEraseIncomplete});
    KeyspaceReply total;
    total.state = reply.state;
    total.results = reply.results;
    total.results.front().count = deleted_;
    done_(total);
  }

  void failed(const KeyspaceReply& reply) {
    const KvCode code = reply.code;
    is_in_doubt_ = is_in_doubt_ || code == KvCode::unknown_outcome;
    const bool is_temporary = code == KvCode::unknown_outcome || code == KvCode::busy ||
                              code == KvCode::no_quorum || code == KvCode::read_only;
    InternalCalls* calls = router_->calls();
    if (is_temporary && !calls->stopping() && now_ns() < progress_ns_ + kErasePatienceNs) {
      return calls->after(kEraseRetryNs, [self = shared_from_this()] { self->step(); });
    }
    if (deleted_ == 0 && !is_in_doubt_ && code != kRevisionCompacted) return done_(reply);
    done_({KvCode::unknown_outcome, kEraseIncomplete});
  }

  Router* const router_;
  const std::string root_;
  std::string next_;
  const std::string end_;
  const int64_t revision_;
  int64_t reached_;  // the revision of the last step
  const uint64_t keyspace_id_;
  const uint64_t history_bytes_;
  const KeyspaceDone done_;
  uint64_t progress_ns_;
  uint64_t deleted_ = 0;
  bool is_in_doubt_ = false;
};

}  // namespace

void erase_keyspace_range(Router* router, const KeyspaceCall& call, KeyspaceDone done) {
  auto replied = [router, bytes = call.command, history_bytes = call.limits.history_bytes,
                  done = std::move(done)](const KeyspaceReply& reply) {
    KeyspaceCommand command;
    if (reply.code != KvCode::too_large || !reply.is_from_replica() ||
        router->current_topology()->control->cluster.level < kKeyspaceLimitsLevel ||
        !decode_keyspace_command(bytes.view(), &command) || command.first().end.size == 0 ||
        command.first().flags != kKvInParts) {
      return done(reply);
    }
    std::make_shared<StepwiseErase>(router, command, reply.state, history_bytes, done)->step();
  };
  call_keyspace(router, call, std::move(replied));
}

}  // namespace grey::kv

#include "backup/cut.h"

#include <algorithm>

#include "layout/placement.h"

namespace grey::kv {
namespace {

constexpr uint64_t kLookNs = 2'000'000'000;  // for a leader of each shard

}  // namespace

// Nobody waits before every shard has shown that it has a leader.
void Cut::make(Router* router, Random* random, uint64_t hold_ns,
               const std::optional<JournalMark>& mark, std::function<void(CutResult)> done) {
  auto* cut = new Cut(router, hold_ns, std::move(done));
  cut->mark_ = mark;
  cut->result_.id = new_fence_id(random);
  cut->result_.topology = router->current_topology();
  cut->ask_all(Stage::look, kLookNs);
}

void Cut::ask_all(Stage stage, uint64_t limit_ns) {
  stage_ = stage;
  const ShardMap& map = result_.topology->map;
  missing_ = map.shards();
  const uint64_t now_ns = router_->own_loop()->now_ns();
  if (stage == Stage::hold) hold_began_ns_ = now_ns;
  const Buffer payload = stage == Stage::hold ? encode_fence({result_.id, true, mark_})
                                              : Buffer::copy_of(bytes_of(result_.id));
  for (const uint32_t group : map.live()) {
    auto* operation =
        new Operation(stage == Stage::hold ? OperationKind::fence : OperationKind::release);
    operation->group = group;
    operation->deadline_ns = now_ns + limit_ns;
    operation->payload = payload;
    // Only the leader knows of its hold.
    if (stage != Stage::hold) operation->read().not_here = true;
    operation->sink = this;
    router_->submit_internal(operation);
  }
}

void Cut::operation_done(Operation* operation) noexcept {
  // While there is no hold yet, a leader says that there is none.
  const KvCode good = stage_ == Stage::look ? KvCode::condition_failed : KvCode::ok;
  if (operation->code == good) {
    if (stage_ != Stage::look) {
      uint64_t& highest = stage_ == Stage::hold ? result_.highest_index : result_.held_us;
      highest = std::max(highest, operation->revision);
    }
  } else {
    fail(*operation);
  }
  delete operation;
  if (--missing_ == 0) judge();
}

// A sealed parent makes operations wait, so a split can also show as a timeout.
void Cut::fail(const Operation& operation) {
  const bool moved = operation.code == kMoved;
  const bool splits = moved || router_->map().children_of(operation.group) != 0;
  result_.met_split = result_.met_split || splits;
  if (!std::exchange(whole_, false)) return;
  result_.code = moved ? KvCode::no_quorum : operation.code;
  const char* why = *operation.message ? operation.message : usual_message(result_.code);
  result_.message = "shard " + std::to_string(shard_of_group(operation.group)) + ": " +
                    (moved ? "it has just been split; retry" : why);
}

void Cut::judge() {
  if (stage_ == Stage::look && whole_) return ask_all(Stage::hold, hold_ns_);
  // Writes are let go also when a fence is missing.
  if (stage_ == Stage::hold) return ask_all(Stage::let_go, hold_ns_);
  if (!whole_ && stage_ == Stage::let_go) {
    result_.held_us = (router_->own_loop()->now_ns() - hold_began_ns_) / 1000;
  }
  done_(std::move(result_));
  delete this;
}

}  // namespace grey::kv

#include "backup/cut.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "layout/placement.h"

namespace grey::kv {
namespace {

constexpr uint64_t kLookNs = 2'000'000'000;  // for a leader of each shard

enum class CutStage { look, hold, let_go };

Async<> ask_for_cut(Router* router, CutStage stage, InternalCall call, CutResult* cut) {
  const ShardReply reply = co_await router->calls()->ask_shard(std::move(call));
  // While there is no hold yet, a leader says that there is none.
  const KvCode good = stage == CutStage::look ? KvCode::condition_failed : KvCode::ok;
  if (reply->code == good) {
    if (stage == CutStage::hold) cut->highest_index = std::max(cut->highest_index, reply->revision);
    if (stage == CutStage::let_go) {
      cut->held_us = std::max(cut->held_us, reply->read_as<ReleaseProgress>().held_us);
    }
    co_return;
  }
  // A sealed parent makes operations wait, so a split can also show as a timeout.
  const bool moved = reply->code == kMoved;
  if (moved || router->map().children_of(reply->group) != 0) cut->met_split = true;
  if (cut->code != KvCode::ok) co_return;
  cut->code = moved ? KvCode::no_quorum : reply->code;
  const char* why = *reply->message ? reply->message : usual_message(cut->code);
  cut->message = "shard " + std::to_string(shard_of_group(reply->group)) + ": " +
                 (moved ? "it has just been split; retry" : why);
}

}  // namespace

Async<CutResult> make_cut(Router* router, uint64_t hold_ns, std::optional<JournalMark> mark) {
  Loop* loop = router->own_loop();
  CutResult cut;
  cut.id = new_fence_id(router->host()->random());
  cut.topology = router->current_topology();
  const auto ask_all = [&](CutStage stage, uint64_t limit_ns) {
    const bool holds = stage == CutStage::hold;
    InternalCall call{
        holds ? OperationKind::fence : OperationKind::release, 0,
        holds ? encode_fence({cut.id, true, mark}) : Buffer::copy_of(bytes_of(cut.id)),
        loop->now_ns() + limit_ns};
    call.leader_only = !holds;  // only the leader knows of its hold
    std::vector<Async<>> shards;
    for (const uint32_t group : cut.topology->map.live()) {
      call.group = group;
      shards.push_back(ask_for_cut(router, stage, call, &cut));
    }
    return when_all(std::move(shards));
  };
  // Nobody waits before every shard has shown that it has a leader.
  co_await ask_all(CutStage::look, kLookNs);
  if (cut.code != KvCode::ok) co_return cut;
  const uint64_t hold_began_ns = loop->now_ns();
  co_await ask_all(CutStage::hold, hold_ns);
  // Writes are let go also when a fence is missing.
  co_await ask_all(CutStage::let_go, hold_ns);
  if (cut.code != KvCode::ok) cut.held_us = (loop->now_ns() - hold_began_ns) / 1000;
  co_return cut;
}

}  // namespace grey::kv

#include "cluster/introductions.h"

#include <utility>

#include "cluster/genesis_message.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {
namespace {

constexpr uint64_t kWithoutLeaderNs = 1'000'000'000;

}  // namespace

Introductions::Introductions(Host* host, Control* control, std::vector<std::string> bootstrap_peers)
    : JobComponent(host->loop(0)),
      host_(host),
      control_(control),
      known_(host),
      unknown_(host, std::move(bootstrap_peers)) {}

void Introductions::set_topology(const std::shared_ptr<const Topology>& topology) {
  const bool first = !std::exchange(topology_, topology);
  if (scope_.stopping()) return;
  if (first) {
    scope_.every(kWithoutLeaderNs, [this] { scope_.spawn(check_leader()); });
    const auto meet = [this](const auto& members) { control_->meet(members); };
    scope_.spawn(known_.maintain(&scope_, topology_->record.cluster_id, meet));
  }
  known_.remember(*topology_);
  unknown_.set_topology(topology_);
}

Async<> Introductions::check_leader() {
  const ControlLeader leader = co_await control_->leader();
  if (scope_.stopping()) co_return;
  unknown_.set_leaderless(leader.node == 0);
  if (leader.node == 0) ask();
}

void Introductions::ask() {
  GenesisMessage message;
  message.type = MessageType::members_request;
  message.cluster_id = topology_->record.cluster_id;
  const std::vector<uint8_t> bytes = encode_genesis_message(message);
  const ByteView part{bytes.data(), bytes.size()};
  for (const Member* member : topology_->members) {
    // What is lost is asked again as long as nobody leads.
    if (member->number != topology_->own_number) {
      send_to_peer(host_, member->number, part);
    }
  }
  for (const auto& [address, number] : unknown_.trusted()) {
    send_to_peer(host_, number, part);
  }
}

void Introductions::answer(uint32_t to) {
  const ReplicaPlacement* replica = topology_->control->groups[kControlGroup].on(to);
  if (!replica) return;
  GenesisMessage message;
  message.type = MessageType::members_reply;
  message.record = topology_->record_for(to, replica->replica_id);
  const std::vector<uint8_t> bytes = encode_genesis_message(message);
  const ByteView part{bytes.data(), bytes.size()};
  send_to_peer(host_, to, part);
}

void Introductions::listen(PeerRpc* rpc) {
  for (const MessageType type : {MessageType::members_request, MessageType::members_reply}) {
    rpc->listen(type, [this](const PeerMessage& message) {
      return on_message(message.from, message.info, message.bytes);
    });
  }
}

bool Introductions::on_message(uint32_t from, const PeerInfo* info, ByteView payload) {
  GenesisMessage message;
  if (!decode_genesis_message(payload, &message)) return false;
  if (!topology_ || scope_.stopping() || !info) return true;
  if (uuid_of(info->cluster_id) != topology_->record.cluster_id) return true;
  if (message.type == MessageType::members_request) {
    answer(from);
  } else if (message.record.cluster_id == topology_->record.cluster_id) {
    control_->meet(message.record.members);
    // Without a replica of the control group, a node cannot read the control state that assigns
    // one to it. That applies to a founder beyond kMaxControlVoters, and to a node that restarted
    // between erasing a removed replica and opening its successor.
    const ControlState& known = *topology_->control;
    const auto& assigned = message.record.admission;
    const ReplicaPlacement* first = known.groups[kControlGroup].on(assigned.number);
    if (known.revision == 0 && assigned.number == topology_->own_number &&
        (!first || first->replica_id < assigned.control_replica)) {
      control_->replace_control_replica(assigned.control_replica);
    }
  }
  return true;
}

void Introductions::set_expelled(const std::string& /*why*/) {
  unknown_.stop();
  scope_.stop();
}

void Introductions::stop(Stopped stopped) {
  unknown_.stop();
  scope_.close(std::move(stopped));
}

}  // namespace grey::kv

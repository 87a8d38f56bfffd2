#include "cluster/introductions.h"

#include <utility>

#include "cluster/genesis_message.h"

namespace grey::kv {
namespace {

constexpr uint64_t kWithoutLeaderNs = 1'000'000'000;

}  // namespace

Introductions::Introductions(Host* host, Control* control, std::vector<std::string> bootstrap_peers)
    : host_(host),
      control_(control),
      loop_(host->loop(0)),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))),
      known_(host),
      unknown_(host, std::move(bootstrap_peers)) {}

void Introductions::set_topology(std::shared_ptr<const Topology> topology) {
  const bool first = !std::exchange(topology_, std::move(topology));
  if (!timer_) return;
  if (first) {
    timer_->arm(loop_->now_ns() + kWithoutLeaderNs);
    known_.recall(topology_->record.cluster_id,
                  [this](const std::vector<ClusterMember>& members) { control_->meet(members); });
  }
  known_.remember(*topology_);
  unknown_.set_topology(topology_);
}

void Introductions::run() noexcept {
  timer_->arm(loop_->now_ns() + kWithoutLeaderNs);
  control_->ask_leader([this](const ControlLeader& leader) {
    if (!timer_) return;
    unknown_.set_leaderless(leader.node == 0);
    if (leader.node == 0) ask();
  });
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
      (void)host_->peers()->send(member->number, kChannelService, 0, &part, 1);
    }
  }
  for (const auto& [address, number] : unknown_.trusted()) {
    (void)host_->peers()->send(number, kChannelService, 0, &part, 1);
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
  (void)host_->peers()->send(to, kChannelService, 0, &part, 1);
}

bool Introductions::on_message(uint32_t from, const PeerInfo* info, ByteView payload) {
  GenesisMessage message;
  if (!decode_genesis_message(payload, &message)) return false;
  if (!topology_ || !timer_ || !info) return true;
  if (uuid_of(info->cluster_id) != topology_->record.cluster_id) return true;
  if (message.type == MessageType::members_request) {
    answer(from);
  } else if (message.record.cluster_id == topology_->record.cluster_id) {
    control_->meet(message.record.members);
  }
  return true;
}

void Introductions::stop() {
  known_.stop();
  unknown_.stop();
  timer_ = {};
}

}  // namespace grey::kv

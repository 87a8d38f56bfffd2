#include "cluster/unknown_members.h"

#include <algorithm>
#include <utility>

#include "cluster/split_guard.h"
#include "grey/glue/address.h"
#include "grey/notices.h"
#include "request/router.h"

namespace grey::kv {

UnknownMembers::UnknownMembers(Host* host, std::vector<std::string> bootstrap_peers)
    : host_(host),
      bootstrap_peers_(std::move(bootstrap_peers)),
      foreign_peers_(query_interface<ForeignPeers>(host->peers())) {
  if (foreign_peers_) foreign_peers_->set_member_observer(this);
}

void UnknownMembers::set_topology(std::shared_ptr<const Topology> topology) {
  if (!topology_) listening_since_ns_ = host_->loop(0)->now_ns();
  topology_ = std::move(topology);
  std::erase_if(trusted_, [this](const auto& each) { return !is_unknown(each.second); });
}

bool UnknownMembers::is_unknown(uint32_t number) const {
  return topology_ && number >= topology_->control->cluster.next_number;
}

bool UnknownMembers::has_responded(uint32_t number) const {
  PeerInfo info{};
  info.struct_size = sizeof(info);
  return host_->peers()->info(number, &info);
}

void UnknownMembers::on_unknown_member(const PeerInfo* caller) noexcept {
  if (!is_unknown(caller->number)) return;
  caller_ = *caller;
  called_ns_ = host_->loop(0)->now_ns();
  const std::string address = caller->raft_address;
  if (!leaderless_ || std::ranges::count(bootstrap_peers_, address) == 0) return;
  // The link verifies the claim by calling that address back. A false claim must not lock the real
  // member out, so the next claim replaces it. A certificate must name the listed host, because
  // the claimed node id is as unverified as the rest.
  uint32_t& number = trusted_[address];
  if (number != 0 && has_responded(number)) return;
  if (number != 0) host_->peers()->assign(number, nullptr, "", nullptr);
  number = caller->number;
  host_->peers()->assign(number, address.c_str(), host_of(address).c_str(), nullptr);
}

std::string UnknownMembers::caller_problem() const {
  if (!caller_ || !is_unknown(caller_->number)) return "";
  if (host_->loop(0)->now_ns() > called_ns_ + kSightingNs) return "";
  return "this node's member list is outdated: an unknown member is connecting from " +
         printable_address(caller_->raft_address) +
         ". If that is a current member, add its address to this node's cluster.bootstrap_peers "
         "and restart this node; otherwise stop it";
}

void UnknownMembers::set_leaderless(bool leaderless) {
  const uint64_t now_ns = host_->loop(0)->now_ns();
  if (leaderless && !leaderless_) leaderless_since_ns_ = now_ns;
  leaderless_ = leaderless;
  // A listed member is trusted at its next call. Until then, the warning could ask the operator
  // for an address that is already listed or not needed.
  const bool stranded =
      leaderless && trusted_.empty() && now_ns >= leaderless_since_ns_ + kRedialWindowNs;
  const std::string problem = stranded ? caller_problem() : "";
  if (std::exchange(reported_, !problem.empty()) == !problem.empty()) return;
  if (reported_) log_line(host_, LogLevel::warning, problem);
  if (const auto notices = query_interface<Notices>(host_)) {
    notices->set("cluster.unknown_member", NoticeKind::problem, problem.c_str());
  }
}

std::string UnknownMembers::doubt(Router* router) const {
  if (host_->loop(0)->now_ns() < listening_since_ns_ + kRedialWindowNs) {
    return "this node has just started and is waiting for members to connect; repeat the command";
  }
  for (const auto& [address, number] : trusted_) {
    if (!router->linked_to(number)) continue;
    return "this node's member list is outdated; run the command on the member at " + address;
  }
  return caller_problem();
}

void UnknownMembers::stop() {
  if (foreign_peers_) foreign_peers_->set_member_observer(nullptr);
}

}  // namespace grey::kv

#include "cluster/split_guard.h"

#include <algorithm>
#include <utility>

#include "cluster/bootstrap_warning.h"
#include "control/observations.h"

namespace grey::kv {
namespace {

constexpr uint64_t kGuardTickNs = 200'000'000;

}  // namespace

std::string printable_address(std::string address) {
  std::erase_if(address, [](char each) { return each <= ' ' || each > '~'; });
  return address;
}

SplitGuard::SplitGuard(Host* host, std::vector<std::string> bootstrap_peers)
    : JobComponent(host->loop(0)),
      host_(host),
      bootstrap_peers_(std::move(bootstrap_peers)),
      foreign_peers_(query_interface<ForeignPeers>(host->peers())),
      notices_(query_interface<Notices>(host)) {
  if (!foreign_peers_) return;
  foreign_peers_->set_observer(this);
  wait_left_ns_ = host->config()->duration_ns("bootstrap_wait", kRedialWindowNs);
  // Several empty peers are almost always a new cluster, so they wait for one or two redials only.
  if (bootstrap_peers_.size() > 1) wait_left_ns_ /= 3;
  scope_.spawn(count_down());
}

// A lone node remembers a caller until it restarts, since the members may only be cut off. Several
// empty peers are more likely a deliberate fresh start, which proceeds once the old nodes stop.
std::string SplitGuard::veto(bool alone, LogLevel* level) const {
  if (caller_ && (alone || inbound_.expires_ns != 0)) {
    return "cluster " + uuid_text(caller_->cluster_id) +
           " has a member at this address, so this node does not bootstrap a new cluster. To "
           "join, list a running member such as " +
           caller_->address +
           " in cluster.bootstrap_peers and restart. To start a new cluster, first remove this "
           "node from the old one or stop that cluster, then restart";
  }
  if (wait_left_ns_ == 0) return "";
  *level = LogLevel::info;
  return "the data directory is empty: listening for members of an existing cluster before "
         "bootstrapping a new one (plugins.options.kv.bootstrap_wait)";
}

void SplitGuard::set_topology(const std::shared_ptr<const Topology>& topology) {
  topology_ = topology;
  if (!notices_) return;
  const std::string warning = bootstrap_warning(bootstrap_peers_, *topology_);
  notices_->set(kBootstrapTopic, NoticeKind::notice, warning.c_str());
}

void SplitGuard::on_foreign_caller(const PeerInfo* caller) noexcept {
  const Uuid cluster_id = uuid_of(caller->cluster_id);
  if (topology_ && topology_->record.cluster_id == cluster_id) return;  // joined since the hello
  if (!caller_ || inbound_.expires_ns == 0) {
    caller_ = Caller{cluster_id, printable_address(caller->raft_address)};
  }
  renew(&inbound_);
  if (!topology_) return;
  report(&inbound_, "possible split brain: another cluster (" + uuid_text(cluster_id) + ", at " +
                        printable_address(caller->raft_address) +
                        ") dials this node as its member. If this node bootstrapped a second "
                        "cluster after losing its disk, take it out of the load balancer, back up "
                        "its writes, empty its data directory and list the other cluster's "
                        "members in cluster.bootstrap_peers");
}

void SplitGuard::on_foreign_callee(uint32_t number, const char* address) noexcept {
  const Member* member = topology_ ? topology_->control->member(number) : nullptr;
  if (!member || !member->belongs() || member->raft_address != address) return;
  renew(&outbound_);
  report(&outbound_, "possible split brain: another cluster responds at the address of " +
                         member->node_id + " (" + address +
                         "). If that node bootstrapped a second cluster after losing its disk, "
                         "take it out of the load balancer, back up its writes, empty its data "
                         "directory and list this cluster's members in cluster.bootstrap_peers");
}

void SplitGuard::renew(Sighting* sighting) {
  sighting->expires_ns = scope_.now_ns() + kSightingNs;
  if (scope_.idle()) scope_.spawn(count_down());
}

void SplitGuard::report(Sighting* sighting, const std::string& problem) {
  if (notices_) notices_->set(sighting->topic, NoticeKind::problem, problem.c_str());
  if (!std::exchange(sighting->reported, true)) log_line(host_, LogLevel::error, problem);
}

// Runs until the bootstrap wait is over and all sightings have expired.
Async<> SplitGuard::count_down() {
  bool pending = true;
  while (pending) {
    if (!co_await scope_.sleep(kGuardTickNs)) break;
    wait_left_ns_ -= std::min(wait_left_ns_, kGuardTickNs);
    for (Sighting* sighting : {&inbound_, &outbound_}) {
      if (scope_.now_ns() < sighting->expires_ns) continue;
      if (sighting->reported && notices_) notices_->set(sighting->topic, NoticeKind::problem, "");
      *sighting = {.topic = sighting->topic};
    }
    const bool waits = wait_left_ns_ != 0 && !topology_;
    pending = waits || inbound_.expires_ns != 0 || outbound_.expires_ns != 0;
  }
}

void SplitGuard::stop(Stopped stopped) {
  if (foreign_peers_) foreign_peers_->set_observer(nullptr);
  scope_.close(std::move(stopped));
}

}  // namespace grey::kv

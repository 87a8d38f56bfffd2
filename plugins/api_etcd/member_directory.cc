#include "member_directory.h"

#include <utility>

#include "endpoint.h"

namespace grey::etcd {

namespace {

constexpr uint32_t kChannelEtcd = 8;
constexpr uint32_t kMemberAddressesLevel = 5;
// A message can be lost, and a node that has just joined ignores it.
constexpr uint64_t kAnnouncementPeriodNs = 2'000'000'000;

Identity identity_of(Host* host) {
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host->identity(&identity);
  return identity;
}

std::string cluster_id_of(Host* host) {
  const Identity identity = identity_of(host);
  return string_of({identity.cluster_id, sizeof(identity.cluster_id)});
}

}  // namespace

MemberDirectory::MemberDirectory(Host* host, KeyspaceAddresses own)
    : host_(host),
      configured_(own),
      file_(host),
      timer_(Ref<Timer>::adopt(host->loop(0)->make_timer(this))),
      own_(std::move(own)),
      known_(decode_member_addresses(cluster_id_of(host), view_of(file_.load()))
                 .value_or(MemberAddresses())) {
  host_->peers()->set_handler(kChannelEtcd, this);
  host_->peers()->add_observer(host_->loop(0), this);
  timer_->arm(host_->loop(0)->now_ns() + kAnnouncementPeriodNs);
}

void MemberDirectory::stop() {
  host_->peers()->set_handler(kChannelEtcd, nullptr);
  host_->peers()->remove_observer(host_->loop(0), this);
  timer_ = {};
  save();
  file_.close();
}

void MemberDirectory::set_own(KeyspaceAddresses own) {
  if (own == own_) return;
  {
    const std::lock_guard lock(mutex_);
    own_ = std::move(own);
  }
  announce();
}

std::vector<MemberDirectory::Member> MemberDirectory::members(
    const std::string& keyspace, std::span<const KvClusterMember> cluster) {
  const Identity identity = identity_of(host_);
  const std::lock_guard lock(mutex_);
  const KeyspaceAddresses own = reachable_addresses(own_, identity.api_address);
  const bool has_common_port = own.contains(keyspace) && !configured_.contains(keyspace);
  std::vector<Member> members;
  for (const KvClusterMember& each : cluster) {
    const bool is_own = each.number == identity.number;
    const auto known = known_.find(each.number);
    const KeyspaceAddresses* addresses = known != known_.end() ? &known->second : nullptr;
    if (is_own) addresses = &own;
    const bool is_up = is_own || up_.contains(each.number);
    std::string address;
    if (addresses && addresses->contains(keyspace)) {
      address = addresses->at(keyspace);
    } else if (addresses && addresses->contains(kDefaultKeyspace) && has_common_port) {
      address = with_port_of(addresses->at(kDefaultKeyspace), own.at(keyspace));
    } else if (addresses || is_up) {
      continue;
    }
    members.push_back({each.number, each.node_id, each.raft_address, std::move(address), is_up,
                       failed_sends_[each.number]});
  }
  return members;
}

// A node's own announcement replaces what is known of it. What others know only fills gaps.
void MemberDirectory::on_message(uint32_t from, uint32_t /*route*/, const BufferRef* payload,
                                 const PeerInfo* info) noexcept {
  if (from == 0) return;
  bool has_changed = false;
  if (const auto announced = decode_announcement(view_of(*payload))) {
    const KeyspaceAddresses addresses = reachable_addresses(*announced, info->api_address);
    greet(from);
    const std::lock_guard lock(mutex_);
    has_changed = std::exchange(known_[from], addresses) != addresses;
  } else if (auto relayed = decode_member_addresses(cluster_id_of(host_), view_of(*payload))) {
    relayed->erase(identity_of(host_).number);
    const std::lock_guard lock(mutex_);
    const size_t before = known_.size();
    known_.merge(*relayed);
    has_changed = known_.size() != before;
  }
  is_unsaved_ = is_unsaved_ || has_changed;
  save();
}

// The file has the cluster's id, which a node lacks while it bootstraps.
void MemberDirectory::save() {
  if (!is_unsaved_ || identity_of(host_).number == 0) return;
  is_unsaved_ = false;
  file_.save(encode_known());
}

// Its announcement shows that it now accepts messages. It may never have met a node that is down.
void MemberDirectory::greet(uint32_t number) {
  if (greeted_.contains(number)) return;
  const Identity identity = identity_of(host_);
  if (identity.number == 0 || identity.level < kMemberAddressesLevel) return;
  greeted_.insert(number);
  send_to(number, encode_announcement(own_));
  send_to(number, encode_known());
}

void MemberDirectory::on_peer_up(const PeerInfo* info) noexcept {
  {
    const std::lock_guard lock(mutex_);
    up_.insert(info->number);
  }
  greeted_.erase(info->number);
  send_to(info->number, encode_announcement(own_));
}

void MemberDirectory::on_peer_down(uint32_t number, PeerDown /*reason*/) noexcept {
  const std::lock_guard lock(mutex_);
  up_.erase(number);
}

void MemberDirectory::run() noexcept {
  announce();
  save();
  file_.retry();
  timer_->arm(host_->loop(0)->now_ns() + kAnnouncementPeriodNs);
}

// Also to those that are down, so that their failures are counted.
void MemberDirectory::announce() {
  std::set<uint32_t> numbers = up_;
  for (const auto& [number, addresses] : known_) numbers.insert(number);
  const std::string announcement = encode_announcement(own_);
  for (const uint32_t number : numbers) send_to(number, announcement);
}

void MemberDirectory::send_to(uint32_t number, const std::string& bytes) {
  const ByteView part = view_of(bytes);
  if (up_.contains(number) && host_->peers()->send(number, kChannelEtcd, 0, &part, 1).ok()) return;
  const std::lock_guard lock(mutex_);
  ++failed_sends_[number];
}

std::string MemberDirectory::encode_known() const {
  return encode_member_addresses(cluster_id_of(host_), known_);
}

}  // namespace grey::etcd

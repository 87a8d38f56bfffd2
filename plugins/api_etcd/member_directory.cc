#include "member_directory.h"

#include <algorithm>
#include <utility>

#include "grey/glue/address.h"
#include "grey/glue/wire.h"

namespace grey::etcd {

namespace {

constexpr uint32_t kChannelEtcd = 8;
constexpr uint8_t kAnnouncementVersion = 1;
// A message can be lost, and a node that has just joined ignores it.
constexpr uint64_t kAnnouncementPeriodNs = 2'000'000'000;
constexpr uint64_t kMaxAnnouncementBytes = 256 << 10;

std::string reachable_address(const std::string& address, std::string_view advertised) {
  const std::string host = host_of(address);
  if (host != "0.0.0.0" && host != "::") return address;
  return std::string(advertised.substr(0, advertised.rfind(':'))) +
         address.substr(std::min(address.rfind(':'), address.size()));
}

}  // namespace

std::string encode_announcement(const KeyspaceAddresses& addresses) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(kAnnouncementVersion);
  for (const auto& [keyspace, address] : addresses) {
    writer.text(keyspace);
    writer.text(address);
  }
  return bytes;
}

std::optional<KeyspaceAddresses> decode_announcement(ByteView bytes) {
  WireReader reader(bytes);
  if (reader.number<uint8_t>() != kAnnouncementVersion || bytes.size > kMaxAnnouncementBytes)
    return std::nullopt;
  KeyspaceAddresses addresses;
  while (reader.remaining() != 0) {
    const std::string keyspace(reader.text());
    addresses[keyspace] = reader.text();
  }
  return reader.done() ? std::optional(std::move(addresses)) : std::nullopt;
}

MemberDirectory::MemberDirectory(Host* host, KeyspaceAddresses own)
    : host_(host),
      own_(std::move(own)),
      timer_(Ref<Timer>::adopt(host->loop(0)->make_timer(this))) {
  host_->peers()->set_handler(kChannelEtcd, this);
  host_->peers()->add_observer(host_->loop(0), this);
  run();
}

void MemberDirectory::stop() {
  host_->peers()->set_handler(kChannelEtcd, nullptr);
  host_->peers()->remove_observer(host_->loop(0), this);
  timer_ = {};
}

std::vector<MemberDirectory::Member> MemberDirectory::members(const std::string& keyspace) {
  Identity own{};
  own.struct_size = sizeof(own);
  host_->identity(&own);
  std::vector<Member> members{{own.number, own.node_id, own.raft_address,
                               reachable_address(own_.at(keyspace), own.api_address)}};
  const std::lock_guard lock(mutex_);
  for (const auto& [number, addresses] : announced_) {
    PeerInfo peer{};
    peer.struct_size = sizeof(peer);
    const auto address = addresses.find(keyspace);
    // The host forgets a node that has left the cluster.
    if (address == addresses.end() || !host_->peers()->info(number, &peer)) continue;
    members.push_back({number, peer.node_id, peer.raft_address,
                       reachable_address(address->second, peer.api_address)});
  }
  std::ranges::sort(members, {}, &Member::number);
  return members;
}

void MemberDirectory::on_message(uint32_t from, uint32_t /*route*/, const BufferRef* payload,
                                 const PeerInfo* /*info*/) noexcept {
  std::optional<KeyspaceAddresses> addresses = decode_announcement(view_of(*payload));
  if (from == 0 || !addresses) return;
  const std::lock_guard lock(mutex_);
  announced_[from] = std::move(*addresses);
}

void MemberDirectory::on_peer_up(const PeerInfo* info) noexcept {
  up_.insert(info->number);
  announce_to(info->number);
}

void MemberDirectory::run() noexcept {
  for (const uint32_t number : up_) announce_to(number);
  timer_->arm(host_->loop(0)->now_ns() + kAnnouncementPeriodNs);
}

void MemberDirectory::announce_to(uint32_t number) {
  const std::string bytes = encode_announcement(own_);
  const ByteView part = view_of(bytes);
  (void)host_->peers()->send(number, kChannelEtcd, 0, &part, 1);
}

}  // namespace grey::etcd

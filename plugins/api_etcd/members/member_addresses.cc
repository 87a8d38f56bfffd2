#include "members/member_addresses.h"

#include <algorithm>
#include <utility>

#include "grey/glue/address.h"
#include "grey/glue/bytes.h"
#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"

namespace grey::etcd {

namespace {

// They share a peer channel, so the first byte also tells them apart.
constexpr uint8_t kAnnouncementVersion = 1;
constexpr uint8_t kMemberAddressesVersion = 2;
constexpr uint64_t kMaxAnnouncementBytes = 256 << 10;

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

std::string encode_member_addresses(std::string_view cluster_id, const MemberAddresses& members) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(kMemberAddressesVersion);
  writer.text(cluster_id);
  for (const auto& [number, addresses] : members) {
    writer.number(number);
    writer.text(encode_announcement(addresses));
  }
  writer.number(crc32c(view_of(bytes)));
  return bytes;
}

std::optional<MemberAddresses> decode_member_addresses(std::string_view cluster_id,
                                                       ByteView bytes) {
  WireReader reader(bytes);
  if (reader.number<uint8_t>() != kMemberAddressesVersion || reader.text() != cluster_id)
    return std::nullopt;
  MemberAddresses members;
  while (reader.remaining() > sizeof(uint32_t)) {
    const auto number = reader.number<uint32_t>();
    std::optional<KeyspaceAddresses> addresses = decode_announcement(reader.bytes());
    if (!addresses) return std::nullopt;
    members[number] = std::move(*addresses);
  }
  const auto checksum = reader.number<uint32_t>();
  if (!reader.done() || checksum != crc32c({bytes.data, bytes.size - sizeof(checksum)}))
    return std::nullopt;
  return members;
}

std::string with_port_of(std::string_view host_address, std::string_view port_address) {
  return std::string(host_address.substr(0, host_address.rfind(':')))
      .append(port_address.substr(std::min(port_address.rfind(':'), port_address.size())));
}

KeyspaceAddresses reachable_addresses(KeyspaceAddresses addresses, std::string_view advertised) {
  for (auto& [keyspace, address] : addresses) {
    const std::string host = host_of(address);
    if (host == "0.0.0.0" || host == "::") address = with_port_of(advertised, address);
  }
  return addresses;
}

}  // namespace grey::etcd

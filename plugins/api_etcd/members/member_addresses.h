// The listen addresses of the nodes, and their encodings (docs/formats/keyspaces.md,
// "Announcements"). No I/O.
#ifndef GREY_PLUGINS_API_ETCD_MEMBERS_MEMBER_ADDRESSES_H_
#define GREY_PLUGINS_API_ETCD_MEMBERS_MEMBER_ADDRESSES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "grey/bytes.h"

namespace grey::etcd {

// From keyspace to "host:port".
using KeyspaceAddresses = std::map<std::string, std::string>;
// By member number.
using MemberAddresses = std::map<uint32_t, KeyspaceAddresses>;

// One node's own addresses.
std::string encode_announcement(const KeyspaceAddresses& addresses);
std::optional<KeyspaceAddresses> decode_announcement(ByteView bytes);

// What a node knows of the others, as a message and as a file. That of another cluster is invalid.
std::string encode_member_addresses(std::string_view cluster_id, const MemberAddresses& members);
std::optional<MemberAddresses> decode_member_addresses(std::string_view cluster_id, ByteView bytes);

// The host of one address with the port of another.
std::string with_port_of(std::string_view host_address, std::string_view port_address);
// Replaces wildcard hosts by that of the address which the node advertises.
KeyspaceAddresses reachable_addresses(KeyspaceAddresses addresses, std::string_view advertised);

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_MEMBERS_MEMBER_ADDRESSES_H_

#include "diagnostics/node_facts.h"

#include <algorithm>
#include <utility>

#include "grey/common/text.h"
#include "layout/field_codec.h"

namespace grey::kv {
namespace {

constexpr uint8_t kNoGossipState = 255;

// The encoder replaces invalid UTF-8, and the decoder refuses it.
constexpr auto kUtf8Fields = [](auto& codec, Is<std::string> auto&... fields) {
  const auto one = [&codec](auto& field) {
    std::string text = to_utf8(field);
    codec(text);
    codec.require(is_utf8(text));
    codec.derive(field, std::move(text));
  };
  (one(fields), ...);
};

constexpr auto kRateFields = [](auto& codec, Is<LoadCounts> auto& rates) {
  constexpr uint64_t kMaxRate = uint64_t{1} << 48;  // sums over all nodes must not overflow
  codec(rates.reads, rates.writes);
  codec.require(rates.reads <= kMaxRate && rates.writes <= kMaxRate);
};

constexpr auto kBusiestFields = [](auto& codec, Is<Busiest> auto& busiest) {
  codec.list(busiest.keys, [](auto& entry, Is<SampledKey> auto& key, auto& rates) {
    entry(key.checksum, key.shard, key.truncated, key.bytes);
    entry.require(key.bytes.size() <= kMaxSampledNameBytes);
    kRateFields(entry, rates);
  });
  codec.list(busiest.clients, [](auto& entry, Is<SampledClient> auto& client, auto& rates) {
    kUtf8Fields(entry, client.address, client.identity);
    entry.require(std::max(client.address.size(), client.identity.size()) <= kMaxSampledNameBytes);
    kRateFields(entry, rates);
  });
};

constexpr auto kTrafficFields = [](auto& codec, Is<TrafficFacts> auto& traffic) {
  for (auto& count : traffic.latency) codec(count);
  codec(traffic.errors, traffic.load_window_ms);
  codec.require(traffic.load_window_ms != 0);
  codec.list(traffic.load, [](auto& entry, auto& group, Is<LoadCounts> auto& load) {
    entry(group, load.reads, load.writes);
  });
  if (!codec.continues(traffic.busiest.has_value())) return;
  kBusiestFields(codec, codec.present(traffic.busiest));
};

constexpr auto kLinkFields = [](auto& codec, auto& member, Is<LinkFacts> auto& link) {
  codec(member);
  codec.enumerator(link.state, LinkState::relayed);
  uint8_t gossip = link.gossip ? static_cast<uint8_t>(*link.gossip) : kNoGossipState;
  codec(gossip);
  if (gossip == kNoGossipState) return;
  codec.derive(link.gossip, static_cast<MemberHealth>(gossip));
  codec.require(link.gossip <= MemberHealth::dead);
};

constexpr auto kLookupFields = [](auto& codec, auto& member, Is<LookupFacts> auto& lookup) {
  codec(member);
  kUtf8Fields(codec, lookup.host, lookup.error);
  codec.list(lookup.addresses, kUtf8Fields);
};

constexpr auto kHealthFields = [](auto& codec, Is<HealthFacts> auto& health) {
  codec.template flags<uint32_t>(health.restart_pending, health.disk_nearly_full, health.disk_slow,
                                 health.disk_failed, health.disk_hung);
  codec(health.syncs.window_ms, health.syncs.count, health.syncs.mean_us, health.syncs.p99_us,
        health.last_backup_ms, health.open_files, health.file_limit, health.connections_refused);
  codec.list(health.links, kLinkFields);
  codec.list(health.lookups, kLookupFields);
  codec.list(health.certificates, [](auto& entry, auto& key, auto& expires_ms) {
    kUtf8Fields(entry, key);
    entry(expires_ms);
  });
  codec.list(health.config, kUtf8Fields);
  kUtf8Fields(codec, health.plugins_json);
  if (!codec.continues(!health.limits.empty())) return;
  codec.list(health.limits, [](auto& entry, auto& name, Is<LimitFacts> auto& limit) {
    kUtf8Fields(entry, name);
    entry(limit.used, limit.capacity);
  });
};

constexpr auto kFactsFields = [](auto& codec, FactsKind kind, Is<NodeFacts> auto& facts) {
  codec(facts.started_ms, facts.wall_ms, facts.held_ns);
  kind == FactsKind::traffic ? kTrafficFields(codec, facts.traffic)
                             : kHealthFields(codec, facts.health);
};

}  // namespace

std::string encode_facts(FactsKind kind, const NodeFacts& facts) {
  return encode_fields(kFactsFields, kind, facts);
}

// Trailing bytes are allowed, so that a later release can add fields without a feature level.
bool decode_facts(FactsKind kind, ByteView bytes, NodeFacts* out) {
  if (bytes.size > kMaxFactsBytes) return false;
  FieldDecoder decoder(bytes);
  kFactsFields(decoder, kind, *out);
  return decoder.ok();
}

}  // namespace grey::kv

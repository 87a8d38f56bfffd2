#include "diagnostics/node_facts.h"

#include "grey/common/text.h"
#include "grey/glue/wire.h"

namespace grey::kv {
namespace {

constexpr uint8_t kNoGossipState = 255;

// In the order of their bits.
constexpr std::array kHealthFlags = {&HealthFacts::restart_pending, &HealthFacts::disk_nearly_full,
                                     &HealthFacts::disk_slow, &HealthFacts::disk_failed,
                                     &HealthFacts::disk_hung};

template <typename Items, typename WriteItem>
void write_fact_list(const Items& items, WireWriter<>* writer, WriteItem write_item) {
  writer->number(static_cast<uint32_t>(items.size()));
  for (const auto& item : items) write_item(item);
}

// The count is untrusted, so nothing is reserved.
template <typename ReadItem>
void read_fact_list(WireReader* reader, ReadItem read_item) {
  for (auto left = reader->number<uint32_t>(); left != 0 && reader->ok(); --left) read_item();
}

std::string read_fact_text(WireReader* reader) {
  const std::string_view text = reader->text();
  if (!is_utf8(text)) reader->spoil();
  return std::string(text);
}

void write_busiest(const Busiest& busiest, WireWriter<>* writer) {
  const auto write_rates = [writer](const LoadCounts& rates) {
    writer->number(rates.reads);
    writer->number(rates.writes);
  };
  write_fact_list(busiest.keys, writer, [&](const auto& entry) {
    writer->number(entry.first.checksum);
    writer->number(entry.first.shard);
    writer->number(static_cast<uint8_t>(entry.first.truncated));
    writer->text(entry.first.bytes);
    write_rates(entry.second);
  });
  write_fact_list(busiest.clients, writer, [&](const auto& entry) {
    writer->text(entry.first.address);
    writer->text(entry.first.identity);
    write_rates(entry.second);
  });
}

void read_busiest(WireReader* reader, Busiest* out) {
  const auto read_rates = [reader] {
    constexpr uint64_t kMaxRate = uint64_t{1} << 48;  // sums over all nodes must not overflow
    const LoadCounts rates{reader->number<uint64_t>(), reader->number<uint64_t>()};
    if (rates.reads > kMaxRate || rates.writes > kMaxRate) reader->spoil();
    return rates;
  };
  read_fact_list(reader, [&] {
    const SampledKey key{reader->number<uint32_t>(), reader->number<uint32_t>(),
                         reader->number<uint8_t>() != 0, std::string(reader->text())};
    out->keys[key] = read_rates();
    if (key.bytes.size() > kMaxSampledNameBytes) reader->spoil();
  });
  read_fact_list(reader, [&] {
    const SampledClient client{read_fact_text(reader), read_fact_text(reader)};
    out->clients[client] = read_rates();
    if (std::max(client.address.size(), client.identity.size()) > kMaxSampledNameBytes) {
      reader->spoil();
    }
  });
}

void write_traffic(const TrafficFacts& traffic, WireWriter<>* writer) {
  for (const uint64_t count : traffic.latency) writer->number(count);
  writer->number(traffic.errors);
  writer->number(traffic.load_window_ms);
  write_fact_list(traffic.load, writer, [writer](const auto& load) {
    writer->number(load.first);
    writer->number(load.second.reads);
    writer->number(load.second.writes);
  });
  if (traffic.busiest) write_busiest(*traffic.busiest, writer);
}

void read_traffic(WireReader* reader, TrafficFacts* out) {
  for (uint64_t& count : out->latency) count = reader->number<uint64_t>();
  out->errors = reader->number<uint64_t>();
  out->load_window_ms = reader->number<uint64_t>();
  if (out->load_window_ms == 0) reader->spoil();
  read_fact_list(reader, [reader, out] {
    LoadCounts& load = out->load[reader->number<uint32_t>()];
    load.reads = reader->number<uint64_t>();
    load.writes = reader->number<uint64_t>();
  });
  if (reader->remaining() != 0) read_busiest(reader, &out->busiest.emplace());
}

void write_health(const HealthFacts& health, WireWriter<>* writer) {
  uint32_t flags = 0;
  for (size_t bit = 0; bit < kHealthFlags.size(); ++bit) {
    if (health.*kHealthFlags.at(bit)) flags |= 1U << bit;
  }
  writer->number(flags);
  for (const uint64_t number :
       {health.syncs.window_ms, health.syncs.count, health.syncs.mean_us, health.syncs.p99_us,
        health.last_backup_ms, health.open_files, health.file_limit, health.connections_refused}) {
    writer->number(number);
  }
  write_fact_list(health.links, writer, [writer](const auto& link) {
    const std::optional<MemberHealth>& gossip = link.second.gossip;
    writer->number(link.first);
    writer->number(static_cast<uint8_t>(link.second.state));
    writer->number(gossip ? static_cast<uint8_t>(*gossip) : kNoGossipState);
  });
  write_fact_list(health.lookups, writer, [writer](const auto& lookup) {
    writer->number(lookup.first);
    writer->text(to_utf8(lookup.second.host));
    writer->text(to_utf8(lookup.second.error));
    write_fact_list(lookup.second.addresses, writer,
                    [writer](const std::string& address) { writer->text(address); });
  });
  write_fact_list(health.certificates, writer, [writer](const auto& certificate) {
    writer->text(to_utf8(certificate.first));
    writer->number(certificate.second);
  });
  write_fact_list(health.config, writer, [writer](const auto& setting) {
    writer->text(to_utf8(setting.first));
    writer->text(to_utf8(setting.second));
  });
  writer->text(to_utf8(health.plugins_json));
  if (health.limits.empty()) return;
  write_fact_list(health.limits, writer, [writer](const auto& limit) {
    writer->text(to_utf8(limit.first));
    writer->number(limit.second.used);
    writer->number(limit.second.capacity);
  });
}

void read_link(WireReader* reader, LinkFacts* out) {
  const auto state = reader->number<uint8_t>();
  const auto gossip = reader->number<uint8_t>();
  const bool has_gossip = gossip != kNoGossipState;
  if (state > static_cast<uint8_t>(LinkState::relayed) ||
      (has_gossip && gossip > static_cast<uint8_t>(MemberHealth::dead))) {
    return reader->spoil();
  }
  out->state = static_cast<LinkState>(state);
  if (has_gossip) out->gossip = static_cast<MemberHealth>(gossip);
}

void read_health(WireReader* reader, HealthFacts* out) {
  const auto flags = reader->number<uint32_t>();
  for (size_t bit = 0; bit < kHealthFlags.size(); ++bit) {
    out->*kHealthFlags.at(bit) = (flags & (1U << bit)) != 0;
  }
  for (uint64_t* number :
       {&out->syncs.window_ms, &out->syncs.count, &out->syncs.mean_us, &out->syncs.p99_us,
        &out->last_backup_ms, &out->open_files, &out->file_limit, &out->connections_refused}) {
    *number = reader->number<uint64_t>();
  }
  read_fact_list(reader, [=] { read_link(reader, &out->links[reader->number<uint32_t>()]); });
  read_fact_list(reader, [=] {
    LookupFacts& lookup = out->lookups[reader->number<uint32_t>()];
    lookup.host = read_fact_text(reader);
    lookup.error = read_fact_text(reader);
    read_fact_list(reader, [&] { lookup.addresses.push_back(read_fact_text(reader)); });
  });
  read_fact_list(reader, [=] {
    uint64_t& expires_ms = out->certificates[read_fact_text(reader)];
    expires_ms = reader->number<uint64_t>();
  });
  read_fact_list(reader, [=] {
    std::string& value = out->config[read_fact_text(reader)];
    value = read_fact_text(reader);
  });
  out->plugins_json = read_fact_text(reader);
  if (reader->remaining() == 0) return;
  read_fact_list(reader, [=] {
    LimitFacts& limit = out->limits[read_fact_text(reader)];
    limit = {reader->number<uint64_t>(), reader->number<uint64_t>()};
  });
}

}  // namespace

std::string encode_facts(FactsKind kind, const NodeFacts& facts) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(facts.started_ms);
  writer.number(facts.wall_ms);
  writer.number(facts.held_ns);
  kind == FactsKind::traffic ? write_traffic(facts.traffic, &writer)
                             : write_health(facts.health, &writer);
  return bytes;
}

// Trailing bytes are allowed, so that a later release can add fields without a feature level.
bool decode_facts(FactsKind kind, ByteView bytes, NodeFacts* out) {
  if (bytes.size > kMaxFactsBytes) return false;
  WireReader reader(bytes);
  out->started_ms = reader.number<uint64_t>();
  out->wall_ms = reader.number<uint64_t>();
  out->held_ns = reader.number<uint64_t>();
  kind == FactsKind::traffic ? read_traffic(&reader, &out->traffic)
                             : read_health(&reader, &out->health);
  return reader.ok();
}

}  // namespace grey::kv

#include "layout/settings.h"

#include <algorithm>
#include <array>

#include "layout/slots.h"

namespace grey::kv {
namespace {

constexpr uint32_t kMaxPeers = 1024;
constexpr uint64_t kMaxAddressBytes = 300;
constexpr uint64_t kShortRevisionsBit = uint64_t{1} << 63U;  // in the begin index

uint32_t positive(int64_t value) {
  return static_cast<uint32_t>(std::clamp<int64_t>(value, 1, kSlots));
}

std::string peer_list(const ClusterSettings& settings) {
  std::string text = "[";
  for (const std::string& peer : settings.peers) {
    if (text.size() > 1) text += ", ";
    text += peer;
  }
  return text + "]";
}

struct Setting {
  const char* key;
  std::string value;
};

std::array<Setting, 5> listed(const ClusterSettings& settings) {
  return {{{"cluster.bootstrap_peers", peer_list(settings)},
           {"storage.shards", std::to_string(settings.shards)},
           {"storage.replication_factor", std::to_string(settings.replication_factor)},
           {"storage.write_quorum", std::to_string(settings.write_quorum)},
           {"storage.read_quorum", std::to_string(settings.read_quorum)}}};
}

void append(const Setting& setting, std::string* text) {
  if (!text->empty()) *text += ", ";
  *text += std::string(setting.key) + " " + setting.value;
}

}  // namespace

std::string data_of(const ClusterSettings& settings) {
  if (settings.restored.begin_index == 0) return "no restored data";
  constexpr char kDigits[] = "0123456789abcdef";
  std::string id;
  for (size_t i = 0; i < 4; ++i) {
    id += kDigits[settings.restored.backup[i] >> 4];
    id += kDigits[settings.restored.backup[i] & 15];
  }
  return "the data of snapshot " + id +
         (settings.restored.has_short_revisions ? " (short keyspace revisions)" : "");
}

ClusterSettings read_settings(ConfigView* config) {
  ClusterSettings settings;
  const uint32_t count = config->count("cluster.bootstrap_peers");
  for (uint32_t i = 0; i < count; ++i) {
    settings.peers.push_back(config->text_at("cluster.bootstrap_peers", i));
  }
  const int64_t nodes = settings.nodes();
  settings.shards = positive(config->integer("storage.shards", 32));
  settings.replication_factor =
      positive(config->integer("storage.replication_factor", std::min<int64_t>(3, nodes)));
  const int64_t majority = settings.replication_factor / 2 + 1;
  settings.write_quorum = positive(config->integer("storage.write_quorum", majority));
  settings.read_quorum = positive(config->integer("storage.read_quorum", majority));
  return settings;
}

std::string describe(const ClusterSettings& settings) {
  std::string text;
  for (const Setting& setting : listed(settings)) append(setting, &text);
  return text;
}

std::string describe_difference(const ClusterSettings& theirs, const ClusterSettings& own) {
  const auto their_settings = listed(theirs);
  const auto own_settings = listed(own);
  std::string their_text;
  std::string own_text;
  for (size_t i = 0; i < own_settings.size(); ++i) {
    if (their_settings[i].value == own_settings[i].value) continue;
    append(their_settings[i], &their_text);
    append(own_settings[i], &own_text);
  }
  return "it has " + their_text + "; this node has " + own_text;
}

void encode_settings(const ClusterSettings& settings, VectorWriter* writer) {
  writer->number<uint32_t>(static_cast<uint32_t>(settings.peers.size()));
  for (const std::string& peer : settings.peers) writer->text(peer);
  writer->number<uint32_t>(settings.shards);
  writer->number<uint32_t>(settings.replication_factor);
  writer->number<uint32_t>(settings.write_quorum);
  writer->number<uint32_t>(settings.read_quorum);
}

void encode_restored(const RestoredFrom& restored, VectorWriter* writer) {
  writer->raw({restored.backup.data(), restored.backup.size()});
  writer->number(restored.begin_index | (restored.has_short_revisions ? kShortRevisionsBit : 0));
}

bool decode_restored(WireReader* reader, RestoredFrom* out) {
  const ByteView backup = reader->raw(out->backup.size());
  if (reader->ok()) std::copy_n(backup.data, backup.size, out->backup.begin());
  const auto marked_index = reader->number<uint64_t>();
  out->begin_index = marked_index & ~kShortRevisionsBit;
  out->has_short_revisions = marked_index != out->begin_index;
  return reader->ok() && out->begin_index != 0;
}

bool decode_settings(WireReader* reader, ClusterSettings* out) {
  *out = ClusterSettings{};
  const uint32_t count = reader->number<uint32_t>();
  if (count > kMaxPeers) return false;
  for (uint32_t i = 0; i < count; ++i) {
    out->peers.emplace_back(reader->text());
    if (!reader->ok() || out->peers.back().size() > kMaxAddressBytes) return false;
  }
  out->shards = reader->number<uint32_t>();
  out->replication_factor = reader->number<uint32_t>();
  out->write_quorum = reader->number<uint32_t>();
  out->read_quorum = reader->number<uint32_t>();
  return reader->ok() && out->shards >= 1 && out->shards <= kSlots &&
         out->replication_factor >= 1 && out->replication_factor <= out->nodes() &&
         out->write_quorum >= 1 && out->read_quorum >= 1;
}

}  // namespace grey::kv

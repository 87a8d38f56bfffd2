#include "layout/settings.h"

#include <algorithm>
#include <array>

#include "layout/slots.h"

namespace grey::kv {
namespace {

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

}  // namespace grey::kv

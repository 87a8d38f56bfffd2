#include "doctor/disk_contents.h"

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "doctor/phrases.h"
#include "encoding.h"
#include "grey/common/keyspace_names.h"
#include "json_view.h"

namespace greyctl::doctor {
namespace {

constexpr size_t kNamedParts = 3;
constexpr double kSmallestNamedShare = 0.05;

// Sizes are those of the whole cluster's data, before compression.
struct DataPart {
  double bytes = 0;
  std::string name;
  bool is_history = false;
};

std::vector<DataPart> known_parts(const Documents& documents) {
  std::vector<DataPart> parts;
  for (const boost::json::value& keyspace : list_at(documents.keyspaces.body, "keyspaces")) {
    const std::string of_keyspace = " of the keyspace " + field(keyspace, "name");
    parts.push_back({number_at(keyspace, "bytes").value_or(0), "the keys" + of_keyspace});
    parts.push_back(
        {number_at(keyspace, "history_bytes").value_or(0), "the history" + of_keyspace, true});
  }
  for (const boost::json::value& quota : list_at(documents.quotas.body, "quotas")) {
    const std::string prefix = optional_bytes_field(quota, "prefix").value_or("");
    if (prefix.empty() || grey::is_keyspace_key(prefix)) continue;
    parts.push_back({number_at(quota, "used_bytes").value_or(0),
                     "the keys under '" + escape_for_display(prefix) + "'"});
  }
  return parts;
}

}  // namespace

void describe_disk_contents(const Documents& documents, const boost::json::value& disk,
                            Finding* finding) {
  const std::optional<double> used = number_at(disk, "used_bytes");
  if (!used) return;
  finding->cause += " The node's data takes " + bytes_text(*used) + ".";
  std::vector<DataPart> parts = known_parts(documents);
  std::erase_if(parts, [&used](const DataPart& part) {
    return part.bytes < std::max(1.0, kSmallestNamedShare * *used);
  });
  if (parts.empty()) return;
  std::ranges::stable_sort(parts, std::greater(), &DataPart::bytes);
  parts.resize(std::min(parts.size(), kNamedParts));
  std::vector<std::string> names;
  names.reserve(parts.size());
  for (const DataPart& part : parts)
    names.push_back(part.name + " (" + bytes_text(part.bytes) + ")");
  finding->cause += " Large parts of the cluster's data: " + joined(names) + ".";
  if (!parts.front().is_history) return;
  finding->remedy =
      "Deleting keys does not free history. Compact the keyspace with etcdctl compact, or enlarge "
      "the disk; no restart is needed.";
}

}  // namespace greyctl::doctor

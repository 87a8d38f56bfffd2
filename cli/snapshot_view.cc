#include "snapshot_view.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <ctime>

#include "encoding.h"
#include "grey/backup/part.h"
#include "grey/backup/staleness.h"
#include "json_view.h"

namespace greyctl {
namespace {

std::string id_text(const grey::backup::Id& id) {
  std::string text;
  for (size_t i = 0; i < id.size(); ++i) {
    char digits[4];
    std::snprintf(digits, sizeof(digits), "%02x", id[i]);
    text += digits;
    if (i == 3 || i == 5 || i == 7 || i == 9) text += '-';
  }
  return text;
}

std::string time_text(uint64_t wall_ms) {
  const auto seconds = static_cast<std::time_t>(wall_ms / 1000);
  std::tm time = {};
  ::gmtime_r(&seconds, &time);
  char text[40];
  std::strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &time);
  return text;
}

boost::json::object stale_json(const grey::backup::Staleness& staleness) {
  boost::json::array sources;
  boost::json::array missing;
  for (size_t position = 0; position < staleness.shards.size(); ++position) {
    const grey::backup::ShardSource& source = staleness.shards[position];
    const uint32_t shard = staleness.number_of(position);
    if (source.node.empty()) {
      missing.emplace_back(shard);
      continue;
    }
    sources.push_back({{"shard", shard},
                       {"node", escape_for_display(source.node)},
                       {"last_entry_at_ms", source.last_entry_ms},
                       {"unconfirmed_entries", source.unconfirmed_entries}});
  }
  boost::json::array unreachable;
  for (const auto& node : staleness.unreachable) unreachable.emplace_back(escape_for_display(node));
  boost::json::array partial;
  for (const grey::backup::PartialTransaction& each : staleness.partial) {
    boost::json::object transaction{{"id", escape_for_display(each.id)}, {"shard", each.shard}};
    set_bytes_field(transaction, "key", each.key);
    partial.emplace_back(std::move(transaction));
  }
  return {{"warnings", boost::json::value_from(grey::backup::stale_warnings(staleness))},
          {"missing_shards", missing},
          {"unreachable_nodes", unreachable},
          {"partial_transaction_count", staleness.partial_count},
          {"partial_transactions", partial},
          {"sources", sources}};
}

// When the logs of the copied replicas end: later writes are not in the backup.
std::string log_ends_text(const grey::backup::Staleness& staleness) {
  uint64_t oldest_ms = UINT64_MAX;
  uint64_t newest_ms = 0;
  for (const grey::backup::ShardSource& source : staleness.shards) {
    if (source.last_entry_ms == 0) continue;
    oldest_ms = std::min(oldest_ms, source.last_entry_ms);
    newest_ms = std::max(newest_ms, source.last_entry_ms);
  }
  if (newest_ms == 0) return "unknown";
  return time_text(oldest_ms) + " to " + time_text(newest_ms) + " (-o json lists each shard)";
}

}  // namespace

std::string size_text(uint64_t bytes) {
  if (bytes == 1) return "1 byte";
  constexpr const char* kUnits[] = {"bytes", "KiB", "MiB", "GiB", "TiB"};
  auto value = static_cast<double>(bytes);
  size_t unit = 0;
  for (; value >= 1024 && unit < 4; ++unit) value /= 1024;
  char text[40];
  std::snprintf(text, sizeof(text), unit == 0 ? "%.0f %s" : "%.1f %s", value, kUnits[unit]);
  return text;
}

bool SnapshotView::feed(std::string_view bytes) {
  bytes_ += bytes.size();
  return reader_.feed({reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size()});
}

double SnapshotView::part() const {
  if (ended_shards_ == 0 || ended_bytes_ == 0) return -1;
  const auto expected =
      static_cast<double>(ended_bytes_) / ended_shards_ * std::max(heading_.shards, ended_shards_);
  // It may be an underestimate: only the end is all.
  return ended_shards_ == heading_.shards
             ? 1
             : std::min(static_cast<double>(read_bytes_) / expected, 0.99);
}

bool SnapshotView::part(grey::ByteView packed) {
  uint32_t shard = 0;
  grey::backup::Totals totals;
  if (grey::backup::read_part_head(packed, &shard, &totals)) read_bytes_ += totals.bytes;
  // The checksums cover only what the node wrote, not whether it can be restored.
  grey::backup::Part unpacked;
  if (grey::backup::unpack_part(packed, &unpacked)) return true;
  error_ = "is corrupt: a part of shard " + std::to_string(shard) + " cannot be decompressed";
  return false;
}

bool SnapshotView::heading(const grey::backup::Heading& heading) {
  heading_ = heading;
  return true;
}

bool SnapshotView::end_of_shard(uint32_t, const grey::backup::Totals& totals) {
  ++ended_shards_;
  ended_bytes_ += totals.bytes;
  return true;
}

bool SnapshotView::end(const grey::backup::Totals& totals) {
  totals_ = totals;
  return true;
}

void SnapshotView::print(Context& context, const std::string& path) const {
  const double held_ms = static_cast<double>(heading_.held_us) / 1000;
  if (context.json()) {
    boost::json::object document = {{"file", path},
                                    {"id", id_text(heading_.id)},
                                    {"cluster_id", id_text(heading_.cluster_id)},
                                    {"taken_at_ms", heading_.taken_ms},
                                    {"version", heading_.version},
                                    {"keys", totals_.items},
                                    {"data_bytes", totals_.bytes},
                                    {"file_bytes", bytes_},
                                    {"shards", heading_.shards},
                                    {"replication_factor", heading_.replication_factor},
                                    {"writes_held_ms", held_ms},
                                    {"access_rules", !heading_.access_rules.empty()},
                                    {"consistency", heading_.stale ? "stale" : "linearizable"}};
    if (heading_.stale) document["stale"] = stale_json(*heading_.stale);
    context.out() << boost::json::serialize(document) << '\n';
    return;
  }
  char held[40];
  std::snprintf(held, sizeof(held), "%.1f ms", held_ms);
  context.out() << "File       " << escape_for_display(path) << " (" << size_text(bytes_)
                << ", complete and verified)\n"
                << "Taken      " << time_text(heading_.taken_ms) << " by version "
                << escape_for_display(heading_.version) << '\n'
                << "Contains   " << totals_.items << " keys, " << size_text(totals_.bytes)
                << " of keys and values\n"
                << "Cluster    " << id_text(heading_.cluster_id) << ", " << heading_.shards
                << " shards, " << heading_.replication_factor << " replicas\n"
                << "Id         " << id_text(heading_.id) << '\n'
                << "Writes     paused for " << held << " at the start of the backup\n";
  if (!heading_.access_rules.empty()) {
    context.out() << "Access     includes roles, grants and token hashes\n";
  }
  if (heading_.stale) context.out() << "Logs end   " << log_ends_text(*heading_.stale) << '\n';
  print_warnings(context.out());
}

void SnapshotView::print_warnings(std::ostream& out) const {
  if (!heading_.stale) return;
  for (const std::string& text : grey::backup::stale_warnings(*heading_.stale)) {
    out << "Warning    " << text << '\n';
  }
  for (const grey::backup::PartialTransaction& each : heading_.stale->partial) {
    out << "Check      " << grey::backup::transaction_text(each) << '\n';
  }
}

}  // namespace greyctl

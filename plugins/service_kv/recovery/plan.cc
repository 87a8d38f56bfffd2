#include "recovery/plan.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <cinttypes>
#include <cstdio>
#include <ctime>
#include <span>
#include <stdexcept>

#include "grey/glue/wire.h"
#include "shard/revision.h"
#include "upkeep/shard_names.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

// In the order of the enums.
constexpr std::array kSplitDataNames{"own",     "unused",     "reloaded",
                                     "damaged", "incomplete", "replaced"};
constexpr std::array kPlannedPhaseNames{"copying", "committed", "finished", "abandoned"};

// Rounds down to the second, which keeps "complete up to" true.
std::string report_time(uint64_t wall_ms) {
  const auto seconds = static_cast<std::time_t>(wall_ms / 1000);
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  char text[48];
  return {text, std::strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S UTC", &utc)};
}

json::object planned_group_to_json(const PlannedGroup& group) {
  json::object out{
      {"group", group.group},           {"action", group.recreate ? "recreate" : "force"},
      {"source", group.source},         {"last_term", group.last.term},
      {"last_index", group.last.index}, {"complete_until_ms", nullptr}};
  if (group.complete_until_ms != 0) out["complete_until_ms"] = group.complete_until_ms;
  if (group.last_entry_ms != 0) out["last_entry_ms"] = group.last_entry_ms;
  if (group.missing_entries != 0) out["missing_entries"] = group.missing_entries;
  if (group.unconfirmed_entries != 0) out["unconfirmed_entries"] = group.unconfirmed_entries;
  if (group.data != SplitData::own)
    out["split"] = kSplitDataNames.at(static_cast<size_t>(group.data));
  return out;
}

json::object planned_split_to_json(uint32_t children, const Split& split) {
  return {{"first_child", children},
          {"parent", split.parent},
          {"epoch", split.epoch},
          {"phase", kPlannedPhaseNames.at(static_cast<size_t>(split.phase))},
          {"seal_revision", split.seal_revision},
          {"changed_ms", split.changed_ms}};
}

// The functions that read throw if a field is missing or has the wrong type.
template <typename Enum>
Enum read_planned_name(const json::value& value, std::span<const char* const> names) {
  for (size_t i = 0; i < names.size(); ++i) {
    if (value.as_string() == names[i]) return static_cast<Enum>(i);
  }
  throw std::invalid_argument("unknown name");
}

Splits read_planned_splits(const json::array& list) {
  Splits splits;
  for (const json::value& fields : list) {
    Split& split = splits[fields.at("first_child").to_number<uint32_t>()];
    split.parent = fields.at("parent").to_number<uint32_t>();
    split.epoch = fields.at("epoch").to_number<uint64_t>();
    split.phase = read_planned_name<SplitPhase>(fields.at("phase"), kPlannedPhaseNames);
    split.seal_revision = fields.at("seal_revision").to_number<uint64_t>();
    split.changed_ms = fields.at("changed_ms").to_number<uint64_t>();
  }
  return splits;
}

PlannedGroup read_planned_group(const json::object& fields) {
  const auto optional_number = [&fields](const char* name) {
    const json::value* value = fields.if_contains(name);
    return value && !value->is_null() ? value->to_number<uint64_t>() : 0;
  };
  const json::value* split = fields.if_contains("split");
  return {.group = fields.at("group").to_number<uint32_t>(),
          .recreate = fields.at("action").as_string() != "force",
          .source = std::string(fields.at("source").as_string()),
          .last = {fields.at("last_term").to_number<uint64_t>(),
                   fields.at("last_index").to_number<uint64_t>()},
          .complete_until_ms = optional_number("complete_until_ms"),
          .last_entry_ms = optional_number("last_entry_ms"),
          .missing_entries = optional_number("missing_entries"),
          .data = split ? read_planned_name<SplitData>(*split, kSplitDataNames) : SplitData::own,
          .unconfirmed_entries = optional_number("unconfirmed_entries")};
}

std::optional<RecoveryPlan> read_recovery_plan(const json::object& fields) {
  RecoveryPlan plan;
  plan.cluster_id = fields.at("cluster_id").as_string();
  plan.epoch = fields.at("epoch").to_number<uint64_t>();
  const json::array& names = fields.at("lost").as_array();
  for (size_t i = 0; i < names.size(); ++i) {
    plan.lost[fields.at("lost_numbers").at(i).to_number<uint32_t>()] = names[i].as_string();
  }
  for (const json::value& each : fields.at("groups").as_array()) {
    PlannedGroup group = read_planned_group(each.as_object());
    if (!plan.groups.empty() && group.group <= plan.groups.back().group) return std::nullopt;
    if (group.recreate && group.group == kControlGroup) return std::nullopt;
    plan.groups.push_back(std::move(group));
  }
  if (const json::value* splits = fields.if_contains("splits"))
    plan.splits = read_planned_splits(splits->as_array());
  if (plan.groups.empty() || plan.epoch == 0 || plan.epoch > kMaxEpoch) return std::nullopt;
  if (std::string_view(fields.at("digest").as_string()) != plan_digest(plan)) return std::nullopt;
  return plan;
}

}  // namespace

std::string plan_digest(const RecoveryPlan& plan) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.text(plan.cluster_id);
  writer.number(plan.epoch);
  writer.number<uint64_t>(plan.lost.size());
  for (const auto& [number, name] : plan.lost) {
    writer.number(number);
    writer.text(name);
  }
  for (const PlannedGroup& group : plan.groups) {
    writer.number(group.group);
    writer.number<uint8_t>(group.recreate);
    writer.text(group.source);
    writer.number(group.last.term);
    writer.number(group.last.index);
    if (group.data != SplitData::own) writer.number(static_cast<uint8_t>(group.data));
  }
  for (const auto& [children, split] : plan.splits) {
    writer.text(json::serialize(planned_split_to_json(children, split)));
  }
  uint64_t hash = 0xcbf29ce484222325;  // FNV-1a
  for (const char byte : bytes) hash = (hash ^ static_cast<uint8_t>(byte)) * 0x100000001b3;
  char text[17];
  std::snprintf(text, sizeof(text), "%016" PRIx64, hash);
  return text;
}

std::string loss_report(const RecoveryPlan& plan) {
  std::vector<uint32_t> proven, unproven, incomplete, empty;
  std::map<SplitData, std::vector<uint32_t>> split;
  uint64_t complete_until_ms = UINT64_MAX;
  std::string text = "Lost nodes:";
  for (const auto& [number, name] : plan.lost) text += " " + name + ",";
  text.back() = '.';
  for (const PlannedGroup& each : plan.groups) {
    if (each.group == kControlGroup) {
      text += " Recent changes to members and settings may be missing.";
    } else if (each.data != SplitData::own) {
      split[each.data == SplitData::damaged ? SplitData::reloaded : each.data].push_back(
          each.group);
    } else if (each.recreate) {
      empty.push_back(each.group);
    } else if (each.complete_until_ms == 0) {
      unproven.push_back(each.group);
    } else {
      proven.push_back(each.group);
      complete_until_ms = std::min(complete_until_ms, each.complete_until_ms);
    }
    if (each.missing_entries != 0) incomplete.push_back(each.group);
  }
  const auto add = [&text](const std::string& finding, const std::vector<uint32_t>& groups) {
    if (!groups.empty()) text += " " + finding + " " + name_shards(groups) + ".";
  };
  add("Writes acknowledged after " + report_time(complete_until_ms) + " may be missing from",
      proven);
  add("Writes of an unknown period may be missing from", unproven);
  add("Committed log entries are known to be missing from", incomplete);
  add("No replica is left, so all keys are missing from", empty);
  const bool loses_writes = !proven.empty() || !unproven.empty() || !empty.empty() ||
                            split.size() > split.count(SplitData::unused);
  add("Keys are reloaded from the parent as of its split, so later writes may be missing from",
      split[SplitData::reloaded]);
  add("The parent of an unfinished split is lost, so keys of any age may be missing from",
      split[SplitData::incomplete]);
  add("No replica is left, but a split has copied all keys; later writes may be missing from",
      split[SplitData::replaced]);
  if (loses_writes) {
    text += " A cross-shard transaction may be partial if a recovered shard lost its writes.";
  }
  return text;
}

json::object plan_to_json(const RecoveryPlan& plan) {
  json::array names, numbers, groups;
  for (const auto& [number, name] : plan.lost) {
    names.emplace_back(name);
    numbers.emplace_back(number);
  }
  for (const PlannedGroup& group : plan.groups) groups.emplace_back(planned_group_to_json(group));
  json::object out{{"digest", plan_digest(plan)},
                   {"cluster_id", plan.cluster_id},
                   {"epoch", plan.epoch},
                   {"lost", std::move(names)},
                   {"lost_numbers", std::move(numbers)},
                   {"report", loss_report(plan)},
                   {"warnings", json::array(plan.warnings.begin(), plan.warnings.end())},
                   {"groups", std::move(groups)}};
  json::array splits;
  for (const auto& [children, split] : plan.splits)
    splits.emplace_back(planned_split_to_json(children, split));
  if (!splits.empty()) out["splits"] = std::move(splits);
  return out;
}

std::optional<RecoveryPlan> plan_from_json(const json::value& value) {
  try {
    return read_recovery_plan(value.as_object());
  } catch (const std::exception&) {
    return std::nullopt;
  }
}

}  // namespace grey::kv

#include <algorithm>
#include <boost/json.hpp>

#include "api_failure.h"
#include "byte_size.h"
#include "change.h"
#include "context.h"
#include "duration.h"
#include "encoding.h"
#include "failure.h"
#include "json_view.h"
#include "snapshot_view.h"
#include "table.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;

constexpr char kSettingsPath[] = "/v1/cluster/settings";

bool is_replication_setting(std::string_view name) {
  return name == "replication_factor" || name == "write_quorum" || name == "read_quorum";
}

// Explains the mistakes that the node would only call an unknown setting or a wrong number.
void refuse_misplaced_setting(const std::string& name, std::string_view value) {
  if (const size_t dot = name.rfind('.'); dot != std::string::npos) {
    const std::string last = name.substr(dot + 1);
    if (is_replication_setting(last) || last == "snapshot_rate") {
      throw Failure(kUsage, "'" + name + "' is a key of the configuration file; in a running " +
                                "cluster, use greyctl cluster set " + last + "=VALUE");
    }
    if (name == "storage.shards") {
      throw Failure(kUsage,
                    "storage.shards applies only when the cluster is bootstrapped; add shards with "
                    "greyctl cluster split");
    }
    throw Failure(kUsage, "'" + name +
                              "' is not a cluster setting. To change a node setting, edit each "
                              "node's configuration file and send greyd SIGHUP (systemctl reload "
                              "greyd); its log names the changes that need a restart");
  }
  if (value != "default" || !is_replication_setting(name)) return;
  throw Failure(kUsage, name + " has no 'default'; give a number. " +
                            (name == "replication_factor"
                                 ? "3 is usual and tolerates one node failure; 5 tolerates two"
                                 : "A majority is usual: 2 of 3 replicas, or 3 of 5"));
}

// The API takes seconds.
json::value rebuild_delay(std::string_view text) {
  if (text == "default") return nullptr;
  if (text == "0") return 0;
  const auto delay = parse_duration(text);
  if (delay && delay->count() % 1000 == 0) return delay->count() / 1000;
  throw Failure(
      kUsage,
      "invalid rebuild_after '" + escape_for_display(std::string(text)) +
          "': give a number with the unit s, m, h or d, such as 90s or 30m; 0 turns rebuilds off");
}

json::value required_encryption(std::string_view text) {
  if (text == "default") return nullptr;
  if (text == "true" || text == "false") return text == "true";
  throw Failure(kUsage,
                "invalid require_encryption '" + escape_for_display(text) + "': use true or false");
}

json::object settings_of(const Context& context) {
  json::object out;
  for (const std::string& text : context.values()) {
    const size_t equals = text.find('=');
    const std::string_view value = std::string_view(text).substr(equals + 1);
    refuse_misplaced_setting(escape_for_display(text.substr(0, equals)), value);
    if (text.starts_with("rebuild_after=")) {
      out["rebuild_after"] = rebuild_delay(value);
      continue;
    }
    if (text.starts_with("require_encryption=")) {
      out["require_encryption"] = required_encryption(value);
      continue;
    }
    const std::optional<uint64_t> number = parse_byte_size(value);
    if (equals == std::string::npos || equals == 0 || (!number && value != "default")) {
      throw Failure(kUsage,
                    "invalid setting '" + escape_for_display(text) +
                        "': use NAME=VALUE with a whole number or a size without /s, such as "
                        "replication_factor=3, snapshot_rate=200MiB or snapshot_rate=default");
    }
    out[text.substr(0, equals)] = number ? json::value(*number) : json::value();
  }
  return out;
}

std::string patch_settings(Api& api, const json::object& settings) {
  return api
      .call({.method = "PATCH",
             .target = kSettingsPath + ("?" + api.timeout_parameter()),
             .headers = {{"Content-Type", "application/json"}},
             .body = json::serialize(settings)})
      .body;
}

// An empty change also returns the settings. It works with release 0.2 and waits for a node that
// is starting, but needs write permission.
std::string fetch_settings(Api& api) {
  try {
    return api.get(kSettingsPath + ("?" + api.timeout_parameter()));
  } catch (const ResponseFailure& failure) {
    const int status = failure.status();
    if (status != 404 && status != 405 && status != 501 && status != 503) throw;
    try {
      return patch_settings(api, {});
    } catch (const Failure& second) {
      if (status == 503 && second.is_denial()) throw Failure(failure);
      throw;
    }
  }
}

// The node failures that a shard survives; negative for settings that the node will refuse.
int64_t failures_tolerated(int64_t factor, int64_t write_quorum, int64_t read_quorum) {
  if (std::min(write_quorum, read_quorum) <= factor / 2) return -1;
  return factor - std::max(write_quorum, read_quorum);
}

// What the change costs in fault tolerance, or "".
std::string tolerance_loss(const json::value& current, const json::object& changes) {
  const auto count = [](const json::value& settings, const char* name, int64_t otherwise) {
    const json::value* value = member(settings, name);
    json::error_code error;
    const int32_t number = value == nullptr ? 0 : value->to_number<int32_t>(error);
    return value == nullptr ? otherwise : int64_t{number};
  };
  const int64_t old_factor = count(current, "replication_factor", 0);
  const int64_t factor = count(changes, "replication_factor", old_factor);
  // A quorum that is a majority follows the factor.
  const auto quorum = [&](const char* name) {
    const int64_t old = count(current, name, 0);
    return count(changes, name, old == old_factor / 2 + 1 ? factor / 2 + 1 : old);
  };
  const int64_t before = failures_tolerated(old_factor, count(current, "write_quorum", 0),
                                            count(current, "read_quorum", 0));
  const int64_t after = failures_tolerated(factor, quorum("write_quorum"), quorum("read_quorum"));
  if (after < 0) return "";
  if (factor == 1 && old_factor > 1) {
    return "replication_factor=1 keeps a single copy of each key: a node that is down makes its "
           "keys unavailable, and a lost disk loses them";
  }
  if (after >= before) return "";
  return "this lowers the number of node failures that a shard tolerates from " +
         std::to_string(before) + " to " + std::to_string(after);
}

void confirm_tolerance_loss(Context& context, const json::object& changes) {
  const auto matters = [](const auto& setting) { return is_replication_setting(setting.key()); };
  if (context.has("yes") || std::none_of(changes.begin(), changes.end(), matters)) return;
  const std::string loss = tolerance_loss(parse_document(fetch_settings(context.api())), changes);
  if (loss.empty()) return;
  context.err() << "warning: " << loss << '\n';
  if (may_ask(context) && !context.is_dry_run()) ask_to_confirm(context, "Continue?");
}

int forget_repository(Context& context, const std::string& name) {
  if (name.empty() || !context.values().empty()) {
    throw Failure(kUsage, "--forget-repository needs a name, and takes no settings");
  }
  if (!approve(context, {"forget the repository " + name, "backups/forget", {{"name", name}}}))
    return kDone;
  Api& api = context.api();
  const std::string target =
      "/v1/cluster/backups/" + percent_encode(name) + "?" + api.timeout_parameter();
  const HttpResponse response =
      api.call({.method = "DELETE", .target = target, .headers = {}, .body = ""}, Missing::thing);
  if (context.json()) {
    context.print_verbatim(response.body);
  } else {
    context.out() << "The cluster no longer tracks " << escape_for_display(name)
                  << ". Its backups are not deleted.\n";
  }
  return kDone;
}

std::string setting_text(const json::key_value_pair& setting) {
  if (const int64_t* size = setting.value().if_int64(); size && setting.key() == "split_size") {
    return *size == 0 ? "0 (no automatic splits)" : size_text(static_cast<uint64_t>(*size));
  }
  if (const int64_t* delay = setting.value().if_int64();
      delay && setting.key() == "rebuild_after") {
    return *delay == 0 ? "0 (no automatic rebuilds)" : duration_text(std::chrono::seconds(*delay));
  }
  if (setting.key() != "snapshot_rate") return display(setting.value());
  const int64_t* rate = setting.value().if_int64();
  return rate ? size_text(static_cast<uint64_t>(*rate)) + "/s" : "default (configured per node)";
}

int cluster_set(Context& context) {
  if (const auto name = context.flag("forget-repository")) return forget_repository(context, *name);
  const json::object changes = settings_of(context);
  confirm_tolerance_loss(context, changes);
  if (!changes.empty() && !approve(context, {"change the settings", "settings", changes}))
    return kDone;
  const bool compares = context.json() && !changes.empty();
  const std::string before = compares ? fetch_settings(context.api()) : "";
  const std::string text =
      changes.empty() ? fetch_settings(context.api()) : patch_settings(context.api(), changes);
  if (compares) context.set_changed(parse_document(before) != parse_document(text));
  if (context.json()) {
    context.print_verbatim(text);
    return kDone;
  }
  const json::value document = parse_document(text);
  FieldList list;
  for (const auto& setting : document.as_object()) {
    list.add(std::string(setting.key()), setting_text(setting));
  }
  list.print(context.out(), context.colour());
  return kDone;
}

}  // namespace

Command cluster_set_command() {
  return {
      .words = {"cluster", "set"},
      .arguments = "[NAME=VALUE...]",
      .max_arguments = 8,
      .choices = {.words = {"replication_factor=", "write_quorum=", "read_quorum=",
                            "snapshot_rate=", "concurrent_moves=", "split_size=", "rebuild_after=",
                            "require_encryption="},
                  .is_repeated = true},
      .summary = "Show or change the settings for replicas, quorums, moves, splits and rebuilds",
      .details =
          "Without arguments, shows the settings. replication_factor is the number of\n"
          "voters per shard; a change starts adding or removing replicas immediately, shard\n"
          "by shard. write_quorum and read_quorum range from a majority to all voters.\n"
          "Configuration files set these three only at bootstrap. A change that lowers the\n"
          "fault tolerance asks first on a terminal, and prints a warning in a script.\n"
          "\n"
          "snapshot_rate (64KiB to 64GiB per second) and concurrent_moves (1 to 64) limit\n"
          "the replica data that each node sends and receives. The value 'default' resets\n"
          "them, to each node's configured rate and to 2 moves.\n"
          "\n"
          "A shard larger than split_size (at least 64KiB) is split automatically; 0 turns\n"
          "this off. It is 4GiB, the 'default', in a new cluster, and 0 after an upgrade.\n"
          "\n"
          "When a member has been down for rebuild_after (10s to 365d), its replicas are\n"
          "rebuilt on other nodes; 0 turns this off. It is 30m, the 'default', in a new\n"
          "cluster, and 0 after an upgrade.\n"
          "\n"
          "require_encryption=true refuses any data to a node without encryption at rest.\n"
          "All members must already encrypt theirs.\n"
          "\n"
          "Node settings, such as log.level, are in each node's configuration file.",
      .flags = {{.name = "yes", .value = "", .help = "do not ask for confirmation", .letter = 'y'},
                {.name = "forget-repository",
                 .value = "NAME",
                 .help = "forget a backup repository and its owner;\n"
                         "greyctl cluster status shows the names",
                 .choices = {.listed = &kRepositoryNames}}},
      .examples = {{"greyctl cluster set", "show the current settings"},
                   {"greyctl cluster set replication_factor=5", "after growing to five nodes"},
                   {"greyctl cluster set replication_factor=2", "before shrinking to two nodes"},
                   {"greyctl cluster set snapshot_rate=400MiB concurrent_moves=8",
                    "move and rebuild replicas faster"},
                   {"greyctl cluster set split_size=4GiB", "split large shards automatically"},
                   {"greyctl cluster set rebuild_after=4h", "before a long maintenance"}},
      .run = cluster_set};
}

}  // namespace greyctl

#include <boost/json.hpp>

#include "byte_size.h"
#include "context.h"
#include "failure.h"
#include "json_view.h"
#include "snapshot_view.h"
#include "table.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;

json::object settings_of(const Context& context) {
  json::object out;
  for (const std::string& text : context.values()) {
    const size_t equals = text.find('=');
    const std::string_view value = std::string_view(text).substr(equals + 1);
    const std::optional<uint64_t> number = parse_byte_size(value);
    if (equals == std::string::npos || equals == 0 || (!number && value != "default")) {
      throw Failure(kUsage,
                    "invalid setting '" + text +
                        "': use NAME=VALUE with a whole number or a size without /s, such as "
                        "replication_factor=3, snapshot_rate=200MiB or snapshot_rate=default");
    }
    out[text.substr(0, equals)] = number ? json::value(*number) : json::value();
  }
  return out;
}

std::string setting_text(const json::key_value_pair& setting) {
  if (setting.key() != "snapshot_rate") return display(setting.value());
  const int64_t* rate = setting.value().if_int64();
  return rate ? size_text(static_cast<uint64_t>(*rate)) + "/s" : "default (configured per node)";
}

int cluster_set(Context& context) {
  const std::string text =
      context.api()
          .call({.method = "PATCH",
                 .target = "/v1/cluster/settings?" + context.api().timeout_parameter(),
                 .headers = {{"Content-Type", "application/json"}},
                 .body = json::serialize(settings_of(context))})
          .body;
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
      .max_arguments = 5,
      .summary = "Show or change the replication factor, quorums and speed of moves",
      .details =
          "Without arguments, shows the settings. replication_factor is the number of\n"
          "voters per shard; a change starts adding or removing replicas immediately, shard\n"
          "by shard. write_quorum and read_quorum range from a majority to all voters.\n"
          "Configuration files set these three only at bootstrap.\n"
          "\n"
          "snapshot_rate (64KiB to 64GiB per second) and concurrent_moves (1 to 64) limit\n"
          "the replica data that each node sends and receives. The value 'default' resets\n"
          "them, to each node's configured rate and to 2 moves.",
      .flags = {},
      .examples = {{"greyctl cluster set", "show the current settings"},
                   {"greyctl cluster set replication_factor=5", "after growing to five nodes"},
                   {"greyctl cluster set replication_factor=2", "before shrinking to two nodes"},
                   {"greyctl cluster set snapshot_rate=400MiB concurrent_moves=8",
                    "move and rebuild replicas faster"}},
      .run = cluster_set};
}

}  // namespace greyctl

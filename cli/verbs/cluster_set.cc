#include <boost/json.hpp>
#include <charconv>

#include "context.h"
#include "failure.h"
#include "json_view.h"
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
    uint32_t number = 0;
    const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), number);
    if (equals == std::string::npos || equals == 0 || error != std::errc() ||
        end != value.data() + value.size()) {
      throw Failure(kUsage, "a setting must be NAME=NUMBER, such as replication_factor=3");
    }
    out[text.substr(0, equals)] = number;
  }
  return out;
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
    list.add(std::string(setting.key()), display(setting.value()));
  }
  list.print(context.out(), context.colour());
  return kDone;
}

}  // namespace

Command cluster_set_command() {
  return {
      .words = {"cluster", "set"},
      .arguments = "[NAME=NUMBER...]",
      .max_arguments = 3,
      .summary = "Show or change the replication factor and quorums",
      .details =
          "Without arguments, shows the settings. replication_factor is the number of\n"
          "voters per shard; a change starts adding or removing replicas immediately, shard\n"
          "by shard. write_quorum and read_quorum range from a majority to all voters.\n"
          "Values in configuration files apply only at bootstrap.",
      .flags = {},
      .examples = {{"greyctl cluster set", "show the current settings"},
                   {"greyctl cluster set replication_factor=5", "after growing to five nodes"},
                   {"greyctl cluster set replication_factor=2", "before shrinking to two nodes"}},
      .run = cluster_set};
}

}  // namespace greyctl

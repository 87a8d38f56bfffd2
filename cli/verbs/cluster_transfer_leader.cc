#include <algorithm>
#include <boost/json.hpp>
#include <charconv>

#include "change.h"
#include "context.h"
#include "failure.h"
#include "json_view.h"
#include "table.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;

// A number, or one of the words that the API knows.
json::value shard_of(const std::string& text) {
  if (text == "control" || text == "all") return json::string(text);
  uint32_t number = 0;
  const auto end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number);
  if (read.ec != std::errc() || read.ptr != end) {
    throw Failure(kUsage, "--shard must be a shard number, control or all");
  }
  return number;
}

json::object request_body(const Context& context) {
  json::object body;
  if (!context.values().empty()) body["to"] = context.values()[0];
  if (const auto from = context.flag("from")) body["from"] = *from;
  if (const auto shard = context.flag("shard")) body["shard"] = shard_of(*shard);
  if (context.flag("shard") == "all" && !context.has("from")) {
    throw Failure(kUsage, "--shard all needs --from");
  }
  return body;
}

void print(const std::string& text, const Context& context) {
  const json::value document = parse_document(text);
  const json::array& moved = array_field(document, "moved");
  FieldList list;
  list.add("Leader", field(document, "leader"));
  list.add("Term", field(document, "term"));
  for (const json::value& each : moved) {
    const std::string shard = field(each, "shard");
    list.add("Moved", (shard == "control" ? "control group" : "shard " + shard) + " from " +
                          field(each, "from") + " to " + field(each, "to"));
  }
  if (moved.empty()) list.add("Moved", "nothing (no transfer needed)");
  list.print(context.out(), context.colour());
}

int cluster_transfer_leader(Context& context) {
  const json::object body = request_body(context);
  if (!approve(context, {"transfer leadership", "transfer", body, Missing::path})) return kDone;
  const HttpResponse response =
      context.api().call({.method = "POST",
                          .target = "/v1/cluster/transfer?" + context.api().timeout_parameter(),
                          .headers = {{"Content-Type", "application/json"}},
                          .body = json::serialize(body)});
  context.set_changed(field(parse_document(response.body), "moved") != "[]");
  if (context.json()) {
    context.print_verbatim(response.body);
  } else {
    print(response.body, context);
  }
  return kDone;
}

}  // namespace

Command cluster_transfer_leader_command() {
  return {.words = {"cluster", "transfer-leader"},
          .arguments = "[ID]",
          .min_arguments = 0,
          .max_arguments = 1,
          .choices = {.listed = &kMemberIds},
          .summary = "Transfer leadership to another member",
          .details =
              "Without an ID, the cluster picks the new leader. Writes wait during the\n"
              "transfer. After ten minutes (the kv option transfer_hold), leadership returns to\n"
              "the preferred leaders automatically.",
          .flags = {{.name = "from",
                     .value = "ID",
                     .help = "only groups led by this member",
                     .choices = {.listed = &kMemberIds}},
                    {.name = "shard",
                     .value = "N",
                     .help = "shard number, control (default) or all; all requires --from",
                     .choices = {.words = {"all", "control"}, .listed = &kShardNumbers}}},
          .examples = {{"greyctl cluster transfer-leader node-2", "make node-2 the leader"},
                       {"greyctl cluster transfer-leader --from node-1 --shard all",
                        "move all leadership off node-1 before maintenance"}},
          .run = cluster_transfer_leader};
}

}  // namespace greyctl

#include <boost/json.hpp>
#include <chrono>
#include <thread>

#include <algorithm>
#include "change.h"
#include "context.h"
#include "encoding.h"
#include "json_view.h"
#include "progress_line.h"
#include "table.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;

constexpr char kTarget[] = "/v1/cluster/verify";
constexpr std::chrono::milliseconds kVerifyPause{200};

double number_of(const json::value& shards, const char* name) {
  const json::value* value = member(shards, name);
  return value && value->is_number() ? value->to_number<double>() : 0;
}

// Waits for its end; the node does not need that.
std::string watch(Context& context) {
  ProgressLine progress(context);
  std::string text = context.api()
                         .call({.method = "POST",
                                .target = kTarget,
                                .headers = {{"Content-Type", "application/json"}},
                                .body = "{}"})
                         .body;
  while (true) {
    const json::value document = parse_document(text);
    const std::string state = field(document, "state");
    if (state == "done") return text;
    if (state != "running") {
      throw Failure(kFailed, "the node that compared the replicas has restarted: try again");
    }
    if (const json::value* shards = member(document, "shards")) {
      progress.show("Comparing replicas",
                    number_of(*shards, "checked") / number_of(*shards, "total"));
    }
    std::this_thread::sleep_for(kVerifyPause);
    text = context.api().get(kTarget);
  }
}

int cluster_verify(Context& context) {
  if (!approve(context, {"compare the replicas and rebuild corrupt ones", "verify"})) return kDone;
  const std::string text = watch(context);
  const json::value document = parse_document(text);
  const json::array& findings = array_field(document, "findings");
  context.set_changed(std::ranges::any_of(
      findings, [](const json::value& finding) { return field(finding, "result") != "unknown"; }));
  if (context.json()) {
    context.print_verbatim(text);
    return findings.empty() ? kDone : kFailed;
  }
  const json::value* shards = member(document, "shards");
  if (!shards) throw Failure(kFailed, "the response has no shards; is it a Grey API?");
  context.out() << field(*shards, "equal") << " of " << field(*shards, "total")
                << " shards have equal replicas; different: " << field(*shards, "different")
                << ", unknown: " << field(*shards, "unknown") << '\n';
  Table table({"SHARD", "RESULT", "NODES", "REASON"});
  for (const json::value& finding : findings) {
    std::string nodes;
    for (const json::value& node : array_field(finding, "nodes")) {
      if (node.is_string()) nodes += (nodes.empty() ? "" : ", ") + std::string(node.get_string());
    }
    table.add_row({field(finding, "shard"), field(finding, "result"), escape_for_display(nodes),
                   field(finding, "reason")});
  }
  if (!findings.empty()) table.print(context.out(), context.colour());
  return findings.empty() ? kDone : kFailed;
}

}  // namespace

Command cluster_verify_command() {
  return {
      .words = {"cluster", "verify"},
      .arguments = "",
      .summary = "Compare the replicas of every shard with each other",
      .details =
          "Checks the storage engines' checksums and compares each shard's replicas at one log\n"
          "position while the cluster keeps serving. A corrupt replica is rebuilt. One that\n"
          "differs from an intact majority is first saved in its node's quarantine directory.\n"
          "Exit code 0: all are equal; 1: some are different, corrupt or unreachable.",
      .flags = {},
      .examples = {{"greyctl cluster verify", "after a disk or memory fault"},
                   {"greyctl cluster verify -o json", "for a script"}},
      .run = cluster_verify};
}

}  // namespace greyctl

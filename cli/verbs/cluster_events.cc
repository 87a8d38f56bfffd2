#include <boost/json.hpp>

#include "api_failure.h"
#include "context.h"
#include "json_view.h"
#include "table.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

boost::json::value fetch_events(Api& api) {
  try {
    return parse_document(api.get("/v1/cluster/events"));
  } catch (const ResponseFailure& failure) {
    if (failure.status() != 404) throw;
    throw Failure(kFailed, "the endpoint has no event list, which needs release 0.3 or later");
  }
}

int cluster_events(Context& context) {
  const uint64_t limit = context.number("limit", UINT32_MAX, 1, UINT32_MAX);
  boost::json::value document = fetch_events(context.api());
  if (array_field(document, "events").size() > limit) {
    document.at("events").as_array().resize(limit);
  }
  if (context.json()) {
    context.print_verbatim(boost::json::serialize(document));
    return kDone;
  }
  Table table({"TIME", "SEVERITY", "TYPE", "MESSAGE"});
  for (const boost::json::value& event : array_field(document, "events")) {
    table.add_row({field(event, "time"), field(event, "severity"), field(event, "type"),
                   field(event, "message")});
  }
  table.print(context.out(), context.colour());
  context.out() << "Observed by " << field(document, "node") << " since "
                << field(document, "since");
  if (const std::string dropped = field(document, "dropped"); !dropped.empty() && dropped != "0") {
    context.out() << "; older events dropped: " << dropped;
  }
  context.out() << '\n';
  return kDone;
}

}  // namespace

Command cluster_events_command() {
  return {.words = {"cluster", "events"},
          .arguments = "",
          .summary = "List recent events, such as node failures and leader changes",
          .details =
              "Shows what the endpoint's node has observed since it started, newest first: nodes\n"
              "going down and restarting, members, jobs, settings and recoveries, and the leaders\n"
              "and corruption of its own replicas. It keeps 256 events and needs no quorum.",
          .flags = {{.name = "limit", .value = "N", .help = "show only the newest N events"}},
          .examples = {{"greyctl cluster events --limit 20", "see what has just happened"},
                       {"set -o pipefail; greyctl cluster events -o json | jq '.events[] | "
                        "select(.type==\"node_down\")'",
                        "for a script"}},
          .run = cluster_events};
}

}  // namespace greyctl

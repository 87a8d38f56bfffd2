#include <boost/json.hpp>

#include "context.h"
#include "failure.h"
#include "json_view.h"
#include "table.h"
#include "verbs/job.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;

int cancel(Context& context, const std::string& id) {
  const std::string description = "cancel job " + id;
  const auto check = [&] {
    return preview(
        context,
        {description, "jobs/cancel", {{"job", context.number("cancel", 0, 0, INT64_MAX)}}});
  };
  if (!approve(context, description, check)) return kDone;
  Api& api = context.api();
  const HttpRequest request{.method = "DELETE",
                            .target = "/v1/cluster/jobs/" + id + "?" + api.timeout_parameter(),
                            .headers = {},
                            .body = ""};
  std::string text;
  api.retry([&] { text = api.call(request, Missing::thing).body; });
  if (context.json()) {
    context.print_verbatim(text);
  } else {
    context.out() << "job " << id << " is " << field(parse_document(text), "phase") << '\n';
  }
  return kDone;
}

int cluster_jobs(Context& context) {
  if (const auto id = context.flag("follow")) {
    if (context.has("cancel"))
      throw Failure(kUsage, "--follow and --cancel are mutually exclusive");
    context.number("follow", 0, 0, INT64_MAX);
    return follow_job(context, job_request(context, *id), "job " + *id + " is done",
                      Missing::thing);
  }
  if (context.has("wait")) throw Failure(kUsage, "--wait requires --follow");
  if (const auto id = context.flag("cancel")) return cancel(context, *id);
  const std::string text = context.api().get("/v1/cluster/jobs");
  if (context.json()) {
    context.print_verbatim(text);
    return kDone;
  }
  const json::value document = parse_document(text);
  Table table({"JOB", "KIND", "SUBJECT", "PHASE", "PERCENT", "LEFT", "WAITS FOR"});
  for (const json::value& job : array_field(document, "jobs")) {
    const json::array& blockers = array_field(job, "blockers");
    const std::string left = field(job, "eta_s");
    table.add_row({field(job, "job"), field(job, "kind"), field(job, "subject"),
                   field(job, "phase"), field(job, "percent"), left.empty() ? "" : left + " s",
                   blockers.empty() ? field(job, "note") : display(blockers.front())});
  }
  table.print(context.out(), context.colour());
  const std::string moving = field(document, "moving");
  if (!moving.empty() && moving != "0") {
    context.out() << "Shard moves in progress or pending: " << moving << '\n';
  }
  return kDone;
}

}  // namespace

Command cluster_jobs_command() {
  return {.words = {"cluster", "jobs"},
          .arguments = "",
          .summary = "List, follow or cancel cluster jobs",
          .details =
              "Lists jobs such as adding or removing a member, newest first, with what blocks\n"
              "each. If a removal is cancelled, the node stays a member and replicas move back\n"
              "automatically. Cancelling a split job does not undo its completed splits.",
          .flags = {{.name = "cancel",
                     .value = "JOB",
                     .help = "cancel the job with this number",
                     .choices = {.listed = &kJobNumbers}},
                    {.name = "follow",
                     .value = "JOB",
                     .help = "wait for this job; exit 1 if it fails or is cancelled",
                     .choices = {.listed = &kJobNumbers}},
                    {"wait", "TIME", "with --follow, exit 1 after TIME (default: no limit)"}},
          .examples = {{"greyctl cluster jobs", "list jobs"},
                       {"greyctl cluster jobs --cancel 12", "keep the member that job 12 removes"}},
          .run = cluster_jobs};
}

}  // namespace greyctl

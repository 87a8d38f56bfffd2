#include <boost/json.hpp>
#include <chrono>
#include <thread>
#include <utility>

#include "context.h"
#include "doctor/documents.h"
#include "duration.h"
#include "encryption/key_checks.h"
#include "failure.h"
#include "json_view.h"
#include "progress_line.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;
using std::chrono::steady_clock;

constexpr std::chrono::milliseconds kWaitPause{200};
// Longer than the planner takes to react to a change.
constexpr std::chrono::seconds kReplanPause{2};

// "" or what is not so yet. One answer counts, so what it names is true at one moment.
std::string missing_health(Context& context, json::value& status) {
  status = parse_document(context.api().get("/v1/cluster/status"));
  const json::value members = parse_document(context.api().get("/v1/cluster/members"));
  if (field(status, "state") != "healthy") return "the cluster is " + field(status, "state");
  const auto version = context.flag("running");
  for (const json::value& node : array_field(members, "members")) {
    const std::string id = field(node, "id");
    if (field(node, "state") != "active") return id + " is " + field(node, "state");
    if (field(node, "health") != "alive") return id + " is " + field(node, "health");
    if (version && field(node, "version") != *version) {
      return id + " runs version " + field(node, "version");
    }
  }
  return "";
}

std::string missing_moves(const json::value& jobs) {
  const std::string moving = field(jobs, "moving");
  return moving == "0" ? "" : (moving.empty() ? "some" : moving) + " shards are being moved";
}

std::string missing_balance(Context& context) {
  const json::value jobs = parse_document(context.api().get("/v1/cluster/jobs"));
  if (std::string why = missing_moves(jobs); !why.empty()) return why;
  if (member(jobs, "balanced") != nullptr) {
    return is_true(jobs, "balanced") ? "" : "the placement is not confirmed yet";
  }
  // Before release 0.3, "moving" can come from a plan that predates the latest change.
  std::this_thread::sleep_for(kReplanPause);
  return missing_moves(parse_document(context.api().get("/v1/cluster/jobs")));
}

// Sets `status` to the cluster's latest status.
std::string missing(Context& context, steady_clock::time_point until, json::value& status) {
  std::string why = missing_health(context, status);
  if (why.empty() && context.has("balanced")) why = missing_balance(context);
  if (why.empty() && !context.has("no-key-check")) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - steady_clock::now());
    why = encryption::restart_obstacle(context.api(), left);
  }
  return why.empty() ? missing_health(context, status) : why;
}

// These do not block: they date from the last reload, and the files may have been corrected since.
void warn_of_failed_reloads(Context& context, const json::value& status) {
  for (const json::value& finding : doctor::list_at(status, "findings")) {
    if (!field(finding, "id").ends_with(".reload_failed")) continue;
    context.err() << "greyctl: warning: " << field(finding, "cause")
                  << "; run greyctl config check on that node before you restart it\n";
  }
}

int cluster_wait(Context& context) {
  const std::string flag = context.has("wait") ? "wait" : "limit";
  const auto limit = parse_duration(context.flag(flag).value_or("10m"));
  if (!limit) throw Failure(kUsage, "--" + flag + " must be a duration, such as 10m");
  const auto until = steady_clock::now() + *limit;
  ProgressLine progress(context);
  bool told = false;
  while (true) {
    std::string why;
    json::value status;
    try {
      why = missing(context, until, status);
    } catch (const Failure& failure) {
      if (!failure.passes()) throw;
      why = failure.what();
    }
    if (why.empty()) warn_of_failed_reloads(context, status);
    if (why.empty() && context.json()) context.out() << "{\"healthy\":true}\n";
    if (why.empty()) return kDone;
    if (!told && context.has("timeout") && !context.has(flag)) {
      context.err() << "greyctl: warning: --timeout limits each request; to wait less than 10m, "
                       "use --wait TIME\n";
    }
    if (steady_clock::now() >= until) throw Failure(kFailed, "timed out: " + why);
    // Where there is no terminal, so much at least.
    if (!std::exchange(told, true) && !progress.shows())
      context.err() << "waiting: " << why << '\n';
    progress.show("Waiting: " + why, -1);
    std::this_thread::sleep_for(kWaitPause);
  }
}

}  // namespace

Command cluster_wait_command() {
  return {
      .words = {"cluster", "wait"},
      .arguments = "",
      .summary = "Wait until the cluster is healthy and all members are alive",
      .details =
          "Exits 0 once every shard is fully replicated and every member is active and\n"
          "alive, or 1 on timeout. Use it in scripts instead of sleep. With encryption at\n"
          "rest, every member must also have the keys for a restart. It warns of a member\n"
          "whose last reload failed.",
      .flags = {{.name = "balanced", .value = "", .help = "also wait for shard moves to finish"},
                {.name = "running",
                 .value = "VERSION",
                 .help = "also wait until all members run VERSION"},
                {.name = "no-key-check", .value = "", .help = "do not check the encryption keys"},
                {.name = "wait", .value = "TIME", .help = "maximum wait (default: 10m)"},
                {.name = "limit", .value = "TIME", .help = "same as --wait"}},
      .examples = {{"greyctl cluster wait", "between the nodes of a rolling upgrade"},
                   {"greyctl cluster wait --balanced --wait 1h", "after adding nodes"}},
      .run = cluster_wait};
}

}  // namespace greyctl

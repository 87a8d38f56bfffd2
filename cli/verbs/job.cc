#include "verbs/job.h"

#include <boost/json.hpp>
#include <chrono>
#include <set>
#include <thread>

#include "duration.h"
#include "encoding.h"
#include "failure.h"
#include "json_view.h"
#include "progress_line.h"
#include "snapshot_view.h"
#include "table.h"

namespace greyctl {
namespace {

namespace json = boost::json;
using std::chrono::steady_clock;

constexpr std::chrono::milliseconds kJobPause{200};
constexpr std::chrono::seconds kPatience{30};  // with answers that fail

// As Api::call, but goes on over a change of leaders, and once the job has begun over a restart of
// the node that was asked, too.
std::string ask(Context& context, const HttpRequest& request, Missing missing, bool begun) {
  const auto until = steady_clock::now() + kPatience;
  while (true) {
    try {
      return context.api().call(request, missing).body;
    } catch (const Failure& failure) {
      const bool again = failure.passes() && (begun || failure.exit_code() != kUnreachable);
      // A leader of release 0.3.0 may not know a job that it has just begun.
      if (!again && !(begun && http_status_of(failure) == 404)) throw;
      if (steady_clock::now() >= until) {
        if (!begun) throw;
        // The failure would claim that nothing was changed, which is true only of the poll.
        throw Failure(kFailed,
                      "the job has started and may have finished, but the endpoint no longer "
                      "reports its progress; run greyctl cluster jobs on another member");
      }
    }
    std::this_thread::sleep_for(kJobPause);
  }
}

// Prints each element of `lines`, which may be null, unless it was printed before.
void tell_once(Context& context, const json::value* lines, const char* prefix,
               std::set<std::string>* told, ProgressLine* progress) {
  if (!lines || !lines->is_array() || context.json()) return;
  for (const json::value& line : lines->get_array()) {
    const std::string text = prefix + display(line);
    if (!told->insert(text).second) continue;
    progress->clear();
    context.err() << text << '\n';
  }
}

void show(const json::value& job, ProgressLine* progress) {
  const json::value* percent = member(job, "percent");
  const double part = percent && percent->is_number() ? percent->to_number<double>() / 100 : -1;
  const std::string left = field(job, "eta_s");
  const std::string member_id = field(job, "member");
  const std::string eta = left.empty() ? "" : ", about " + left + " s left";
  if (const json::value* split = member(job, "split")) {
    const auto size = [split](const char* name) {
      const json::value* bytes = member(*split, name);
      return size_text(bytes && bytes->is_number() ? bytes->to_number<uint64_t>() : 0);
    };
    return progress->show(field(*split, "shards_done") + " of " + field(*split, "shards_total") +
                              " shards split, " + size("copied_bytes") + " of " +
                              size("total_bytes") + eta,
                          part);
  }
  if (field(job, "kind") == "rebuild") {
    return progress->show("rebuilding the replicas of " + member_id + eta, part);
  }
  progress->show(
      (member_id.empty() ? field(job, "subject") : member_id) + " is " + field(job, "phase") + eta,
      part);
}

}  // namespace

steady_clock::time_point wait_deadline(const Context& context) {
  const auto text = context.flag("wait");
  if (!text) return steady_clock::time_point::max();
  if (context.has("no-wait")) throw Failure(kUsage, "--wait and --no-wait are mutually exclusive");
  const auto limit = parse_duration(*text == "0" ? "0s" : *text);
  if (!limit) throw Failure(kUsage, "--wait must be a duration, such as 10m");
  return steady_clock::now() + *limit;
}

HttpRequest job_request(Context& context, const std::string& id) {
  HttpRequest request;
  request.target = "/v1/cluster/jobs/" + percent_encode(id) + "?" +
                   (context.has("wait") ? "timeout=500ms" : context.api().timeout_parameter());
  return request;
}

std::string await_job(Context& context, HttpRequest request, Missing missing,
                      steady_clock::time_point deadline) {
  ProgressLine progress(context);
  std::set<std::string> told;
  for (bool begun = false;; begun = true) {
    std::string text = ask(context, request, missing, begun);
    const json::value job = parse_document(text);
    const std::string id = field(job, "job");
    if (!begun && request.method != "GET") {
      context.set_changed(!id.empty() && field(job, "changed") != "false");
    }
    // Repeating the first request would start the job again if it has been cancelled meanwhile.
    if (!begun) request = job_request(context, id);
    tell_once(context, member(job, "warnings"), "warning: ", &told, &progress);
    if (is_true(job, "done") || context.has("no-wait")) return text;
    if (steady_clock::now() >= deadline) {
      if (context.json()) context.print_verbatim(text);
      throw Failure(kFailed,
                    "timed out, but the job continues; see greyctl cluster jobs --follow " + id);
    }
    show(job, &progress);
    // A split responds before its first step, so it has nothing to report yet.
    const bool is_fresh_split = !begun && field(job, "kind") == "split";
    if (!is_fresh_split) tell_once(context, member(job, "blockers"), "", &told, &progress);
    std::this_thread::sleep_for(kJobPause);
  }
}

int report_job(Context& context, const std::string& text, const std::string& success) {
  const json::value job = parse_document(text);
  const std::string id = field(job, "job");
  const std::string phase = field(job, "phase");
  const std::string note = field(job, "note");
  if (context.json()) context.print_verbatim(text);
  if (is_true(job, "done") && phase != "done") {
    throw Failure(kFailed, note.empty() ? "the job was " + phase : note);
  }
  if (context.json()) return kDone;
  if (context.has("no-wait") && context.changed().value_or(true)) {
    context.out() << "job " << id << " has started; see greyctl cluster jobs\n";
  } else {
    context.out() << (success.empty() ? note : success) << '\n';
  }
  return kDone;
}

int follow_job(Context& context, HttpRequest request, const std::string& success, Missing missing) {
  return report_job(
      context, await_job(context, std::move(request), missing, wait_deadline(context)), success);
}

Flag plan_flag() {
  return {
      .name = "plan", .value = "", .help = "like --dry-run, but exit 0 even if it is not allowed"};
}

void print_plan_json(Context& context, const std::string& text) {
  if (!context.is_dry_run()) return context.print_verbatim(text);
  json::value plan = parse_document(text);
  plan.as_object().emplace("would_change", is_true(plan, "allowed"));
  context.out() << plan << '\n';
}

int plan_verdict(const Context& context, const json::value& plan) {
  if (!context.is_dry_run() || is_true(plan, "allowed")) return kDone;
  throw Failure(kFailed, "the change would be refused: " + field(plan, "reason"));
}

int show_plan(Context& context, HttpRequest request, const AdminChange& change) {
  request.is_preview = true;
  const bool is_needed = !context.is_dry_run() || preview(context, change).value_or(true);
  const std::string text = is_needed ? context.api().call(request, Missing::thing).body : "{}";
  const json::value plan = parse_document(text);
  // For a replacement that is done, the response is its job.
  if (!is_needed || (context.is_dry_run() && is_true(plan, "done"))) {
    print_dry_run(context, change.description, false);
    return kDone;
  }
  if (context.json()) {
    print_plan_json(context, text);
    return plan_verdict(context, plan);
  }
  FieldList list;
  const bool allowed = field(plan, "allowed") == "true";
  list.add("Allowed", allowed ? "yes" : "no: " + field(plan, "reason"));
  list.add("Replicas on the node", field(plan, "replicas"));
  list.add("Shards that would be unavailable", field(plan, "would_stop"));
  list.add("Shards left without fault tolerance", field(plan, "would_tolerate_nothing"));
  list.print(context.out(), context.colour());
  if (const json::value* warnings = member(plan, "warnings"); warnings && warnings->is_array()) {
    for (const json::value& each : warnings->get_array()) {
      context.err() << "warning: " << display(each) << '\n';
    }
  }
  return plan_verdict(context, plan);
}

}  // namespace greyctl

#include "verbs/job.h"

#include <boost/json.hpp>
#include <chrono>
#include <set>
#include <thread>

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
      if (!again) throw;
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
  progress->show(
      (member_id.empty() ? field(job, "subject") : member_id) + " is " + field(job, "phase") + eta,
      part);
}

}  // namespace

int follow_job(Context& context, HttpRequest request, const std::string& success, Missing missing) {
  ProgressLine progress(context);
  std::set<std::string> told;
  bool begun = false;
  while (true) {
    const std::string text = ask(context, request, missing, begun);
    const json::value job = parse_document(text);
    // A split responds before its first step, so it has nothing to report yet.
    const bool is_fresh_split = !begun && field(job, "kind") == "split";
    if (!begun) {
      // Asked for anew it would begin again if somebody has taken it back meanwhile.
      request = {.method = "GET",
                 .target = "/v1/cluster/jobs/" + field(job, "job") + "?" +
                           context.api().timeout_parameter(),
                 .headers = {},
                 .body = ""};
      begun = true;
    }
    tell_once(context, member(job, "warnings"), "warning: ", &told, &progress);
    if (field(job, "done") == "true") {
      progress.clear();
      const std::string phase = field(job, "phase");
      const bool good = phase == "done";
      if (context.json()) {
        context.print_verbatim(text);
      } else if (good) {
        context.out() << (success.empty() ? field(job, "note") : success) << '\n';
      }
      if (good) return kDone;
      const std::string note = field(job, "note");
      throw Failure(kFailed, note.empty() ? "the job was " + phase : note);
    }
    show(job, &progress);
    if (!is_fresh_split) tell_once(context, member(job, "blockers"), "", &told, &progress);
    std::this_thread::sleep_for(kJobPause);
  }
}

int start_job(Context& context, const HttpRequest& request, Missing missing) {
  const std::string text = ask(context, request, missing, false);
  if (context.json()) {
    context.print_verbatim(text);
  } else {
    context.out() << "job " << field(parse_document(text), "job")
                  << " has started; see greyctl cluster jobs\n";
  }
  return kDone;
}

Flag plan_flag() {
  return {.name = "plan", .value = "", .help = "preview the change without applying it"};
}

int show_plan(Context& context, const HttpRequest& request) {
  const std::string text = context.api().call(request, Missing::thing).body;
  if (context.json()) {
    context.print_verbatim(text);
    return kDone;
  }
  const boost::json::value plan = parse_document(text);
  FieldList list;
  const bool allowed = field(plan, "allowed") == "true";
  list.add("Allowed", allowed ? "yes" : "no: " + field(plan, "reason"));
  list.add("Replicas on the node", field(plan, "replicas"));
  list.add("Shards that would be unavailable", field(plan, "would_stop"));
  list.add("Shards left without fault tolerance", field(plan, "would_tolerate_nothing"));
  list.print(context.out(), context.colour());
  return kDone;
}

}  // namespace greyctl

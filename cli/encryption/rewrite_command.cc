#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "api_failure.h"
#include "change.h"
#include "encryption/commands.h"
#include "encryption/encryption_api.h"
#include "encryption/rewrite_progress.h"
#include "json_view.h"
#include "progress_line.h"
#include "snapshot_view.h"
#include "verbs/job.h"

namespace greyctl::encryption {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::milliseconds kShortestPoll{250};
constexpr std::chrono::milliseconds kLongestPoll{2000};
constexpr std::chrono::seconds kRestartPause{5};  // each start is an audit record
constexpr std::chrono::seconds kProgressLogPeriod{30};

// Outlasts a restart of the endpoint.
boost::json::value poll_rewrite(Api& api, bool restarts, steady_clock::time_point deadline) {
  deadline = std::min<steady_clock::time_point>(deadline, steady_clock::now() + kLongestStall);
  while (true) {
    try {
      if (restarts) act_on_members(api, "rewrite");
      return fetch_status(api);
    } catch (const Failure& failure) {
      if (!is_transient(failure) || steady_clock::now() >= deadline) {
        throw Failure(kFailed, "cannot follow the rewrite: " + without_no_change_claim(failure));
      }
    }
    api.fail_over(kShortestPoll);
  }
}

// Returns the final status.
boost::json::value follow_rewrite(Context& context, boost::json::value status,
                                  steady_clock::time_point deadline) {
  RewriteProgress progress;
  ProgressLine line(context);
  uint64_t most_bytes = 1;
  auto polled = steady_clock::now();
  auto started = polled;
  auto next_log = polled;
  for (auto pause = kShortestPoll; !is_rewrite_finished(status);
       pause = std::min(pause + kShortestPoll, kLongestPoll)) {
    const auto now = steady_clock::now();
    const RewriteStep step = progress.update(
        status, std::chrono::ceil<std::chrono::milliseconds>(now - std::exchange(polled, now)));
    const std::string left = size_text(step.left_bytes) + " left";
    const std::string detail =
        step.waiting_for.empty() ? left : left + " (" + step.waiting_for + ")";
    if (now >= deadline)
      throw Failure(kFailed, "timed out with " + detail + "; the rewrite continues");
    most_bytes = std::max(most_bytes, step.left_bytes);
    line.show("Rewriting, " + left,
              1 - static_cast<double>(step.left_bytes) / static_cast<double>(most_bytes));
    if (now >= next_log && (!line.shows() || !step.waiting_for.empty())) {
      line.clear();
      context.err() << "rewriting: " << detail << '\n';
      next_log = now + kProgressLogPeriod;
    }
    const bool restarts = step.needs_start && now - started >= kRestartPause;
    if (restarts) started = now;
    context.api().wait(pause);
    status = poll_rewrite(context.api(), restarts, deadline);
  }
  return status;
}

std::string remaining_keys_text(const boost::json::value& status) {
  std::string notes;
  bool is_complete = true;
  for (const boost::json::value& node : array_field(status, "nodes")) {
    notes += old_keys_note(node);
    is_complete = is_complete && !field(node, "data_keys").empty();
  }
  return notes.empty() && is_complete ? "Each member has only its active data key.\n" : notes;
}

int rewrite_files(Context& context) {
  const auto deadline = wait_deadline(context);
  fetch_status(context.api());  // explains an older release
  if (!approve(context, {"rewrite data under the active keys", "encryption/rewrite"})) return kDone;
  ActionResult result;
  context.api().retry([&] { result = act_on_members(context.api(), "rewrite"); });
  note_change(context, result.document);
  if (!result.failure && !context.has("no-wait")) {
    result.document = follow_rewrite(context, result.document, deadline);
  }
  if (context.json()) context.out() << result.document << '\n';
  if (result.failure) std::rethrow_exception(result.failure);
  if (context.json()) return kDone;
  if (field(result.document, "state") == "encrypted") {
    context.out() << "All data is encrypted under the active keys" << unchanged_suffix(context)
                  << ".\n"
                  << remaining_keys_text(result.document);
  } else {
    context.out() << (is_true(result.document, "changed")
                          ? "The rewrite has started"
                          : "Only quarantined or unknown files are left")
                  << "; see greyctl encryption status.\n";
  }
  return kDone;
}

}  // namespace

Command rewrite_command() {
  return {
      .words = {"encryption", "rewrite"},
      .arguments = "",
      .summary = "Re-encrypt data that is plaintext or under an old key",
      .details =
          "The members rewrite their files in the background, and keep serving. The command\n"
          "waits until nothing is left, and resumes the rewrite on a node that restarts.\n"
          "It exits 1 if a member has encryption off or is unreachable at the start, if one\n"
          "is blocked or unreachable for 2m, or if quarantined or unknown files remain.\n"
          "From feature level 6, each member then destroys its old data keys. The output\n"
          "says which members still have one, and why.",
      .flags = {{.name = "no-wait", .value = "", .help = "start the rewrite and return"},
                {.name = "wait", .value = "TIME", .help = "exit 1 after TIME (default: no limit)"}},
      .examples = {{"greyctl encryption rewrite", "after enabling encryption or rotating keys"}},
      .run = rewrite_files};
}

}  // namespace greyctl::encryption

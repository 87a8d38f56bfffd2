#include <unistd.h>

#include <climits>

#include "context.h"
#include "coordination/lock_session.h"
#include "verbs/key_preview.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

// "HOST:PID", so that an operator can find the holder.
std::string process_identity() {
  char host[HOST_NAME_MAX + 1] = {};
  gethostname(host, HOST_NAME_MAX);
  return std::string(host) + ":" + std::to_string(getpid());
}

int run_locked(Context& context) {
  if (context.program().empty()) {
    throw Failure(kUsage, "the command is missing; usage: greyctl lock NAME -- COMMAND...");
  }
  if (context.is_dry_run()) return preview_lock(context);
  return hold_lock(context, process_identity(), [](const Ticket&) {});
}

}  // namespace

Command lock_command() {
  return {.words = {"lock"},
          .arguments = "NAME",
          .min_arguments = 1,
          .max_arguments = 1,
          .program = "-- COMMAND...",
          .summary = "Run a command while holding a distributed lock",
          .details =
              "Waits its turn, runs COMMAND without a shell, and releases the lock when it ends.\n"
              "Signals are forwarded to COMMAND. NAME must not contain braces or slashes.\n"
              "A greyctl in COMMAND inherits --cacert, --cert and --key, unless one of their\n"
              "GREY_ variables is set. It does not inherit other flags.\n"
              "\n"
              "If the lock is lost, or no keep-alive succeeds for two thirds of the TTL, COMMAND\n"
              "and its child processes get SIGTERM, and SIGKILL before the lease can expire. They\n"
              "also die with greyctl. A paused machine can still outlast its lock, so make each\n"
              "write conditional on the key GREY_LOCK_KEY having the revision GREY_LOCK_TOKEN.\n"
              "That fencing token is a decimal number that rises with each holder.\n"
              "\n"
              "A holder survives an outage of about a third of the TTL. greyctl cannot stop\n"
              "processes of another user. If COMMAND exits by itself, its background processes\n"
              "keep running without the lock.\n"
              "\n"
              "Exits with the status of COMMAND: 128 plus the number of a signal that ended it,\n"
              "and 126 or 127 if it cannot be run. Exits 4 if the lock is still held by another\n"
              "client after --wait, and 1 if the lock was lost.",
          .flags = lock_flags(),
          .examples = {{"greyctl lock migrate -- ./migrate.sh", "run one migration at a time"},
                       {"greyctl lock report --wait 0 -- ./report.sh",
                        "skip the job if it is running elsewhere"}},
          .run = run_locked};
}

}  // namespace greyctl

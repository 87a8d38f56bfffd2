#include <utility>

#include "context.h"
#include "coordination/event_command.h"
#include "coordination/line_output.h"
#include "encoding.h"
#include "verbs/kv_conditions.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

WatchRequest watch_request_of(const Context& context) {
  const auto prefix = context.flag("prefix");
  if (prefix.has_value() != context.values().empty()) {
    throw Failure(kUsage, "pass either a KEY or --prefix; --prefix '' watches all keys");
  }
  const auto since = context.flag("since");
  if (since && context.has("initial")) {
    throw Failure(kUsage, "--since and --initial are mutually exclusive");
  }
  if (since && since->empty()) {
    throw Failure(kUsage, "--since needs a token; 'greyctl kv watch -o json' prints them");
  }
  return {.key = prefix ? *prefix : checked_key(context.values()[0]),
          .is_prefix = prefix.has_value(),
          .since = since.value_or(""),
          .initial = context.has("initial")};
}

void run_for_events(const Context& context, const WatchLine& line) {
  for (size_t i = 0; i < line.events.size(); ++i) {
    if (const int status = run_event_command(context.program(), line, i); status != 0) {
      context.err() << "greyctl: warning: the command exited with " << status << " for "
                    << line.events[i].type << ' ' << escape_for_display(line.events[i].key) << '\n';
    }
  }
}

void print_events(const Context& context, const WatchLine& line) {
  for (const WatchEvent& event : line.events) {
    context.out() << event.type << '\t' << escape_for_display(event.key) << '\t'
                  << (event.revision.empty() ? "-" : event.revision);
    if (event.type == "put") context.out() << '\t' << escape_for_display(event.value);
    context.out() << '\n';
  }
}

int kv_watch(Context& context) {
  std::string last_token;
  print_watch(context, watch_request_of(context), [&](const WatchLine& line) {
    const bool has_new_token = std::exchange(last_token, line.token) != line.token;
    if (!context.program().empty()) {
      run_for_events(context, line);
    } else if (!context.json()) {
      print_events(context, line);
    } else if (!line.events.empty() || line.is_synced || (has_new_token && !line.token.empty())) {
      context.out() << watch_line_json(line) << '\n';
    }
  });
  return kDone;
}

}  // namespace

Command kv_watch_command() {
  return {
      .words = {"kv", "watch"},
      .arguments = "[KEY]",
      .min_arguments = 0,
      .max_arguments = 1,
      .program = "[-- COMMAND...]",
      .summary = "Watch a key or prefix for changes",
      .details =
          "Prints a line per event: put, delete or expired, then the key, the revision and\n"
          "the value, separated by tabs. -o json prints the API's lines, with their tokens.\n"
          "greyctl reconnects to any endpoint without missing or repeating an event, also if\n"
          "the node is silent or behind for --timeout plus 2s.\n"
          "\n"
          "If the events to resume from are no longer stored, it exits 1 (compacted). With\n"
          "--initial it warns, lists the keys again and reports the differences instead,\n"
          "including deletions, which then have no revision. For that it keeps all keys, but\n"
          "not their values, in memory.\n"
          "\n"
          "COMMAND replaces the output. It runs once per event, in order and without a shell,\n"
          "with the value on standard input. If it fails, greyctl warns and continues.\n"
          "Its environment has GREY_EVENT_TYPE, GREY_EVENT_KEY (empty if the key has a NUL),\n"
          "GREY_EVENT_KEY_BASE64, GREY_EVENT_REVISION, GREY_EVENT_INITIAL (1 in a listing)\n"
          "and GREY_EVENT_TOKEN (for --since; empty if the watch cannot resume there).",
      .flags = {{.name = "prefix", .value = "TEXT", .help = "watch all keys with this prefix"},
                {.name = "since", .value = "TOKEN", .help = "resume after this token"},
                {.name = "initial", .value = "", .help = "first report the existing keys as puts"}},
      .examples = {{"greyctl kv watch --prefix config/", "watch the prefix config/"},
                   {"greyctl kv watch --prefix services/ --initial -o json",
                    "the current keys, and then their changes"},
                   {"greyctl kv watch config/app --initial -- ./reload.sh",
                    "run a script now and after each change"}},
      .run = kv_watch};
}

}  // namespace greyctl

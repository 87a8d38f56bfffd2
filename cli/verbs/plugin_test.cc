#include "child_process.h"
#include "context.h"
#include "failure.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

constexpr char kProgram[] = "greyd-plugin-check";

int plugin_test(Context& context) {
  const auto program = find_program(kProgram, context.variable("PATH"));
  if (!program) {
    throw Failure(kFailed,
                  std::string(kProgram) + " not found: install the package grey-distributed-dev");
  }
  std::vector<std::string> words;
  if (context.json()) words.emplace_back("--json");
  for (const char* flag : {"only", "seed", "times", "patience", "folder", "say", "say-read",
                           "say-write", "say-login"}) {
    for (const std::string& value : context.all(flag)) {
      words.insert(words.end(), {std::string("--") + flag, value});
    }
  }
  for (const char* flag : {"volatile", "list"}) {
    if (context.has(flag)) words.push_back(std::string("--") + flag);
  }
  words.insert(words.end(), context.values().begin(), context.values().end());
  context.out().flush();
  become(*program, words);
}

}  // namespace

Command plugin_test_command() {
  return {
      .words = {"plugin", "test"},
      .arguments = "FILE.so [OPTION=VALUE]...",
      .min_arguments = 0,
      .max_arguments = 33,
      .summary = "Run the conformance checks on a plugin",
      .details =
          "Each check runs in its own process and empty directory. A failure reports the\n"
          "violated SDK rule and how to reproduce it. OPTION=VALUE sets a plugin option.\n"
          "Transport, membership and consensus plugins run on simulated machines. API,\n"
          "metrics, authenticator and extension plugins run in a separate greyd. A check\n"
          "that needs more replicas than a consensus plugin supports is skipped, with the\n"
          "reason. Exits 1 if a check fails, 2 if the arguments or the plugin file are\n"
          "invalid, and 0 otherwise. Requires the package grey-distributed-dev.\n"
          "\n"
          "An API plugin's access control, rate limits, quotas, metrics and memory\n"
          "accounting are checked with the sample requests that it embeds, or with those of\n"
          "the --say-* flags. {key}, {value}, {token} and sizes such as {value_size} are\n"
          "replaced in them. For a plugin built with SDK 1.0 or 1.1, a missing protection\n"
          "is a note and not a failure.",
      .flags =
          {{.name = "only", .value = "NAME", .help = "run only this check", .repeatable = true},
           {.name = "list", .value = "", .help = "list the checks"},
           {.name = "seed",
            .value = "N",
            .help = "random seed; printed on failure so that the run can be repeated"},
           {.name = "times", .value = "N", .help = "multiply the randomized workload by N"},
           {.name = "volatile", .value = "", .help = "the engine does not persist data"},
           {.name = "say",
            .value = "TEXT",
            .help = "sample request for an API plugin, or a valid token for\n"
                    "an authenticator; \\n is a newline"},
           {.name = "say-read", .value = "TEXT", .help = "sample read, such as 'GET {key}\\n'"},
           {.name = "say-write",
            .value = "TEXT",
            .help = "sample write, such as 'SET {key} {value}\\n'"},
           {.name = "say-login",
            .value = "TEXT",
            .help = "sample login, such as 'AUTH {token}\\n'"},
           {.name = "patience", .value = "S", .help = "response timeout in seconds (default: 60)"},
           {.name = "folder",
            .value = "DIR",
            .help = "scratch directory (default: TMPDIR or /tmp)"}},
      .examples = {{"greyctl plugin test ./my_engine.so", "all checks, in about a minute"},
                   {"greyctl plugin test --only views ./my_engine.so", "a single check"},
                   {"greyctl plugin test --say 'GET key\\n' ./my_protocol.so",
                    "an API plugin, with a sample request"},
                   {"greyctl plugin test --say test-key ./my_sign_in.so file=keys.txt",
                    "an authenticator, with a valid token"},
                   {"greyctl plugin test --seed 7 ./my_consensus.so",
                    "a consensus plugin; the seed determines every fault"},
                   {"greyctl plugin test --times 100 ./my_engine.so cache=1MiB",
                    "a long run with a plugin option"}},
      .run = plugin_test};
}

}  // namespace greyctl

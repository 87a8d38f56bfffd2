// Simulates whole clusters: see README.md.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string>

#include "batch.h"
#include "commit/commit.h"
#include "plugin_plan.h"
#include "sim_variety.h"
#include "traffic.h"

namespace {

constexpr char kUsage[] =
    "greysim [--seed N | --seeds A..B | --minutes M [--seed N]] [--nodes 1|3|5|both]\n"
    "        [--target registers|kv|both] [--plugins static|DIR] [--storage FILE.so]\n"
    "        [--consensus FILE.so [--consensus-option NAME=VALUE]...]\n"
    "        [--membership FILE.so [--membership-option NAME=VALUE]...]\n"
    "        [--sim-seconds S] [--trace] [--debug] [--scenario NAME] [--encryption]\n"
    "        [--clients NAME] [--focus NAME] [--splits WHEN] [--require-mark PREFIX]...\n"
    "        [--min-operations N] [--require-marks] [--lying-disk] [--tls] [--expect TEXT]...\n"
    "greysim traffic [FLAGS]    counts messages between nodes; see greysim traffic --help\n"
    "greysim --version          prints the version and the commit\n"
    "\n"
    "Simulates clusters with injected faults, one run per seed, and checks the results.\n"
    "\n"
    "  --scenario       operator behavior for the kv target: fixed (no commands), careful,\n"
    "                   careless, recovery (from a lost majority), rolling (only graceful\n"
    "                   restarts, during which no write may fail) or any (default: by seed)\n"
    "  --clients        workload of the kv target: mixed (default), keys (no cross-shard\n"
    "                   transactions), txn (only transactions, in short runs), watch (only\n"
    "                   watches, leases and locks, in short runs) or combined (those with\n"
    "                   Redis clients, transactions, backups and token changes)\n"
    "  --focus          with --clients txn: general (all faults), leases, puts, outages or any\n"
    "                   (default: by seed). Scripted faults: stages (txn clients), losses\n"
    "                   (combined), stranded, polls, sweeps, pages, revokes or targets (watch).\n"
    "                   rebuilds (combined, 5 nodes) first keeps members down for long\n"
    "  --splits         whether the kv target splits shards: never, always or any (default:\n"
    "                   by seed)\n"
    "  --tls            use TLS between nodes; also inject certificate and date faults\n"
    "  --encryption     enable encryption at rest, with random key rotations and rewrites\n"
    "  --storage        use your storage engine; a power failure discards unsynced data\n"
    "  --consensus      use your consensus plugin instead of Raft. Faults that do not apply to\n"
    "                   it are listed and left out; a single-replica plugin runs on one node\n"
    "  --membership     run your membership plugin on every node and check what it reports\n"
    "  --consensus-option, --membership-option\n"
    "                   set one of that plugin's options; the others keep their defaults\n"
    "  --lying-disk     inject a known disk bug to test the checkers\n"
    "  --expect         exit successfully once a seed fails with this text\n"
    "  --require-marks  fail if a coverage mark or fault type was never reached; for long\n"
    "                   runs with --nodes both --target both\n"
    "  --require-mark   fail if a coverage mark with this prefix was never reached\n"
    "\n"
    "Examples:\n"
    "  greysim --seeds 1..100 --nodes both --target both\n"
    "  greysim --seeds 1..50 --target both --consensus my_consensus.so\n"
    "  greysim --seeds 1..50 --target kv --membership my_membership.so --storage my_engine.so\n"
    "  greysim --seed 7 --consensus consensus_raft.so --consensus-option lanes=2 --trace\n"
    "\n"
    "Exit status: 0 if all seeds pass, 1 if one fails, 64 for a usage error, which includes an\n"
    "unusable --consensus or --membership plugin. An unusable --storage plugin gives 64 if\n"
    "one of those is given too, otherwise 1.\n";

struct CommandLine {
  grey::sim::SimOptions options;
  grey::sim::Batch batch;
  bool nodes_given = false;
  std::string problem;  // if set, printed instead of the usage
};

bool parse_seeds(const char* text, grey::sim::Batch* batch) {
  char* end = nullptr;
  batch->first_seed = std::strtoull(text, &end, 10);
  if (std::strncmp(end, "..", 2) != 0) return false;
  batch->last_seed = std::strtoull(end + 2, &end, 10);
  return *end == '\0' && batch->first_seed <= batch->last_seed;
}

template <typename Enum, size_t kCount>
bool parse_name(const std::string& name, const char* const (&names)[kCount], Enum* out) {
  const auto* found = std::find(std::begin(names), std::end(names), name);
  *out = static_cast<Enum>(found - std::begin(names));
  return found != std::end(names);
}

bool parse_plugin(const std::string& name, const std::string& text, CommandLine* line) {
  grey::sim::GivenPlugin& plugin =
      name.starts_with("--consensus") ? line->options.consensus : line->options.membership;
  if (name == "--consensus" || name == "--membership") {
    // dlopen() would search the library path for a bare file name.
    if (!text.empty()) plugin.path = std::filesystem::absolute(text);
    return !text.empty();
  }
  if (name != "--consensus-option" && name != "--membership-option") return false;
  const size_t equals = text.find('=');
  if (equals == std::string::npos) {
    line->problem = "greysim: " + name + ": expected NAME=VALUE, got \"" + text + "\"\n";
    return false;
  }
  plugin.options[text.substr(0, equals)] = text.substr(equals + 1);
  return true;
}

bool parse_value(const std::string& name, const char* value, CommandLine* line) {
  const std::string text = value;
  if (name == "--seed") {
    line->batch.first_seed = line->batch.last_seed = std::strtoull(value, nullptr, 10);
  } else if (name == "--seeds") {
    return parse_seeds(value, &line->batch);
  } else if (name == "--minutes") {
    line->batch.minutes = std::strtod(value, nullptr);
    return line->batch.minutes > 0;
  } else if (name == "--nodes") {
    line->batch.both_sizes = text == "both";
    line->options.nodes = text == "5" ? 5 : text == "1" ? 1 : 3;
    line->nodes_given = true;
    return text == "1" || text == "3" || text == "5" || text == "both";
  } else if (name == "--target") {
    line->batch.both_targets = text == "both";
    line->options.target = text == "kv" ? grey::sim::Target::kv : grey::sim::Target::registers;
    return text == "kv" || text == "registers" || text == "both";
  } else if (name == "--scenario") {
    return parse_name(text, grey::sim::kScenarioNames, &line->options.scenario);
  } else if (name == "--clients") {
    return parse_name(text, grey::sim::kClientsNames, &line->options.clients);
  } else if (name == "--focus") {
    return parse_name(text, grey::sim::kTxnFocusNames, &line->options.focus);
  } else if (name == "--splits") {
    return parse_name(text, grey::sim::kSplittingNames, &line->options.splitting);
  } else if (name == "--expect") {
    line->batch.expected.push_back(text);
  } else if (name == "--require-mark") {
    line->batch.required_prefixes.push_back(text);
  } else if (name == "--plugins") {
    line->options.plugins = text;
  } else if (name == "--storage") {
    line->options.storage = std::filesystem::absolute(text);
  } else if (name == "--sim-seconds") {
    line->options.sim_seconds = std::strtoull(value, nullptr, 10);
  } else if (name == "--min-operations") {
    line->options.min_operations = static_cast<uint32_t>(std::strtoul(value, nullptr, 10));
  } else {
    return parse_plugin(name, text, line);
  }
  return true;
}

bool parse_flag(const std::string& name, CommandLine* line) {
  if (name == "--trace") return line->options.trace = true;
  if (name == "--debug") return line->options.debug_log = true;
  if (name == "--require-marks") return line->batch.require_marks = true;
  if (name == "--tls") return line->options.tls = true;
  if (name == "--encryption") return line->options.encryption = true;
  if (name == "--lying-disk") return line->options.lying_disk = true;
  return false;
}

bool check_focus(CommandLine* line) {
  using grey::sim::Clients;
  using grey::sim::TxnFocus;
  const grey::sim::SimOptions& options = line->options;
  if (options.focus == TxnFocus::rebuilds && !grey::sim::rebuilds_members(options)) {
    line->problem = "greysim: this --focus needs --target kv --clients combined --nodes 5\n";
    return false;
  }
  if (!grey::sim::has_scripted_focus(options)) return true;
  Clients needed = Clients::watch;
  if (options.focus == TxnFocus::stages) needed = Clients::txn;
  if (options.focus == TxnFocus::losses) needed = Clients::combined;
  if (options.target == grey::sim::Target::kv && options.clients == needed) return true;
  line->problem = std::string("greysim: this --focus needs --target kv --clients ") +
                  grey::sim::kClientsNames[static_cast<size_t>(needed)] + "\n";
  return false;
}

bool parse(int count, char** arguments, CommandLine* line) {
  line->batch.program = arguments[0];
  for (int i = 1; i < count; ++i) {
    if (parse_flag(arguments[i], line)) continue;
    if (i + 1 == count || !parse_value(arguments[i], arguments[i + 1], line)) return false;
    ++i;
  }
  // The small limits that seeds choose would refuse writes.
  if (line->options.scenario == grey::sim::Scenario::rolling) line->options.varies_plugins = false;
  if (line->options.encryption && line->options.consensus) {
    line->problem = "greysim: --encryption checks the built-in Raft log; omit --consensus\n";
    return false;
  }
  return check_focus(line);
}

}  // namespace

int main(int count, char** arguments) {
  if (count == 2 && std::strcmp(arguments[1], "--help") == 0) {
    std::fputs(kUsage, stdout);
    return 0;
  }
  if (count == 2 && std::strcmp(arguments[1], "--version") == 0) {
    std::printf("greysim %s commit %s\n", GREY_VERSION, grey::kCommit);
    return 0;
  }
  if (count >= 2 && std::strcmp(arguments[1], "traffic") == 0) {
    return grey::sim::run_traffic({arguments + 2, arguments + count});
  }
  CommandLine line;
  if (!parse(count, arguments, &line)) {
    std::fputs(line.problem.empty() ? kUsage : line.problem.c_str(), stderr);
    return grey::sim::kExitUsage;
  }
  if (const auto error = grey::sim::plan_for_plugins(line.batch, line.nodes_given, &line.options)) {
    std::fflush(stdout);
    std::fprintf(stderr, "greysim: %s\n", error->message.c_str());
    return error->exit_code;
  }
  return grey::sim::run_batch(line.options, line.batch) ? 0 : 1;
}

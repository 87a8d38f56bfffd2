#include "batch.h"

#include <algorithm>
#include <cctype>
#include <chrono>
#include <cstdio>
#include <sstream>

#include "child_process.h"

namespace grey::sim {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr double kProgressSeconds = 60;  // between two words about a long batch

std::string encode(const RunResult& result) {
  std::ostringstream out;
  out << result.trace_hash << ' ' << result.sim_ns << ' ' << result.operations << ' '
      << result.unknown << ' ' << result.given_up << ' ' << result.settled << ' '
      << result.elections << ' ' << result.committed << ' ' << result.events << ' ' << result.asleep
      << ' ' << result.held_back << ' ';
  for (const Counts* counts : {&result.faults, &result.marks}) {
    out << counts->size() << '\n';
    for (const auto& [name, count] : *counts) out << count << ' ' << name << '\n';
  }
  out << result.failure;
  return out.str();
}

bool decode(const std::string& text, RunResult* result) {
  std::istringstream in(text);
  in >> result->trace_hash >> result->sim_ns >> result->operations >> result->unknown >>
      result->given_up >> result->settled >> result->elections >> result->committed >>
      result->events >> result->asleep >> result->held_back;
  for (Counts* counts : {&result->faults, &result->marks}) {
    size_t size = 0;
    in >> size;
    in.get();
    for (size_t i = 0; i < size && in; ++i) {
      uint64_t count = 0;
      std::string name;
      in >> count;
      in.get();
      std::getline(in, name);
      (*counts)[name] = count;
    }
  }
  if (!in) return false;
  std::getline(in, result->failure, '\0');
  return true;
}

RunResult run_seed_in_child(const SimOptions& options) {
  const std::string text = run_in_child([&options] {
    PluginSet plugins;
    RunResult result;
    if (load_plugins(options, &plugins, &result.failure)) result = run_seed(options, plugins);
    return encode(result);
  });
  RunResult result;
  if (!decode(text, &result)) result.failure = "the run did not come to its end";
  return result;
}

struct Totals {
  uint64_t seeds = 0, failed = 0, sim_ns = 0, operations = 0, unknown = 0, given_up = 0,
           settled = 0;
  uint64_t elections = 0, committed = 0, events = 0, asleep = 0, held_back = 0, starved = 0;
  Counts faults;
  Coverage coverage;

  void add(const RunResult& result) {
    ++seeds;
    if (!result.failure.empty()) ++failed;
    sim_ns += result.sim_ns;
    operations += result.operations;
    unknown += result.unknown;
    given_up += result.given_up;
    settled += result.settled;
    elections += result.elections;
    committed += result.committed;
    events += result.events;
    asleep += result.asleep;
    held_back += result.held_back;
    if (result.held_back != 0) ++starved;
    for (const auto& [name, count] : result.faults) faults[name] += count;
    if (!result.marks.empty()) coverage.add(result.marks);
  }

  void print(double wall_seconds) const {
    std::printf(
        "%llu seeds, %llu failed; %.0f simulated seconds in %.1f s (%.2f seeds/s), %llu events\n"
        "%llu operations (%llu of unknown outcome, %llu given up, %llu settled by a retry), "
        "%llu committed entries, "
        "%llu elections, %.0f s slept by replicas\nfaults:",
        ull(seeds), ull(failed), static_cast<double>(sim_ns) / 1e9, wall_seconds,
        static_cast<double>(seeds) / wall_seconds, ull(events), ull(operations), ull(unknown),
        ull(given_up), ull(settled), ull(committed), ull(elections),
        static_cast<double>(asleep) / 10);
    const char* separator = " ";
    for (const auto& [name, count] : faults) {
      std::printf("%s%s %llu", separator, name.c_str(), ull(count));
      separator = ", ";
    }
    std::printf("; %llu held back in %llu seeds, where clients starved\n", ull(held_back),
                ull(starved));
  }
  // Whether all kinds of faults happened and all marks were reached; names those that were not.
  bool is_complete() const {
    std::vector<std::string> missing = coverage.missing();
    std::erase_if(missing, [](const std::string& name) {  // the default clients cannot reach these
      return name.starts_with("sim: combined:") || name.starts_with("sim: watch: all shards") ||
             name.starts_with("keyspace:") || name.starts_with("sim: keyspace:") ||
             name.starts_with("sim: focus:") || name.starts_with("sim: rebuild:") ||
             name.starts_with("encryption:");
    });
    for (const auto& [name, count] : faults) {
      if (count == 0) missing.push_back("the fault \"" + name + "\"");
    }
    for (const std::string& name : missing) std::printf("NEVER REACHED: %s\n", name.c_str());
    return missing.empty();
  }
  bool has_reached(const std::vector<std::string>& prefixes) const {
    bool reached = true;
    for (const std::string& name : coverage.missing()) {
      const auto is_prefix = [&name](const std::string& each) { return name.starts_with(each); };
      if (std::ranges::none_of(prefixes, is_prefix)) continue;
      std::printf("NEVER REACHED: %s\n", name.c_str());
      reached = false;
    }
    return reached;
  }
  static unsigned long long ull(uint64_t number) { return number; }
};

bool is_expected(const Batch& batch, const std::string& failure) {
  for (const std::string& text : batch.expected) {
    if (failure.find(text) != std::string::npos) return true;
  }
  return false;
}

std::string shell_word(const std::string& text) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("/._-+=:,@").find(char(c)) != std::string::npos;
  };
  if (std::ranges::all_of(text, is_plain)) return text;
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

std::string flags_for_plugin(const std::string& flag, const GivenPlugin& plugin) {
  if (!plugin) return "";
  std::string flags = " " + flag + " " + shell_word(plugin.path);
  for (const auto& [name, value] : plugin.options) {
    flags += " " + flag + "-option " + shell_word(name + "=" + value);
  }
  return flags;
}

}  // namespace

std::string replay_command(const SimOptions& options, const std::string& program) {
  std::string command = shell_word(program) + " --seed " + std::to_string(options.seed) +
                        " --nodes " + std::to_string(options.nodes) + " --target " +
                        (options.target == Target::kv ? "kv" : "registers") + " --plugins " +
                        options.plugins;
  if (!options.storage.empty()) command += " --storage " + shell_word(options.storage);
  command += flags_for_plugin("--consensus", options.consensus);
  command += flags_for_plugin("--membership", options.membership);
  if (options.sim_seconds != SimOptions().sim_seconds) {
    command += " --sim-seconds " + std::to_string(options.sim_seconds);
  }
  if (options.min_operations != SimOptions().min_operations) {
    command += " --min-operations " + std::to_string(options.min_operations);
  }
  if (options.scenario != Scenario::by_seed) {
    command += std::string(" --scenario ") + kScenarioNames[static_cast<size_t>(options.scenario)];
  }
  if (options.clients != Clients::mixed) {
    command += std::string(" --clients ") + kClientsNames[static_cast<size_t>(options.clients)];
  }
  if (options.focus != TxnFocus::by_seed) {
    command += std::string(" --focus ") + kTxnFocusNames[static_cast<size_t>(options.focus)];
  }
  if (options.splitting != Splitting::by_seed) {
    command += std::string(" --splits ") + kSplittingNames[static_cast<size_t>(options.splitting)];
  }
  if (options.lying_disk) command += " --lying-disk";
  if (options.tls) command += " --tls";
  if (options.encryption) command += " --encryption";
  return command;
}

bool run_batch(SimOptions options, const Batch& batch) {
  const auto begin = SteadyClock::now();
  const auto seconds = [begin] {
    return std::chrono::duration<double>(SteadyClock::now() - begin).count();
  };
  Totals totals;
  bool found = false;
  double told = 0;
  for (uint64_t seed = batch.first_seed;; ++seed) {
    if (batch.minutes > 0 ? seconds() >= batch.minutes * 60 : seed > batch.last_seed) break;
    options.seed = seed;
    if (batch.both_sizes) options.nodes = seed % 2 == 1 ? 3 : 5;
    if (batch.both_targets) options.target = seed / 2 % 3 == 2 ? Target::kv : Target::registers;
    const RunResult result = run_seed_in_child(options);
    totals.add(result);
    if (!result.failure.empty()) {
      std::printf("FAILED seed %llu: %s\n  replay: %s --trace\n", Totals::ull(seed),
                  result.failure.c_str(), replay_command(options, batch.program).c_str());
    } else if (batch.minutes == 0 && batch.first_seed == batch.last_seed) {
      std::printf("seed %llu is good\n", Totals::ull(seed));
    }
    if (batch.minutes == 0 && batch.first_seed == batch.last_seed) {
      std::printf("trace hash %016llx\n", Totals::ull(result.trace_hash));
    }
    std::fflush(stdout);
    if (seconds() - told >= kProgressSeconds) {
      told = seconds();
      std::fprintf(stderr, "seed %llu, %llu of %llu failed, %.0f s\n", Totals::ull(seed),
                   Totals::ull(totals.failed), Totals::ull(totals.seeds), told);
    }
    found = is_expected(batch, result.failure);
    if (found) break;
  }
  totals.print(seconds());
  // The marks are in Grey's own code and say nothing about a given plugin.
  if (totals.seeds > 1 && !options.consensus && !options.membership) totals.coverage.print();
  const bool complete =
      batch.require_marks ? totals.is_complete() : totals.has_reached(batch.required_prefixes);
  if (batch.expected.empty()) return totals.failed == 0 && complete;
  std::puts(found ? "the bug was found, as it must be" : "THE BUG WAS NOT FOUND");
  return found;
}

}  // namespace grey::sim

// A load generator for the key-value HTTP API; see README.md for what its numbers mean.
#include <chrono>
#include <cstdio>
#include <string>

#include "bench/load_run.h"
#include "bench/report.h"
#include "grey_bench_options.h"
#include "txn_load.h"

namespace {

namespace bench = grey::bench;

int run_transactions(const bench::ParsedOptions& parsed) {
  const auto [load, fewest, most] = bench::run_txn_load(parsed.options, parsed.shards);
  const bench::Report report{parsed.options, load.tally, load.seconds, load.client_cpu_ns};
  // The shared reports name options.operation, which has no value for transactions.
  const std::string name = bench::operation_name(parsed.options.operation);
  if (parsed.json) {
    std::string json = bench::json_line(report);
    json.replace(json.find('"' + name + '"') + 1, name.size(), "txn");
    json.insert(json.size() - 1, ",\"fewest_commits\":" + std::to_string(fewest) +
                                     ",\"most_commits\":" + std::to_string(most));
    std::printf("%s\n", json.c_str());
  }
  const std::string line = "txn" + bench::human_line(report).substr(name.size()) +
                           ", commits per client " + std::to_string(fewest) + ".." +
                           std::to_string(most);
  std::fprintf(parsed.json ? stderr : stdout, "%s\n", line.c_str());
  return load.tally.operations_total() > 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  bench::ParsedOptions parsed = bench::parse_options(argc, argv);
  if (!parsed.error.empty()) {
    std::fprintf(stderr, "grey_bench: %s\n%s", parsed.error.c_str(), bench::usage_text());
    return 2;
  }
  if (parsed.help) {
    std::fputs(bench::usage_text(), stdout);
    return 0;
  }
  if (parsed.options.seed == 0) {
    const auto clock = std::chrono::system_clock::now().time_since_epoch().count();
    parsed.options.seed = static_cast<uint64_t>(clock);
  }
  if (parsed.transactions) return run_transactions(parsed);
  const bench::LoadResult result = bench::run_load(parsed.options);
  const bench::Report report{parsed.options, result.tally, result.seconds, result.client_cpu_ns};
  if (parsed.json) std::printf("%s\n", bench::json_line(report).c_str());
  std::fprintf(parsed.json ? stderr : stdout, "%s\n", bench::human_line(report).c_str());
  return result.tally.operations_total() > 0 ? 0 : 1;
}

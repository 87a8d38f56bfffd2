// A load generator for the key-value HTTP API; see README.md for what its numbers mean.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string>

#include "bench/load_run.h"
#include "bench/report.h"
#include "grey_bench_options.h"

namespace {

namespace bench = grey::bench;

void print_report(const bench::ParsedOptions& parsed, const bench::LoadResult& result) {
  const bench::Report report{parsed.options, result.tally, result.seconds, result.client_cpu_ns};
  std::string json = bench::json_line(report);
  std::string line = bench::human_line(report);
  if (parsed.options.operation == bench::Operation::kTxn) {
    const auto [fewest, most] = std::ranges::minmax(result.successes);
    json.insert(json.size() - 1, ",\"fewest_commits\":" + std::to_string(fewest) +
                                     ",\"most_commits\":" + std::to_string(most));
    line += ", commits per client " + std::to_string(fewest) + ".." + std::to_string(most);
  }
  if (parsed.json) std::printf("%s\n", json.c_str());
  std::fprintf(parsed.json ? stderr : stdout, "%s\n", line.c_str());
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
  const bench::LoadResult result = bench::run_load(parsed.options);
  print_report(parsed, result);
  return result.tally.operations_total() > 0 ? 0 : 1;
}

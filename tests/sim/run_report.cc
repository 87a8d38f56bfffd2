#include "run_report.h"

#include <algorithm>
#include <cstdio>
#include <deque>
#include <string>

namespace grey::sim {
namespace {

// Of the trace of a failed run.
constexpr size_t kStoryLines = 120;
constexpr size_t kClientLines = 40;

}  // namespace

void print_story(const testkit::SimTrace& trace) {
  const auto is_call = [](const std::string& line) {
    return line.find("  client: ") != std::string::npos;
  };
  const std::deque<std::string>& lines = trace.lines();
  size_t first = lines.size();
  size_t story = 0;
  while (first > 0 && story < kStoryLines) story += !is_call(lines[--first]);
  const auto calls = static_cast<size_t>(
      std::count_if(lines.begin() + static_cast<long>(first), lines.end(), is_call));
  size_t skip = calls > kClientLines ? calls - kClientLines : 0;
  std::printf(
      "how it came to that (seconds of simulated time; group 0 is the control group, N shard "
      "N-1):\n");
  for (size_t i = first; i < lines.size(); ++i) {
    if (is_call(lines[i]) && skip > 0) {
      --skip;
      continue;
    }
    std::printf("%s\n", lines[i].c_str());
  }
}

}  // namespace grey::sim

#include "host/descriptor_budget.h"

#include <sys/resource.h>

#include <algorithm>

namespace greyd {
namespace {

// As many clients as the HTTP API takes by default, nearly, and as many tables as RocksDB wants.
constexpr uint64_t kEnough = 16'384;

}  // namespace

uint64_t raise_file_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return kEnough;
  const rlimit highest{limit.rlim_max, limit.rlim_max};
  return ::setrlimit(RLIMIT_NOFILE, &highest) == 0 ? highest.rlim_cur : limit.rlim_cur;
}

// Each loop has two of its own, a link to every other node, and as a rule one from it.
std::string DescriptorBudget::problem(uint64_t loops, uint64_t nodes) const {
  const uint64_t needed = 2 * loops * std::max<uint64_t>(nodes, 1);
  if (needed <= limit / 4) return {};
  return std::to_string(loops) + " loops in a cluster of this size need " + std::to_string(needed) +
         " file descriptors, more than a quarter of the " + std::to_string(limit) +
         " that this process may open";
}

std::string DescriptorBudget::warning() const {
  if (limit >= kEnough) return {};
  return "the open file limit is only " + std::to_string(limit) + ": clients are limited to " +
         std::to_string(clients) +
         " connections and the storage engine must reopen files often; raise the limit (systemd "
         "LimitNOFILE=, ulimit -Hn) to " +
         std::to_string(kEnough) + " or more";
}

}  // namespace greyd

#include "traffic.h"

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "fault_free_cluster.h"
#include "plugin_plan.h"

namespace grey::sim {
namespace {

using testkit::kSecondNs;

constexpr char kTrafficUsage[] =
    "greysim traffic [--nodes N] [--shards S] [--loops L] [--rate R] [--requests COUNT]\n"
    "\n"
    "Runs the key-value service without faults and counts the messages between its nodes.\n"
    "\n"
    "  --nodes     cluster size (default: 3)\n"
    "  --shards    shards, each with up to three replicas (default: 32)\n"
    "  --loops     event loops per node (default: 4)\n"
    "  --rate      requests per simulated second in the whole cluster (default: 10000)\n"
    "  --requests  puts to measure, and as many gets (default: 20000)\n";

struct TrafficShape {
  uint32_t nodes = 3;
  uint32_t shards = 32;
  uint32_t loops = 4;
  uint32_t rate = 10'000;
  uint32_t requests = 20'000;
};

// Prints the problem if it returns false.
bool parse_shape(std::span<char*> arguments, TrafficShape* shape) {
  struct Flag {
    std::string_view name;
    uint32_t* value;
    uint32_t max;
  };
  const Flag flags[] = {{"--nodes", &shape->nodes, kv::kMaxMembers},
                        {"--shards", &shape->shards, 16'384},
                        {"--loops", &shape->loops, 64},
                        {"--rate", &shape->rate, 10'000'000},
                        {"--requests", &shape->requests, 1'000'000}};
  for (size_t i = 0; i < arguments.size(); i += 2) {
    const Flag* flag = std::ranges::find(flags, std::string_view(arguments[i]), &Flag::name);
    if (flag == std::end(flags)) {
      std::fputs(kTrafficUsage, stderr);
      return false;
    }
    const std::string_view text = i + 1 < arguments.size() ? arguments[i + 1] : "";
    const char* end = text.data() + text.size();
    uint32_t value = 0;
    if (std::from_chars(text.data(), end, value).ptr != end || value == 0 || value > flag->max) {
      std::fprintf(stderr, "greysim: %s must be a number from 1 to %u\n", arguments[i], flag->max);
      return false;
    }
    *flag->value = value;
  }
  return true;
}

// Of the whole cluster.
struct Traffic {
  double messages = 0;
  double bytes = 0;
};

class TrafficRun {
 public:
  TrafficRun(const TrafficShape& shape, const PluginSet& plugins)
      : shape_(shape), cluster_(plugins, shape.nodes, shape.shards, shape.loops) {}

  // Prints the counts. Returns why they are invalid, or "".
  std::string measure() {
    if (std::string problem = cluster_.settle(); !problem.empty()) return problem;
    std::printf("%u nodes, %u shards, %u loops, %u requests/s\n%-24s %10s %10s\n", shape_.nodes,
                shape_.shards, shape_.loops, shape_.rate, "", "messages", "bytes");
    const Traffic idle = per_second([this] { cluster_.advance(kIdleNs); });
    print("idle, per node and second", idle, shape_.nodes);
    for (const OpKind kind : {OpKind::put, OpKind::get}) {
      // The warm-up wakes quiesced shards and lets the nodes learn their leaders.
      submit(kind, shape_.requests / 2);
      const Traffic busy = per_second([this, kind] { submit(kind, shape_.requests); });
      world_.run_until(world_.now_ns() + kSettleNs, [this] { return unsuccessful_ == 0; });
      if (unsuccessful_ != 0) return std::to_string(unsuccessful_) + " requests failed";
      print(kind == OpKind::put ? "per put" : "per get",
            {busy.messages - idle.messages, busy.bytes - idle.bytes}, shape_.rate);
      next_key_ = 0;
    }
    return cluster_.verdict();
  }

 private:
  static constexpr uint64_t kSettleNs = 15 * kSecondNs;
  static constexpr uint64_t kIdleNs = 20 * kSecondNs;  // two rounds of the placement planner
  static constexpr uint64_t kValueBytes = 100;

  static void print(const char* label, const Traffic& traffic, double divisor) {
    std::printf("%-25s %9.2f %10.0f\n", label, traffic.messages / divisor, traffic.bytes / divisor);
  }

  Traffic total() {
    Traffic sum;
    for (const SimDaemon& daemon : cluster_.daemons()) {
      sum.messages += static_cast<double>(daemon.sent().messages());
      sum.bytes += static_cast<double>(daemon.sent().bytes());
    }
    return sum;
  }

  Traffic per_second(const std::function<void()>& phase) {
    const Traffic before = total();
    const uint64_t begin_ns = world_.now_ns();
    phase();
    const Traffic after = total();
    const double seconds = static_cast<double>(world_.now_ns() - begin_ns) / kSecondNs;
    return {(after.messages - before.messages) / seconds, (after.bytes - before.bytes) / seconds};
  }

  // Sends requests at even intervals, each for the next key and to a random node and loop.
  void submit(OpKind kind, uint32_t count) {
    for (uint32_t i = 0; i < count; ++i) {
      ClientRequest request;
      request.kind = kind;
      request.key = "traffic/" + std::to_string(10'000'000 + next_key_++);
      request.value = 1;  // stored as "v1"
      request.padding = kValueBytes - 2;
      // Also keeps the daemon from turning some puts into transactions.
      request.pipeline_loop = static_cast<uint32_t>(world_.random().below(shape_.loops));
      ++unsuccessful_;
      cluster_.any_daemon().serve(request, [this](const ClientAnswer& answer) {
        if (answer.kind == ClientAnswer::Kind::done && answer.revision != 0) --unsuccessful_;
      });
      cluster_.advance(kSecondNs / shape_.rate);
    }
  }

  const TrafficShape shape_;
  FaultFreeCluster cluster_;
  testkit::SimWorld& world_ = cluster_.world();
  uint32_t next_key_ = 0;
  uint64_t unsuccessful_ = 0;  // in flight or failed
};

}  // namespace

int run_traffic(std::span<char*> arguments) {
  if (arguments.size() == 1 && std::string_view(arguments[0]) == "--help") {
    std::fputs(kTrafficUsage, stdout);
    return 0;
  }
  TrafficShape shape;
  if (!parse_shape(arguments, &shape)) return kExitUsage;
  PluginSet plugins;
  std::string problem;
  std::optional<TrafficRun> run;
  if (load_plugin_set("static", &plugins, &problem))
    problem = run.emplace(shape, plugins).measure();
  std::fflush(stdout);
  if (!problem.empty()) std::fprintf(stderr, "greysim: %s\n", problem.c_str());
  std::_Exit(problem.empty() ? 0 : 1);  // a started SimDaemon must not be destroyed
}

}  // namespace grey::sim

#include "bench/load_run.h"

#include <algorithm>
#include <boost/json.hpp>
#include <csignal>
#include <cstdio>
#include <memory>
#include <utility>

#include "bench/report.h"
#include "bench/workload.h"
#include "change.h"
#include "context.h"
#include "duration.h"
#include "encoding.h"
#include "failure.h"
#include "json_view.h"
#include "progress_line.h"
#include "table.h"
#include "termination.h"
#include "tls/session.h"
#include "verbs/key_preview.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;
using grey::bench::Operation;

constexpr char kKeyPrefix[] = "greyctl-bench/k";
constexpr std::pair<const char*, Operation> kOperations[] = {{"put", Operation::kPut},
                                                             {"get", Operation::kGet},
                                                             {"stale-get", Operation::kStaleGet},
                                                             {"mixed", Operation::kMixed}};

std::atomic<bool> interrupted{false};

// The second time as if nobody had caught it.
void interrupt(int signal_number) {
  interrupted = true;
  std::signal(signal_number, SIG_DFL);
}

std::vector<Operation> operations(Context& context) {
  std::vector<Operation> chosen;
  for (const std::string& word : context.values()) {
    const auto found = std::find_if(std::begin(kOperations), std::end(kOperations),
                                    [&word](const auto& known) { return word == known.first; });
    if (found == std::end(kOperations)) {
      throw Failure(kUsage, "the operation must be put, get, stale-get or mixed, not '" +
                                escape_for_display(word) + "'");
    }
    chosen.push_back(found->second);
  }
  return chosen.empty() ? std::vector{Operation::kPut, Operation::kGet} : chosen;
}

// Who gets load, and what encrypts it.
class Targets {
 public:
  explicit Targets(Context& context) {
    std::vector<Endpoint> found = context.endpoints();
    if (!context.has("endpoint")) {
      const json::value members = parse_document(context.api().get("/v1/cluster/members"));
      std::vector<Endpoint> all;
      for (const json::value& member : array_field(members, "members")) {
        const std::string address = field(member, "api_addr");
        if (address.empty() || field(member, "state") != "active") continue;
        all.push_back(parse_endpoint((found.front().tls ? "https://" : "http://") + address));
      }
      if (!all.empty()) found = std::move(all);
    }
    for (const Endpoint& endpoint : found) add(context, endpoint);
    if (!endpoints_.empty()) return;
    if (was_denied_) throw Failure(kFailed, "no node to benchmark: access was denied");
    throw Failure(kUnreachable, "no reachable node to benchmark");
  }

  const std::vector<grey::bench::Endpoint>& endpoints() const { return endpoints_; }

 private:
  void add(Context& context, const Endpoint& endpoint) {
    grey::bench::Endpoint target;
    target.text = endpoint.authority();
    try {
      // For the sentence about what is wrong.
      Api({endpoint}, context.identity(), std::chrono::seconds(5), context.token())
          .get("/v1/cluster/status");
      if (!target.resolve())
        throw Failure(kUnreachable, endpoint.url() + " does not accept connections");
    } catch (const Failure& failure) {
      context.err() << "greyctl: skipping " << endpoint.url() << ": " << failure.what() << '\n';
      was_denied_ = was_denied_ || failure.is_denial();
      return;
    }
    if (endpoint.tls) {
      sessions_.push_back(std::make_unique<TlsSession>(endpoint, context.identity()));
      target.tls = sessions_.back()->context().native_handle();
    }
    endpoints_.push_back(std::move(target));
  }

  std::vector<std::unique_ptr<TlsSession>> sessions_;
  std::vector<grey::bench::Endpoint> endpoints_;
  bool was_denied_ = false;
};

grey::bench::Options options_of(Context& context, const Targets& targets) {
  grey::bench::Options options;
  const auto duration = parse_duration(context.flag("duration").value_or("10s"));
  if (!duration || duration->count() == 0) {
    throw Failure(kUsage, "--duration must be a duration like 10s or 5m");
  }
  options.endpoints = targets.endpoints();
  options.connections = static_cast<int>(context.number("connections", 64, 1, 10'000));
  options.rate = static_cast<double>(context.number("rate", 0, 1, 10'000'000));
  // They are written and deleted at that rate, too.
  const auto usual_keys =
      options.rate == 0 ? 10'000
                        : std::clamp<uint64_t>(static_cast<uint64_t>(options.rate) * 5, 10, 10'000);
  options.keys = context.number("keys", usual_keys, 1, 1'000'000'000);
  options.value_size = context.number("size", 256, 0, grey::bench::kMaxValueSize);
  options.seconds = std::chrono::duration<double>(*duration).count();
  options.key_prefix = kKeyPrefix;
  options.token = context.token();
  options.seed = static_cast<uint64_t>(grey::bench::now_ns());
  options.failover = true;
  options.pause_seconds = 0.1;  // a cluster in trouble is not to be flooded
  options.stop = &interrupted;
  return options;
}

grey::bench::LoadResult run(Context& context, grey::bench::Options options, Operation operation,
                            const std::string& what) {
  ProgressLine progress(context);
  options.operation = operation;
  options.progress = [&](double part) { progress.show(what, part); };
  return run_load(options);
}

std::string milliseconds(uint64_t nanoseconds) {
  char text[32];
  std::snprintf(text, sizeof text, "%.2f ms", static_cast<double>(nanoseconds) / 1e6);
  return text;
}

// "0", or "17: http_503 16, timeout 1".
std::string errors_text(const grey::bench::Tally& tally) {
  std::string text = std::to_string(tally.errors());
  const char* separator = ": ";
  for (const auto& [kind, count] : tally.errors_by_kind()) {
    text += std::exchange(separator, ", ") + kind + " " + std::to_string(count);
  }
  return text;
}

// One by itself, so that what the cluster refuses is told in its own words.
void write_first_key(Context& context, const grey::bench::Options& options) {
  HttpRequest request;
  request.method = "PUT";
  request.target =
      "/v1/kv/" + grey::bench::key_of(0, kKeyPrefix) + "?" + context.api().timeout_parameter();
  request.body = std::string(options.value_size, '-');
  context.api().call(request);
}

bool has_unanswered(const grey::bench::Tally& tally) {
  const auto& errors = tally.errors_by_kind();
  return errors.contains("timeout") || errors.contains("behind_timeout");
}

// `unanswered`: some write had no answer, and a node that stands still may yet do it.
bool erase(Context& context, const grey::bench::Options& options, bool unanswered) {
  const auto erased = run(context, options, Operation::kErase, "Deleting benchmark keys");
  const bool all = !erased.tally.errors_by_kind().contains("gave_up") && !interrupted;
  if (all && !unanswered) return true;
  context.err() << "greyctl: keys with the prefix greyctl-bench/ "
                << (all ? "may reappear because some writes timed out" : "could not all be deleted")
                << "; once the cluster is healthy, rerun with --keys " << options.keys << '\n';
  return all;
}

int bench(Context& context) {
  const std::vector<Operation> chosen = operations(context);
  const Targets targets(context);
  const grey::bench::Options options = options_of(context, targets);
  const auto check = [&] {
    rehearse_operation(context, "put", grey::bench::key_of(0, kKeyPrefix),
                       {{"value", std::string(options.value_size, '-')}});
    return true;
  };
  if (!approve(context, "write benchmark keys", check)) return kDone;
  write_first_key(context, options);
  on_termination(interrupt);
  std::signal(SIGPIPE, SIG_IGN);  // a connection that breaks, of which TLS does not keep the signal

  const auto prepared = run(context, options, Operation::kLoad, "Writing benchmark keys");
  if (prepared.tally.operations_total() == 0 && !interrupted) {
    throw Failure(kFailed, "no key could be written: " + errors_text(prepared.tally) +
                               "; check greyctl cluster status");
  }
  Table table({"OPERATION", "PER SECOND", "P50", "P99", "P99.9", "GAP", "ERRORS"});
  std::string results;  // JSON
  bool worked = true;
  bool unanswered = has_unanswered(prepared.tally);
  for (const Operation operation : chosen) {
    if (interrupted) break;
    const std::string name = grey::bench::operation_name(operation);
    const auto result = run(context, options, operation, "Measuring " + name);
    unanswered = unanswered || has_unanswered(result.tally);
    if (interrupted) break;
    grey::bench::Options told = options;
    told.operation = operation;
    results +=
        (results.empty() ? "" : ",") + grey::bench::json_line({told, result.tally, result.seconds,
                                                               result.client_cpu_ns, "greyctl"});
    const grey::bench::Histogram& latency = result.tally.latency_ns();
    const double rate = static_cast<double>(result.tally.operations()) / result.seconds;
    table.add_row({name, std::to_string(static_cast<uint64_t>(rate)),
                   milliseconds(latency.quantile(0.5)), milliseconds(latency.quantile(0.99)),
                   milliseconds(latency.quantile(0.999)),
                   milliseconds(static_cast<uint64_t>(result.tally.longest_gap_ns())),
                   errors_text(result.tally)});
    worked = worked && result.tally.operations() != 0;
  }
  const bool ended_early = interrupted.exchange(false);
  if (!context.has("keep")) worked = erase(context, options, unanswered) && worked;
  if (context.json()) {
    context.out() << "{\"results\":[" << results << "]}\n";
  } else if (!results.empty()) {
    table.print(context.out(), context.colour());
  }
  if (ended_early) throw Failure(kFailed, "interrupted");
  return worked ? kDone : kFailed;
}

}  // namespace

Command bench_command() {
  return {
      .words = {"bench"},
      .arguments = "[put|get|stale-get|mixed]...",
      .min_arguments = 0,
      .max_arguments = 8,
      .choices = {.words = {"put", "get", "stale-get", "mixed"}, .is_repeated = true},
      .summary = "Measure the cluster's throughput and latency",
      .details =
          "Spreads connections over all members, or over the --endpoint nodes. Keys with\n"
          "the prefix greyctl-bench/ are written first and deleted at the end, even after\n"
          "Ctrl-C. Without --rate, each connection keeps one request in flight (closed\n"
          "loop). With --rate, requests follow a fixed schedule and latency includes\n"
          "queueing time (open loop). Latencies cover successful requests; GAP is the\n"
          "longest time without one. The default operations are put and get; mixed is 90%\n"
          "gets and 10% puts. -o json prints more statistics.\n"
          "With access control enabled, the caller needs only a role with\n"
          "--read greyctl-bench/ --write greyctl-bench/ --cluster read.",
      .flags = {{.name = "connections", .value = "N", .help = "concurrent clients (default: 64)"},
                {.name = "rate", .value = "N", .help = "requests per second (default: unlimited)"},
                {.name = "duration", .value = "TIME", .help = "time per operation (default: 10s)"},
                {.name = "keys",
                 .value = "N",
                 .help = "number of keys (default: 10000, or\n"
                         "fewer with --rate)"},
                {.name = "size", .value = "BYTES", .help = "value size (default: 256)"},
                {.name = "keep",
                 .value = "",
                 .help = "keep the keys; the next run without\n"
                         "--keep deletes them"}},
      .examples = {{"greyctl bench", "measure maximum throughput"},
                   {"greyctl bench mixed --rate 2000 --duration 1m",
                    "measure latency at a fixed rate"}},
      .run = bench};
}

}  // namespace greyctl

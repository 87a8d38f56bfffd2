#include <algorithm>
#include <vector>

#include "grey/glue/memory_share.h"
#include "observed_node.h"
#include "protections.h"

namespace grey::testkit::api {
namespace {

constexpr size_t kValueBytes = 512 << 10;
constexpr uint64_t kNoticeableBytes = 32 << 10;
// In multiples of the budget. Small holders and one overdraft may legitimately exceed it.
constexpr uint64_t kToleratedBudgets = 4;
constexpr uint64_t kOfferedBudgets = 6;
constexpr uint64_t kLargestBudgetBytes = 64 << 20;
constexpr int kSettlePolls = 10;

Job with_default_limits(Job job) {
  job.settings.erase("buffer_limit");
  job.settings.erase("max_connections");
  return job;
}

// A node that stores one large value, and the clients that stall on it.
class MemoryTrial {
 public:
  explicit MemoryTrial(const Job& job)
      : node(with_default_limits(job)),
        notes_(job.notes),
        budget_bytes_(node.metric("grey_client_memory_limit_bytes")),
        unfinished_(expand(job.samples.write, "", kValueBytes)) {
    if (budget_bytes_ > kLargestBudgetBytes) {
      notes_->skip("a memory budget of " + size_text(budget_bytes_) +
                   " is too large to exhaust; derive the plugin's share from runtime.memory");
    }
    if (unfinished_.empty()) {
      notes_->skip("the sample write cannot encode a value of " + size_text(kValueBytes));
    }
    const uint64_t served = node.results("ok");
    node.connect().send(unfinished_);
    if (!node.within(job.patience_ms, [&] { return node.results("ok") > served; })) {
      notes_->skip("the plugin did not store a value of " + size_text(kValueBytes));
    }
    expect_release();
    unfinished_.resize(kValueBytes - 1);
  }

  // So many large values exceed the budget by far.
  uint64_t excessive_values() const { return kOfferedBudgets * budget_bytes_ / kValueBytes; }

  uint64_t used_bytes() { return node.metric("grey_client_memory_bytes"); }

  // Whether `condition` comes to hold soon. This counts round trips through greyd's event loop
  // instead of time, so that a node that gets no CPU is not mistaken for one that has settled.
  bool happens_soon(const Condition& condition) {
    int polls = 0;
    bool holds = false;
    const auto is_decided = [&] {
      node.administer("/readyz");
      holds = condition();
      return holds || ++polls > kSettlePolls;
    };
    while (!node.within(1000, is_decided)) continue;
    return holds;
  }

  void expect_bounded(const std::string& what, const std::string& advice) {
    const uint64_t used = used_bytes();
    if (used <= kToleratedBudgets * budget_bytes_) return;
    notes_->wrong(what + " hold " + size_text(used) + " of a memory budget of " +
                  size_text(budget_bytes_) + "; " + advice);
  }

  void expect_release() {
    uploads_.clear();
    node.disconnect_all();
    node.expect([&] { return used_bytes() < kNoticeableBytes; },
                "grey_client_memory_bytes did not fall after all clients had disconnected");
  }

  // Returns a client that has sent most of a large write.
  Connection& stall_one() {
    Connection& client = node.connect();
    client.send(unfinished_);
    node.expect([&] { return used_bytes() >= unfinished_.size() / 2; },
                "an unfinished request of " + size_text(kValueBytes) +
                    " is missing from grey_client_memory_bytes; see grey/client_memory.h");
    return client;
  }

  void add_uploads(uint64_t count) {
    for (uint64_t i = 0; i < count; ++i) uploads_.push_back(&node.connect());
  }
  void continue_uploads() {
    for (Connection* client : uploads_) client->upload(unfinished_);
  }

  ObservedNode node;

 private:
  Notes* const notes_;
  const uint64_t budget_bytes_;
  std::string unfinished_;
  std::vector<Connection*> uploads_;
};

}  // namespace

void check_request_memory(const Job& job) {
  require_sample(job, job.samples.write, "write");
  MemoryTrial trial(job);
  trial.stall_one();
  trial.expect_release();
  trial.add_uploads(trial.excessive_values());
  uint64_t peak = 0;
  const auto grows = [&] {
    trial.continue_uploads();
    trial.expect_bounded("unfinished requests", "reserve memory before reading a large request");
    const uint64_t before = std::exchange(peak, std::max(peak, trial.used_bytes()));
    return peak > before;
  };
  while (trial.happens_soon(grows)) continue;
  trial.expect_release();
  trial.node.end();
}

void check_response_memory(const Job& job) {
  require_sample(job, job.samples.write, "write");
  require_sample(job, job.samples.read, "read");
  MemoryTrial trial(job);
  std::string pipeline;
  for (uint64_t i = 0; i < trial.excessive_values(); ++i) pipeline += expand(job.samples.read);
  Connection& client = trial.node.connect();
  client.send(pipeline);
  // The service charges a result while it is in flight, so only a steady figure is the plugin's.
  const auto is_charged = [&] {
    const uint64_t served = trial.node.results("ok");
    const bool changes = trial.happens_soon([&] {
      trial.expect_bounded("one client's unread responses", "start no request while it is blocked");
      return trial.used_bytes() < kNoticeableBytes || trial.node.results("ok") != served;
    });
    return !changes || client.is_closed();
  };
  trial.node.expect(is_charged,
                    "unread responses are missing from grey_client_memory_bytes; "
                    "report the stream's unsent bytes to its ConnectionMemory");
  trial.expect_release();
  trial.node.end();
}

void check_eviction(const Job& job) {
  require_sample(job, job.samples.write, "write");
  MemoryTrial trial(job);
  const Connection& stalled = trial.stall_one();
  trial.add_uploads(trial.excessive_values() / 3);
  const auto is_evicted = [&] {
    trial.continue_uploads();
    return stalled.is_closed();
  };
  // New clients replace those whose wait has timed out.
  trial.node.retry([&] { trial.add_uploads(2); }, is_evicted,
                   "a stalled client kept its memory while others needed it; disconnect it when "
                   "ConnectionMemory::starves_others() returns 1");
  trial.node.end();
}

void check_connection_limit(const Job& job) {
  constexpr int kLimit = 8, kClients = 40;
  if (!has_option(job, "max_connections", "integer")) {
    job.notes->skip("the plugin has no integer option max_connections");
  }
  Job limited = job;
  limited.settings["max_connections"] = std::to_string(kLimit);
  GreydRun greyd(limited, {.with_http = false, .config = "storage: {shards: 1}\n"});
  if (greyd.address().empty()) job.notes->skip("the plugin's address() is empty");
  std::list<Connection> clients;
  for (int i = 0; i < kClients; ++i) clients.emplace_back(greyd.address(), job.patience_ms);
  const auto open = [&] {
    return std::count_if(clients.begin(), clients.end(),
                         [](const Connection& client) { return !client.is_closed(); });
  };
  if (!greyd.poll_until([&] { return open() <= kLimit; }, job.patience_ms)) {
    job.notes->wrong(std::to_string(open()) +
                     " connections stay open with max_connections=" + std::to_string(kLimit));
  }
  clients.clear();
  greyd.end();
}

}  // namespace grey::testkit::api

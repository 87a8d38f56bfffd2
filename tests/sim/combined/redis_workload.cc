#include "combined/redis_workload.h"

#include <array>
#include <memory>

#include "grey/glue/mark.h"

namespace grey::sim {
namespace {

// ChangeWorkload writes the first three too.
constexpr std::array kRedisKeys{"a/1", "a/{t}1", "b:1", "a/r1", "a/r2", "a/r3", "b:r"};
constexpr char kRedisCounter[] = "a/count";
constexpr uint64_t kShortPipeline = 16;

constexpr char kSwapScript[] =
    "local old = redis.call('GET', KEYS[1]) redis.call('SET', KEYS[1], ARGV[1]) return old";
constexpr char kPairScript[] = "return redis.call('MSET', KEYS[1], ARGV[1], KEYS[2], ARGV[2])";
constexpr char kCountScript[] =
    "local n = (redis.call('GET', KEYS[1]) or 0) + 1 redis.call('SET', KEYS[1], n) return n";

RedisWrite::Outcome outcome_of_reply(const std::string& reply) {
  if (reply.empty() || reply.starts_with("-UNCERTAIN")) return RedisWrite::Outcome::unknown;
  return reply.front() == '-' ? RedisWrite::Outcome::refused : RedisWrite::Outcome::acknowledged;
}

}  // namespace

RedisWorkload::RedisWorkload(SimCluster* cluster, const ChangeObserver* truth)
    : cluster_(cluster), truth_(truth), random_(cluster->world().random().branch()) {}

void RedisWorkload::set_checking(bool checking) {
  checking_ = checking;
  ++generation_;
  history_ = {};
  acknowledged_.clear();
  counts_.clear();
}

void RedisWorkload::step() {
  const auto pipeline = std::make_shared<Pipeline>();
  pipeline->acknowledged = acknowledged_;
  pipeline->is_long = random_.chance(5);
  const uint64_t length = pipeline->is_long ? kShortPipeline + 8 : random_.between(1, 6);
  for (uint64_t i = 0; i < length; ++i) add_command(pipeline.get());
  ++in_flight_;
  const auto replied = [this, pipeline, generation = generation_](RedisReplies replies) {
    --in_flight_;
    replies.resize(pipeline->commands.size());
    for (size_t i = 0; i < replies.size(); ++i) {
      std::string line = "client: Redis";
      for (const std::string& word : pipeline->commands[i]) line += " " + word.substr(0, 12);
      cluster_->trace(line + ": " + replies[i].substr(0, replies[i].find('\r')));
    }
    if (!checking_ || generation != generation_) return;
    for (const auto& [index, record] : pipeline->recorders) record(replies[index]);
  };
  send_redis_pipeline(cluster_, &random_, pipeline->commands, replied);
}

// A long pipeline is a bulk load.
void RedisWorkload::add_command(Pipeline* pipeline) {
  const uint64_t dice = pipeline->is_long ? 99 : random_.below(100);
  const std::string key = kRedisKeys.at(random_.below(kRedisKeys.size()));
  if (dice < 10) return add_transaction(pipeline);
  if (dice < 25) return add_increment(pipeline);
  if (dice < 45) return add_read(pipeline, key);
  const std::string value = next_value();
  RedisCommand command{"SET", key, value};
  if (dice < 60) {
    command = {"EVAL", kSwapScript, "1", key, value};
  } else if (dice < 70) {
    command.insert(command.end(), {"PX", std::to_string(random_.between(1, 500))});
  }
  pipeline->commands.push_back(command);
  // A script can share its commit with those of other clients.
  expect_write(pipeline, key, {.value = value, .may_lock = pipeline->is_long || dice < 60});
}

void RedisWorkload::add_transaction(Pipeline* pipeline) {
  const uint64_t index = random_.below(kRedisKeys.size() - 1);
  const std::array<std::string, 2> keys{kRedisKeys.at(index), kRedisKeys.at(index + 1)};
  const std::array values{next_value(), next_value()};
  std::vector<RedisCommand>& commands = pipeline->commands;
  if (random_.chance(50)) {
    commands.push_back({"EVAL", kPairScript, "2", keys[0], keys[1], values[0], values[1]});
  } else {
    commands.push_back({"MULTI"});
    commands.push_back({"SET", keys[0], values[0]});
    commands.push_back({"SET", keys[1], values[1]});
    commands.push_back({"EXEC"});
  }
  expect_write(pipeline, keys[0], {.value = values[0], .may_lock = true, .partner = values[1]});
  expect_write(pipeline, keys[1], {.value = values[1], .may_lock = true, .partner = values[0]});
}

void RedisWorkload::add_read(Pipeline* pipeline, const std::string& key) {
  pipeline->recorders.emplace(pipeline->commands.size(), [=, this](const std::string& reply) {
    if (!reply.starts_with('$') || reply.starts_with("$-1")) return;
    const size_t start = reply.find('\n') + 1;
    GREY_MARK("sim: combined: a Redis read is checked");
    history_.reads.push_back(
        {reply.substr(start, reply.size() - start - 2), pipeline->acknowledged[key]});
  });
  pipeline->commands.push_back({"GET", key});
}

void RedisWorkload::add_increment(Pipeline* pipeline) {
  pipeline->recorders.emplace(pipeline->commands.size(), [this](const std::string& reply) {
    if (!reply.starts_with(':') || counts_.insert(reply).second) return;
    cluster_->fail("not serializable: two Redis increments returned " + reply.substr(1));
  });
  RedisCommand command{"EVAL", kCountScript, "1", kRedisCounter};
  if (random_.chance(50)) command = {"INCRBY", kRedisCounter, "1"};
  pipeline->commands.push_back(command);
}

void RedisWorkload::expect_write(Pipeline* pipeline, const std::string& key,
                                 const RedisWrite& write) {
  const uint64_t watched_since = truth_->watched_since(key);
  pipeline->recorders.emplace(pipeline->commands.size() - 1, [=, this](const std::string& reply) {
    RedisWrite& recorded = history_.writes.emplace_back(write);
    recorded.outcome = outcome_of_reply(reply);
    recorded.watched = watched_since != 0 && truth_->watched_since(key) == watched_since;
    recorded.after = pipeline->acknowledged[key];
    if (recorded.outcome != RedisWrite::Outcome::acknowledged) return;
    if (recorded.watched) GREY_MARK("sim: combined: a watched key is written through Redis");
    acknowledged_[key] = pipeline->acknowledged[key] = write.value;
  });
}

}  // namespace grey::sim

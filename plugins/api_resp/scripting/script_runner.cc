#include "scripting/script_runner.h"

#include <algorithm>
#include <utility>

#include "command.h"
#include "command_keys.h"
#include "databases.h"
#include "scripting/script_cache.h"
#include "words.h"

namespace grey::resp {
namespace {

// After it has met a key that was not read, a script runs on for so long to reveal more of them.
constexpr uint64_t kSpeculativeSteps = 100'000;
constexpr uint64_t kCompileLimitNs = 100'000'000;

}  // namespace

std::string overflow_error(const Settings& settings) {
  return "ERR a script or computed command is limited to " + std::to_string(kMaxOverlayKeys) +
         " keys, " + std::to_string(kMaxTxnParts) + " messages and " +
         std::to_string(2 * settings.value_bytes) +
         " bytes of writes or replies; nothing was written";
}

void ScriptRunner::set_time_limit(uint64_t limit_ns) {
  limit_ns_ = limit_ns;
  used_ns_ = 0;
}

Interpreter& ScriptRunner::interpreter() {
  const Settings& settings = context_->settings;
  if (!interpreter_) {
    Interpreter::Limits limits{settings.script_memory_bytes, settings.most_bytes};
    if (length_ == RunLength::short_run) {
      limits.memory_bytes = std::min(limits.memory_bytes, kShortScriptHeapBytes);
      limits.reply_bytes = std::min(limits.reply_bytes, kShortReplyBytes);
    }
    interpreter_ = std::make_unique<Interpreter>(limits);
  }
  return *interpreter_;
}

std::string ScriptRunner::check(const Script& script) {
  set_time_limit(kCompileLimitNs);
  polled_ns_ = context_->host->clock()->monotonic_ns();
  return interpreter().check(script, this);
}

void ScriptRunner::run(const ScriptCommand& command, Overlay* overlay, Reply* reply) {
  command_ = &command;
  overlay_ = overlay;
  informed_steps_ = 0;
  polled_ns_ = context_->host->clock()->monotonic_ns();
  Overlay::Effects before = overlay->checkpoint();
  const std::span<const Buffer> rest = std::span(command.words).subspan(3);
  const ScriptCall script{command.script.get(), rest.first(command.key_count),
                          rest.subspan(command.key_count), command.seed};
  const ScriptEnd end = timed_out() ? ScriptEnd::stopped : interpreter().run(script, this, reply);
  if (end == ScriptEnd::too_large) ran_out_of_memory_ = true;
  // A script whose short run was cut off may turn out not to compile.
  const bool will_repeat = end == ScriptEnd::too_large && length_ == RunLength::short_run;
  if (end != ScriptEnd::invalid && !will_repeat && command.is_new)
    context_->scripts->add(command.script);
  if (end == ScriptEnd::stopped) reply->error(why_stopped());
  if (end != ScriptEnd::replied) overlay->restore(std::move(before));
}

std::string ScriptRunner::why_stopped() const {
  if (context_->stopping) return "LOADING the node is stopping; the script wrote nothing";
  if (!timed_out()) return overflow_error(context_->settings);
  return "ERR the script exceeded its time limit of " + std::to_string(limit_ns_ / 1'000'000) +
         " ms (plugins.options.resp.script_timeout); it wrote nothing";
}

// One long pause between two polls is more likely the process's than the script's.
bool ScriptRunner::should_stop(uint64_t steps) {
  const uint64_t now_ns = context_->host->clock()->monotonic_ns();
  used_ns_ += std::min(now_ns - std::exchange(polled_ns_, now_ns), limit_ns_ / 4);
  if (timed_out() || context_->stopping) return true;
  if (!overlay_) return false;
  if (overlay_->unread_keys().empty()) informed_steps_ = steps;
  return steps - informed_steps_ > kSpeculativeSteps || overlay_->overflows() ||
         overlay_->unlisted_pattern();
}

void ScriptRunner::list_keys(std::string_view pattern, Reply* reply) {
  if (pattern.size() > kMostPattern) {
    return reply->error("ERR pattern exceeds " + std::to_string(kMostPattern) + " bytes");
  }
  const uint32_t database = command_->database;
  const size_t prefix_bytes = database_prefix(database).size();
  const Glob glob(pattern);
  const auto is_listed = [&](std::string_view key) {
    const uint32_t owner = database_of(key);
    return (context_->databases->is_reserved(owner) ? owner : 0) == database &&
           overlay_->charge_work(key.size() * Overlay::kBytesPerMatchStep) &&
           glob.matches(key.substr(prefix_bytes));
  };
  const std::vector<std::string> keys = overlay_->list({database, std::string(pattern)}, is_listed);
  reply->array(keys.size());
  for (const std::string& key : keys) reply->bulk(std::string_view(key).substr(prefix_bytes));
}

void ScriptRunner::call(const Arguments& words, Reply* reply) {
  const Command* command = find_command(lower_case(words[0].text()));
  if (!command) return reply->error("ERR Unknown Redis command called from script");
  if (!command->takes(words.size())) {
    return reply->error("ERR Wrong number of args calling Redis command from script");
  }
  const bool publishes = command->name == "publish";
  if (command->name == "keys") return list_keys(words[1].text(), reply);
  if (!command->plan && !publishes) {
    return reply->error("ERR This Redis command is not allowed from script");
  }
  if (command->writes && command_->read_only) {
    return reply->error("ERR Write commands are not allowed from read-only scripts.");
  }
  if (publishes) return overlay_->run(plan_publish(context_, words, command_->may_publish), reply);
  if (!context_->databases->is_reserved(destination_database(*command, words).value_or(0))) {
    return reply->error("ERR a script can only copy to a database that has been selected before");
  }
  overlay_->run(plan_in_database(*command, words, command_->database, overlay_->now_ms()), reply);
}

}  // namespace grey::resp

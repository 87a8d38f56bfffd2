// Runs Lua scripts on an overlay, within a time limit.
#ifndef GREY_PLUGINS_API_RESP_SCRIPT_RUNNER_H_
#define GREY_PLUGINS_API_RESP_SCRIPT_RUNNER_H_

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "context.h"
#include "lua/interpreter.h"
#include "optimistic/overlay.h"
#include "scripting/script.h"

namespace grey::resp {

// EVAL and its relatives, once the script is known.
struct ScriptCommand {
  std::shared_ptr<const Script> script;
  Arguments words;  // the name, the script, the number of keys, the keys and the arguments
  size_t key_count = 0;
  uint32_t database = 0;
  bool is_new = false;  // not in the cache yet
  bool read_only = false;
  bool may_publish = false;
  uint64_t seed = 0;  // so that it chooses the same keys when it runs again
};

// Several short runs are in progress at a time, so they get little memory. A run that exceeds a
// limit of a short one is repeated as a long run, of which a node has one at a time.
enum class RunLength : uint8_t { short_run, long_run };
inline constexpr uint64_t kShortScriptHeapBytes = 4 << 20;
inline constexpr uint64_t kShortReplyBytes = 4 << 20;

// On one worker thread.
class ScriptRunner final : private ScriptHost {
 public:
  ScriptRunner(Context* context, RunLength length) : context_(context), length_(length) {}

  // The scripts that follow share `limit_ns`.
  void set_time_limit(uint64_t limit_ns);
  bool timed_out() const { return used_ns_ > limit_ns_; }
  // Whether a script has exceeded the limit on its heap or its reply.
  bool ran_out_of_memory() const { return ran_out_of_memory_; }
  // Returns the error of a script that does not compile, or nothing.
  std::string check(const Script& script);
  // A script that exceeds a limit gets an error and leaves no effects.
  void run(const ScriptCommand& command, Overlay* overlay, Reply* reply);

 private:
  void call(const Arguments& words, Reply* reply) override;
  bool should_stop(uint64_t steps) override;
  Interpreter& interpreter();
  void list_keys(std::string_view pattern, Reply* reply);
  std::string why_stopped() const;

  Context* const context_;
  const RunLength length_;
  bool ran_out_of_memory_ = false;
  std::unique_ptr<Interpreter> interpreter_;  // made for the first script
  const ScriptCommand* command_ = nullptr;
  Overlay* overlay_ = nullptr;
  uint64_t limit_ns_ = 0;
  uint64_t used_ns_ = 0;
  uint64_t polled_ns_ = 0;
  uint64_t informed_steps_ = 0;  // up to which the script has seen only keys that were read
};

// The error for commands whose effects do not fit one transaction.
std::string overflow_error(const Settings& settings);

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_SCRIPT_RUNNER_H_

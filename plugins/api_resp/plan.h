// What a command asks of the store, and how it answers. Made from its words alone, so that
// transactions can put several together, and tests need no store.
#ifndef GREY_PLUGINS_API_RESP_PLAN_H_
#define GREY_PLUGINS_API_RESP_PLAN_H_

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/kv_txn.h"
#include "reply.h"

namespace grey::resp {

class Overlay;

struct Condition {
  KvCompareKind kind = KvCompareKind::exists;
  Buffer key;
  Buffer value = {};      // for value_is
  uint64_t revision = 0;  // for revision_is
};

struct Step {
  KvTxnVerb verb = KvTxnVerb::get;
  Buffer key;
  Buffer value = {};
  uint32_t flags = 0;
  uint64_t ttl_ms = 0;
  uint64_t until_ms = 0;  // instead of that: by the wall clock, when it is done

  uint64_t ttl_at(uint64_t now_ms) const {
    if (until_ms == 0) return ttl_ms;
    return until_ms > now_ms ? until_ms - now_ms : 1;
  }
};

// What came of a step.
struct Outcome {
  KvCode code = KvCode::ok;
  uint64_t revision = 0;
  uint64_t ttl_ms = 0;  // 0: it stays
  Buffer value = {};

  bool ok() const { return code == KvCode::ok; }
};

struct Plan {
  // Answers by the outcomes of the steps; there are none when the conditions did not hold.
  using Tell = std::function<void(std::span<const Outcome>, Reply*)>;

  std::vector<Condition> conditions;  // all must hold, or no step is done
  std::vector<Step> steps;
  bool together = false;  // in one moment, else each by itself
  Tell tell;
  bool tells_values = true;   // else they are not kept
  bool tells_faults = false;  // `tell` looks itself at what could not be done
  // The first step reads what the others change: they are done only if that has not changed since.
  // So a value is never gone before it is here. Not so within a transaction.
  bool reads_first = false;
  bool may_split = false;  // `together` if possible, and otherwise step by step

  bool examines_value = false;  // its one step reads a value, of which the reply shows little
  bool scans_value = false;     // and `tell` may go through all of it

  // Instead of all the above: a function of the keys' current state. It may run several times and
  // on any thread, and only the last run's reply and changes count.
  using Compute = std::function<void(Overlay*, Reply*)>;
  Compute compute = {};
  std::vector<Buffer> inputs = {};  // the keys that `compute` is expected to use
  bool runs_script = false;
  bool only_reads = false;  // of `compute`

  bool writes() const;
  // Every key that it is known to use, possibly more than once.
  std::vector<Buffer> keys() const;

  // The answer. `outcomes`: of all steps, or none. `beside_writes`: the plan is part of a committed
  // transaction that writes.
  void answer(std::span<const Outcome> outcomes, Reply* reply, bool beside_writes = false) const;
};

// What Redis says, and clients look for.
inline constexpr std::string_view kSyntax = "ERR syntax error";
inline constexpr std::string_view kNotWhole = "ERR value is not an integer or out of range";

// Answers that need no store. An error begins with its code.
Plan saying(std::function<void(Reply*)> say);
Plan refusal(std::string_view error);
// For a command such as GETBIT.
Plan examining_value(const Buffer& key, Plan::Tell tell);
Plan computing(std::vector<Buffer> inputs, Plan::Compute compute);

// For what the service refused, in the words that clients know: those for which they try again, and
// those for which they do not.
std::string error_text(KvCode code, const char* message);

// A request that the service refused.
struct StoreError {
  StoreError(KvCode cause, const char* message) : code(cause), text(error_text(cause, message)) {}

  KvCode code;
  std::string text;  // for the client
};

// Whether a step ended as its flags and the key's absence let it.
bool is_expected(KvCode code);

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_PLAN_H_

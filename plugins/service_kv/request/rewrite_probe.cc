#include "request/rewrite_probe.h"

#include <set>
#include <string_view>
#include <utility>

#include "request/txn_read.h"

namespace grey::kv {
namespace {

constexpr uint64_t kProbeTimeoutNs = 500'000'000;

std::set<std::string_view> rewritten_keys(const Operation& write) {
  std::set<std::string_view> keys;
  TxnPart part;
  if (write.kind != OperationKind::txn && write.kind != OperationKind::txn_step) return keys;
  if (!decode_program(write.payload.view(), &part)) return keys;
  for (const auto* branch : {&part.program.then, &part.program.otherwise}) {
    for (const TxnOperation& each : *branch) {
      if (verb_traits(each.verb).rewrites_value) keys.insert(text_of(each.key));
    }
  }
  return keys;
}

}  // namespace

bool rewrites_values(const Operation& write) {
  return !rewritten_keys(write).empty();
}

// A read without an allowance returns only its size. Repeating it for unchanged large values does
// not read the engine.
void probe_rewrite(InternalCalls* calls, const Operation& write,
                   std::function<void(uint64_t)> done) {
  TxnReadRequest read;
  for (const std::string_view key : rewritten_keys(write)) {
    read.program.then.push_back({TxnVerb::get, view_of(key)});
  }
  InternalCall call{OperationKind::txn_read, write.group, encode_txn_read(read),
                    calls->loop()->now_ns() + kProbeTimeoutNs};
  call.allowance_bytes = 0;
  call.consistency = KvConsistency::stale;
  calls->call(std::move(call), [done = std::move(done)](const Operation& reply) {
    if (reply.code == kResultWithheld) return done(reply.read().withheld_bytes);
    done(reply.code == KvCode::ok ? reply.value.size() : kUnknownRewriteBytes);
  });
}

}  // namespace grey::kv

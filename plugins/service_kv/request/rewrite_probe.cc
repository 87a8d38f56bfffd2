#include "request/rewrite_probe.h"

#include <algorithm>
#include <utility>

#include "shard/txn_steps.h"

namespace grey::kv {
namespace {

constexpr uint32_t kProbedKeysAtATime = 16;

}  // namespace

std::vector<ByteView> rewritten_keys(ByteView command) {
  std::vector<ByteView> keys;
  TxnPart part;
  if (!decode_program(command, &part)) return keys;
  for (const auto* branch : {&part.program.then, &part.program.otherwise}) {
    for (const TxnOperation& each : *branch) {
      if (each.verb == TxnVerb::append || each.verb == TxnVerb::touch) keys.push_back(each.key);
    }
  }
  const auto text = [](ByteView key) { return text_of(key); };
  std::ranges::sort(keys, {}, text);
  keys.erase(std::ranges::unique(keys, {}, text).begin(), keys.end());
  return keys;
}

RewriteProbe::RewriteProbe(InternalCalls* calls, const Operation& write,
                           std::function<void()> ended)
    : calls_(calls),
      command_(write.payload),
      group_(write.group),
      deadline_ns_(write.deadline_ns),
      ended_(std::move(ended)),
      unread_keys_(rewritten_keys(command_.view())) {}

std::shared_ptr<RewriteProbe> RewriteProbe::start(InternalCalls* calls, const Operation& write,
                                                  std::function<void()> ended) {
  auto probe = std::make_shared<RewriteProbe>(calls, write, std::move(ended));
  while (!probe->unread_keys_.empty() && probe->reading_ < kProbedKeysAtATime) probe->read_next();
  return probe;
}

// A get without an allowance returns only the size, and a repeated one does not read the engine.
void RewriteProbe::read_next() {
  const auto measured = [self = shared_from_this()](const Operation& get) {
    if (get.code == kResultWithheld) self->bytes_ += get.revision;
    --self->reading_;
    const bool is_wanted =
        !self->calls_->stopping() && self->calls_->loop()->now_ns() < self->deadline_ns_;
    if (is_wanted && !self->unread_keys_.empty()) self->read_next();
    if (self->has_ended()) self->ended_();
  };
  InternalCall call{OperationKind::get, group_, data_key(unread_keys_.back()), deadline_ns_};
  call.allowance_bytes = 0;
  call.consistency = KvConsistency::stale;
  unread_keys_.pop_back();
  ++reading_;
  calls_->call(std::move(call), measured);
}

}  // namespace grey::kv

#include "optimistic/overlay.h"

#include <algorithm>
#include <cstring>
#include <limits>
#include <utility>

#include "grey/common/txn_verbs.h"
#include "words.h"

namespace grey::resp {
namespace {

// Commands use no other kinds; those of WATCH are checked by the store.
bool is_met(const Condition& condition, const std::optional<KeyValue>& value) {
  if (condition.kind == KvCompareKind::missing) return !value;
  return value && (condition.kind != KvCompareKind::value_is ||
                   value->bytes.text() == condition.value.text());
}

bool flags_allow(uint32_t flags, uint64_t ttl_ms, const std::optional<KeyValue>& old) {
  constexpr uint64_t kNever = std::numeric_limits<uint64_t>::max();
  const uint64_t current = old && old->ttl_ms != 0 ? old->ttl_ms : kNever;
  const uint64_t wanted = ttl_ms != 0 ? ttl_ms : kNever;
  const uint32_t satisfied = kKeepTtl | (old ? kOnlyIfPresent : kOnlyIfMissing) |
                             (current == kNever ? kOnlyIfLasting : kOnlyIfExpiring) |
                             (wanted > current ? kOnlyIfLater : 0U) |
                             (wanted < current ? kOnlyIfSooner : 0U);
  return (flags & ~satisfied) == 0;
}

// Sets the new value of an add or an append, and returns its result.
Outcome modify(const Step& step, const std::optional<KeyValue>& old, Overlay* overlay,
               Buffer* value) {
  if (step.verb == KvTxnVerb::append) {
    const std::string_view head = old ? old->bytes.text() : "";
    const uint64_t size = head.size() + step.value.size();
    if (size > overlay->max_value_bytes() || !overlay->charge_work(size))
      return {KvCode::too_large};
    *value = Buffer::allocate(size);
    std::ranges::copy(step.value.text(), std::ranges::copy(head, value->mutable_data()).out);
    return {.value = Buffer::copy_of(std::to_string(value->size()))};
  }
  if (old) overlay->charge_work(old->bytes.size());
  std::optional<int64_t> number = old ? parse_whole(old->bytes.text()) : 0;
  if (!number) return {KvCode::bad_request};
  int64_t increment = 0;
  std::memcpy(&increment, step.value.data(), sizeof(increment));
  if (__builtin_add_overflow(*number, increment, &*number)) return {KvCode::too_large};
  *value = Buffer::copy_of(std::to_string(*number));
  return {.value = *value};
}

// As grey/kv_txn.h specifies it.
Outcome perform(const Step& step, Overlay* overlay) {
  const std::optional<KeyValue> old = overlay->get(step.key);
  if (step.verb == KvTxnVerb::get && old) return {.ttl_ms = old->ttl_ms, .value = old->bytes};
  const bool creates = txn_verb_traits(step.verb).stores_value;
  if (!old && !creates) return {KvCode::not_found};
  const uint64_t ttl_ms = step.ttl_at(overlay->now_ms());
  if (!flags_allow(step.flags, ttl_ms, old)) return {KvCode::condition_failed};
  if (!creates) {
    step.verb == KvTxnVerb::erase ? overlay->erase(step.key) : overlay->set_ttl(step.key, ttl_ms);
    return {};
  }
  Buffer value = step.value;
  Outcome outcome;
  if (step.verb != KvTxnVerb::put) outcome = modify(step, old, overlay, &value);
  if (!outcome.ok()) return outcome;
  if (old && (step.flags & kKeepTtl) != 0) {
    overlay->put_keeping_ttl(step.key, std::move(value));
  } else {
    overlay->put(step.key, std::move(value), ttl_ms);
  }
  return outcome;
}

}  // namespace

bool Overlay::charge_work(uint64_t bytes) {
  exceeds_work_limit_ = exceeds_work_limit_ || bytes > work_left_bytes_;
  if (!exceeds_work_limit_) work_left_bytes_ -= bytes;
  return !exceeds_work_limit_;
}

std::optional<KeyValue> Overlay::get(const Buffer& key) {
  if (const auto found = effects_.changes.find(key.text()); found != effects_.changes.end()) {
    return found->second.value;
  }
  if (const auto found = snapshot_->keys.find(key.text()); found != snapshot_->keys.end()) {
    if (unread_.empty()) used_.insert(found->first);
    return found->second.value;
  }
  if (unread_.size() < kMaxOverlayKeys && std::ranges::find(unread_, key.text()) == unread_.end()) {
    unread_.emplace_back(key.text());
  }
  return std::nullopt;
}

std::vector<std::string> Overlay::list(const KeyPattern& pattern,
                                       const std::function<bool(std::string_view)>& is_listed) {
  if (!unlisted_ && std::ranges::find(snapshot_->patterns, pattern) == snapshot_->patterns.end()) {
    unlisted_ = pattern;
  }
  std::vector<std::string> names;
  for (const auto& [name, key] : snapshot_->keys) {
    const auto changed = effects_.changes.find(name);
    const auto& value = changed == effects_.changes.end() ? key.value : changed->second.value;
    if (value && is_listed(name)) names.push_back(name);
  }
  return names;
}

void Overlay::change(const Buffer& key, std::optional<KeyValue> value, bool sets_value,
                     bool sets_ttl) {
  const auto [place, is_new] = effects_.changes.try_emplace(std::string(key.text()));
  Change& change = place->second;
  if (is_new) effects_.bytes += 2 * key.size();
  if (change.value && change.sets_value) effects_.bytes -= change.value->bytes.size();
  const bool is_merged = change.is_merged || (!is_new && change.command != command_);
  change = {
      std::move(value), change.sets_value || sets_value,   change.sets_ttl || sets_ttl, is_merged,
      command_,         sets_value ? 0 : change.edit_epoch};
  effects_.has_merged = effects_.has_merged || is_merged;
  if (change.value && change.sets_value) effects_.bytes += change.value->bytes.size();
}

void Overlay::put(const Buffer& key, Buffer value, uint64_t ttl_ms) {
  get(key);
  change(key, KeyValue{std::move(value), ttl_ms}, true, true);
}

void Overlay::put_keeping_ttl(const Buffer& key, Buffer value) {
  const std::optional<KeyValue> old = get(key);
  change(key, KeyValue{std::move(value), old ? old->ttl_ms : 0}, true, !old);
}

void Overlay::put_edited(const Buffer& key, Buffer value) {
  put_keeping_ttl(key, std::move(value));
  effects_.changes.find(key.text())->second.edit_epoch = edit_epoch_;
}

bool Overlay::is_editable(const Buffer& key) const {
  const auto found = effects_.changes.find(key.text());
  return found != effects_.changes.end() && found->second.edit_epoch == edit_epoch_;
}

Overlay::Effects Overlay::checkpoint() {
  share_values();
  return effects_;
}

void Overlay::erase(const Buffer& key) {
  if (get(key)) change(key, std::nullopt, true, true);
}

void Overlay::set_ttl(const Buffer& key, uint64_t ttl_ms) {
  if (const auto old = get(key)) change(key, KeyValue{old->bytes, ttl_ms}, false, true);
}

void Overlay::publish(Publication publication) {
  effects_.bytes += publication.channel.size() + publication.message.size();
  effects_.publications.push_back(std::move(publication));
}

bool Overlay::overflows() const {
  return reply_overflows_ || exceeds_work_limit_ || effects_.bytes > 2 * max_value_bytes_ ||
         effects_.publications.size() > kMaxTxnParts;
}

void Overlay::run(const Plan& plan, Reply* reply) {
  plan.compute ? plan.compute(this, reply) : run_steps(plan, reply);
  reply_overflows_ = reply_overflows_ || reply->bytes().size() > max_reply_bytes_;
}

void Overlay::run_steps(const Plan& plan, Reply* reply) {
  const auto is_too_large = [this](const Step& step) {
    return step.verb == KvTxnVerb::put && step.value.size() > max_value_bytes_;
  };
  if (std::ranges::any_of(plan.steps, is_too_large)) {
    return reply->error("ERR a value exceeds limits.value");
  }
  const auto holds = [this](const Condition& each) {
    return charge_work(each.value.size()) && is_met(each, get(each.key));
  };
  std::vector<Outcome> outcomes;
  if (std::ranges::all_of(plan.conditions, holds)) {
    for (const Step& step : plan.steps) outcomes.push_back(perform(step, this));
  }
  uint64_t bytes = 0;
  for (const Outcome& outcome : outcomes) bytes += plan.tells_values ? outcome.value.size() : 0;
  if (bytes > 2 * max_value_bytes_)
    return reply->error("ERR the response is too large; request fewer keys");
  const uint64_t start = reply->bytes().size();
  if (!plan.examines_value && start + bytes > max_reply_bytes_) {
    reply_overflows_ = true;
    return;
  }
  if ((!plan.examines_value || plan.scans_value) && !charge_work(bytes)) return;
  plan.answer(outcomes, reply);
  if (plan.examines_value) charge_work(reply->bytes().size() - start);
}

}  // namespace grey::resp

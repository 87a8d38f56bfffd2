#include "optimistic/key_turns.h"

#include <algorithm>
#include <utility>

#include "bus/node_bus.h"

namespace grey::resp {
namespace {

// How often a waiter looks for expired claims, and for the plugin's stop.
constexpr uint64_t kTurnPollNs = kTurnLeaseNs / 5;

}  // namespace

// Created and destroyed on its loop, as the timer requires.
struct KeyTurns::Waiter final : Task {
  void run() noexcept override { owner->poll(this); }

  KeyTurns* owner = nullptr;
  Loop* loop = nullptr;
  uint64_t id = 0;
  std::function<void(Turn)> granted;
  std::shared_ptr<void> hold;
  Ref<Timer> timer;
};

template <typename Change>
void KeyTurns::update(const Change& change) {
  const uint64_t now_ns = context_->host->clock()->monotonic_ns();
  const std::lock_guard lock(mutex_);
  table_.expire(now_ns);
  change(now_ns);
  for (const uint64_t id : table_.take_granted()) wake(id);
}

KeyTurns::KeyTurns(Context* context) : context_(context) {
  NodeBus* bus = context->bus.get();
  bus->handle(BusType::turn_claim, [this](Loop*, uint32_t from, std::string_view body) {
    if (auto claim = decode_turn_claim(body)) {
      update([&](uint64_t now_ns) { table_.add(from, std::move(*claim), now_ns); });
    }
    return std::string();
  });
  bus->handle(BusType::turn_release, [this](Loop*, uint32_t from, std::string_view body) {
    if (const auto ids = decode_numbers(body, 1); ids && !ids->empty()) {
      update([&](uint64_t now_ns) { table_.remove(from, ids->front(), now_ns); });
    }
    return std::string();
  });
  bus->on_node_down([this](uint32_t node) {
    update([&](uint64_t now_ns) { table_.remove_node(node, now_ns); });
  });
}

KeyTurns::~KeyTurns() = default;

// FNV-1a.
uint64_t KeyTurns::hash(std::string_view key) {
  uint64_t result = 0xcbf29ce484222325;
  for (const char byte : key) result = (result ^ static_cast<uint8_t>(byte)) * 0x100000001b3;
  return result;
}

bool KeyTurns::contended(std::span<const uint64_t> keys) const {
  if (!table_.may_be_claimed(keys)) return false;
  const std::lock_guard lock(mutex_);
  return table_.is_claimed(keys);
}

void KeyTurns::acquire(Loop* loop, std::vector<uint64_t> keys, std::function<void(Turn)> granted) {
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  keys.resize(std::min(keys.size(), kMaxClaimKeys));
  TurnClaim claim{context_->host->random()->next(), 0, std::move(keys)};

  auto waiter = std::make_unique<Waiter>();
  waiter->owner = this;
  waiter->loop = loop;
  waiter->granted = std::move(granted);
  waiter->hold = context_->calls->hold();
  waiter->timer = Ref<Timer>::adopt(loop->make_timer(waiter.get()));
  waiter->timer->arm(loop->now_ns() + kTurnPollNs);

  bool is_queued = false;
  update([&](uint64_t now_ns) {
    while (waiters_.contains(claim.id)) ++claim.id;
    claim.ticket = table_.next_ticket();
    waiter->id = claim.id;
    waiters_[claim.id] = std::move(waiter);
    is_queued = !context_->stopping && table_.add(TurnTable::kThisNode, claim, now_ns);
    if (!is_queued) wake(claim.id);
  });
  if (is_queued) context_->bus->broadcast(loop, BusType::turn_claim, encode_turn_claim(claim));
}

void KeyTurns::poll(Waiter* waiter) {
  waiter->timer->arm(waiter->loop->now_ns() + kTurnPollNs);
  update([&](uint64_t) {
    if (context_->stopping) wake(waiter->id);
  });
}

void KeyTurns::wake(uint64_t id) {
  auto entry = waiters_.extract(id);
  if (!entry) return;
  Loop* loop = entry.mapped()->loop;
  post(loop, [this, loop, id, waiter = std::move(entry.mapped())] {
    waiter->timer = {};
    Turn turn(this,
              [loop, id, hold = waiter->hold](KeyTurns* self) { self->release(loop, id, hold); });
    std::exchange(waiter->granted, nullptr)(std::move(turn));
  });
}

// From the loop that sent the claim, so that the release cannot overtake it.
void KeyTurns::release(Loop* loop, uint64_t id, const std::shared_ptr<void>& hold) {
  if (!loop->is_current()) return post(loop, [this, loop, id, hold] { release(loop, id, hold); });
  update([&](uint64_t now_ns) { table_.remove(TurnTable::kThisNode, id, now_ns); });
  std::string body;
  append_number(&body, id);
  context_->bus->broadcast(loop, BusType::turn_release, body);
}

}  // namespace grey::resp

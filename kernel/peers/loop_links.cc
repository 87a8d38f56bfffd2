#include "peers/loop_links.h"

#include <algorithm>
#include <utility>

namespace greyd {
namespace {

constexpr uint64_t kStopTimeoutNs = 300'000'000;
constexpr uint32_t kLinesPerSecond = 10;

// Of inbound links on one loop. A node has one link for each of its loops, of which there are 1024
// at most.
constexpr size_t kMaxLinksOfOne = 1024;
constexpr size_t kMaxInbound = 4096;

}  // namespace

LoopLinks::LoopLinks(PeerLinks* owner, grey::Loop* loop) : owner_(owner), loop_(loop) {}

LoopLinks::~LoopLinks() = default;

void LoopLinks::retire(std::unique_ptr<OutboundLink> link) {
  link->retire();
  retired_.push_back(std::move(link));
}

void LoopLinks::assign(uint32_t number, const std::string& address) {
  if (auto callback = callbacks_.extract(number)) Callback::end(std::move(callback.mapped()));
  for_each_inbound([&](InboundLink& link) {
    if (link.may_be(number)) link.acknowledge();
  });
  relay_service_.review();
  if (address.empty()) {
    if (auto relayed = relayed_.extract(number)) relayed.mapped()->stop();
  }
  auto found = outbound_.find(number);
  if (found != outbound_.end()) {
    if (found->second->address() == address) return found->second->check_instance();
    if (auto spare = spares_.extract(number)) retire(std::move(spare.mapped()));
    retire(std::move(found->second));
    outbound_.erase(found);
    link_ended();
    for (auto& [other, link] : relayed_) link->on_relay_down(number);
  }
  if (address.empty() || stopping_) return;
  auto [it, added] =
      outbound_.emplace(number, std::make_unique<OutboundLink>(this, number, address));
  if (dialling_) it->second->dial();
}

void LoopLinks::start_dialling() {
  dialling_ = true;
  for (auto& [number, link] : outbound_) link->dial();
}

void LoopLinks::reset(uint32_t number) {
  auto found = outbound_.find(number);
  if (found != outbound_.end()) found->second->reset();
}

void LoopLinks::check_instances() {
  // A reset notifies observers, which may change the map.
  std::vector<uint32_t> numbers;
  for (const auto& [number, link] : outbound_) numbers.push_back(number);
  for (const uint32_t number : numbers) {
    const auto found = outbound_.find(number);
    if (found != outbound_.end()) found->second->check_instance();
  }
}

void LoopLinks::hurry(uint32_t number, uint64_t boot_nonce) {
  auto found = outbound_.find(number);
  if (found != outbound_.end() && dialling_ && !stopping_) found->second->hurry(boot_nonce);
}

void LoopLinks::renew(uint32_t number) {
  const auto found = outbound_.find(number);
  if (stopping_ || found == outbound_.end()) return;
  if (found->second->holds_back() || spares_.contains(number)) {
    to_renew_again_.insert(number);
    return;
  }
  auto& spare = spares_[number];
  spare = std::make_unique<OutboundLink>(this, number, found->second->address());
  spare->make_spare();
  spare->dial();
}

void LoopLinks::replace_by_spare(uint32_t number) {
  std::unique_ptr<OutboundLink> spare = std::move(spares_.extract(number).mapped());
  std::unique_ptr<OutboundLink>& link = outbound_.at(number);
  spare->take_place();
  std::swap(link, spare);
  retire(std::move(spare));
  // The replaced link may have failed meanwhile. The spare holds its messages back either way.
  if (RelayLink* relayed = relayed_link(number)) (void)relayed->drain();
  tell_up(link->info());
  link_ended();
}

// The link that it was to replace stays, and is dialled again with what holds by then if it ends.
void LoopLinks::drop_spare(uint32_t number) {
  auto spare = spares_.extract(number);
  log(grey::LogLevel::warning, "cannot open a new link to the node at ", spare.mapped()->address(),
      "; keeping the existing link");
  retire(std::move(spare.mapped()));
  link_ended();
  if (to_renew_again_.erase(number) != 0) renew(number);
}

uint64_t LoopLinks::left_to_send(uint32_t number) const {
  uint64_t bytes = 0;
  for (const auto& link : retired_) {
    if (link->number() == number) bytes += link->unsent_bytes();
  }
  return bytes;
}

void LoopLinks::cut_retired(uint32_t number) {
  for (auto& link : retired_) {
    if (link->number() == number) link->cut();
  }
  link_ended();
}

void LoopLinks::probe(const std::string& address, grey::ProbeDone* done) {
  auto probe = std::make_unique<Probe>(this, address, done);
  // Later, so that the caller is not told before this returns.
  grey::post(loop_, [this, started = probe.get()] {
    const auto is_it = [started](const auto& one) { return one.get() == started; };
    if (std::any_of(probes_.begin(), probes_.end(), is_it)) started->begin();
  });
  probes_.push_back(std::move(probe));
}

void LoopLinks::bury(Probe* probe) {
  const auto found = std::find_if(probes_.begin(), probes_.end(),
                                  [probe](const auto& one) { return one.get() == probe; });
  if (found == probes_.end()) return;
  grey::post(loop_, [buried = std::move(*found)] {});
  probes_.erase(found);
}

void LoopLinks::accept(grey::Stream* stream) {
  make_room();
  if (stopping_ || inbound_.size() >= kMaxInbound) {
    stream->abort();
    stream->release();
    return;
  }
  inbound_.push_back(std::make_unique<InboundLink>(this, stream));
}

// Of too many strangers the one that has been there longest gives way: a member says its hello at
// once and is a stranger no more.
void LoopLinks::make_room() {
  const auto is_stranger = [](const auto& link) { return !link->from_node(); };
  const auto strangers = std::count_if(inbound_.begin(), inbound_.end(), is_stranger);
  if (static_cast<uint64_t>(strangers) < owner_->options().max_strangers) return;
  log(grey::LogLevel::warning, "too many unverified peer connections; closed the oldest");
  (*std::find_if(inbound_.begin(), inbound_.end(), is_stranger))->end();
}

bool LoopLinks::has_room_for(const Claim* claim) const {
  const auto links = std::count_if(inbound_.begin(), inbound_.end(),
                                   [&](const auto& link) { return link->is_of(claim); });
  return static_cast<size_t>(links) <= kMaxLinksOfOne;
}

void LoopLinks::greet_all() {
  for (auto& [number, link] : outbound_) link->greet();
  for_each_inbound([](InboundLink& link) { link.acknowledge(); });
}

void LoopLinks::claims_settled() {
  for_each_inbound([](InboundLink& link) { link.claim_settled(); });
}

void LoopLinks::call_back(uint32_t number) {
  const std::string address = owner_->address_of(number);
  if (stopping_ || address.empty()) return;
  std::unique_ptr<Callback>& callback = callbacks_[number];
  if (!callback) callback = std::make_unique<Callback>(this, number, address);
  callback->ask();
}

// Where the process that answers has not been found to be another node, it may be this one, whose
// link has just broken; who claims to be it elsewhere is then a copy.
bool LoopLinks::may_have_moved(uint32_t number, bool answered) const {
  const auto found = outbound_.find(number);
  if (found == outbound_.end() || found->second->up()) return false;
  return !answered || found->second->found_another();
}

void LoopLinks::stop(std::function<void()> done) {
  stopping_ = true;
  stopped_ = std::move(done);
  stop_timer_ = grey::Ref<grey::Timer>::adopt(loop_->make_timer(this));
  stop_timer_->arm(loop_->now_ns() + kStopTimeoutNs);
  for (auto* links : {&outbound_, &spares_}) {
    for (auto& [number, link] : *links) retire(std::move(link));
    links->clear();
  }
  for (auto& [number, link] : relayed_) link->stop();
  relayed_.clear();
  for (auto& [number, callback] : callbacks_) Callback::end(std::move(callback));
  callbacks_.clear();
  for (auto& probe : std::exchange(probes_, {})) Probe::end(std::move(probe));
  for_each_inbound([](InboundLink& link) { link.retire(); });
  link_ended();
}

void LoopLinks::run() noexcept {
  inbound_.clear();
  // A connect under way still calls back: those links stay until the process ends.
  for (auto& link : retired_) {
    if (!link->idle()) (void)link.release();
  }
  retired_.clear();
  check_stopped();
}

bool LoopLinks::may_log() {
  const uint64_t second = loop_->now_ns() / 1'000'000'000;
  if (second != log_second_) {
    log_second_ = second;
    logged_ = 0;
  }
  if (++logged_ <= kLinesPerSecond) return true;
  ++unlogged_;
  return false;
}

void LoopLinks::add_observer(grey::PeerObserver* observer) {
  observers_.push_back(observer);
  grey::post(loop_, [this, observer] { tell_present(observer); });
}

bool LoopLinks::is_registered(grey::PeerObserver* observer) const {
  return std::find(observers_.begin(), observers_.end(), observer) != observers_.end();
}

void LoopLinks::tell_present(grey::PeerObserver* observer) {
  if (self_number_ != 0 && is_registered(observer)) observer->on_self(self_number_);
  for (auto& [number, link] : outbound_) {
    if (link->up() && is_registered(observer)) observer->on_peer_up(&link->info());
  }
  for (auto& [number, link] : relayed_) {
    if (link->up() && is_registered(observer)) observer->on_peer_up(&link->info());
  }
}

void LoopLinks::remove_observer(grey::PeerObserver* observer) {
  std::erase(observers_, observer);
}

grey::Status LoopLinks::send(uint32_t number, uint32_t channel, uint32_t route,
                             const grey::ByteView* parts, uint32_t count) {
  auto found = outbound_.find(number);
  if (found == outbound_.end()) {
    return grey::make_status(grey::StatusCode::unreachable, "no such node");
  }
  RelayLink* relayed = found->second->up() ? nullptr : relayed_link(number);
  if (relayed && relayed->up()) return relayed->send(channel, route, parts, count);
  return found->second->send(channel, route, parts, count);
}

void LoopLinks::deliver(const std::shared_ptr<const grey::PeerInfo>& from, uint32_t channel,
                        uint32_t route, grey::Buffer payload) {
  grey::PeerHandler* handler = owner_->handler(channel);
  if (!handler) return;  // nobody speaks this channel here: dropped, as a lost message would be
  const std::vector<grey::Loop*>& loops = owner_->world().loops;
  grey::Loop* loop = loops[handler->loop_of(route) % loops.size()];
  if (loop == loop_) {
    const grey::BufferRef ref = payload.ref();
    handler->on_message(from->number, route, &ref, from.get());
    return;
  }
  grey::post(loop, [owner = owner_, channel, route, from, payload = std::move(payload)] {
    // Asked again: the plugin may have stopped while the message was on its way.
    grey::PeerHandler* current = owner->handler(channel);
    const grey::BufferRef ref = payload.ref();
    if (current) current->on_message(from->number, route, &ref, from.get());
  });
}

RelayLink* LoopLinks::relayed_link(uint32_t number) const {
  const auto found = relayed_.find(number);
  return found == relayed_.end() ? nullptr : found->second.get();
}

std::vector<uint32_t> LoopLinks::directly_linked() const {
  std::vector<uint32_t> numbers;
  for (const auto& [number, link] : outbound_) {
    if (link->up()) numbers.push_back(number);
  }
  return numbers;
}

grey::Status LoopLinks::send_to_relay(uint32_t number, const RelayHeader& header,
                                      const grey::ByteView* parts, uint32_t count) {
  const auto found = outbound_.find(number);
  if (found == outbound_.end()) {
    return grey::make_status(grey::StatusCode::unreachable, "no such node");
  }
  const std::string head = encode_relay_header(header);
  std::vector<grey::ByteView> all{grey::view_of(head)};
  all.insert(all.end(), parts, parts + count);
  return found->second->send(kChannelRelay, 0, all.data(), count + 1);
}

void LoopLinks::on_relay_response(uint32_t via, const RelayMessage& message) {
  if (RelayLink* link = relayed_link(message.header.node)) link->on_response(via, message);
}

void LoopLinks::direct_up(OutboundLink* link) {
  RelayLink* relayed = relayed_link(link->number());
  if (relayed && relayed->drain()) link->take_place();
  tell_up(link->info());
}

void LoopLinks::direct_down(uint32_t number, grey::PeerDown reason) {
  // A firewall may reject instead of dropping, or block only the callback. After any other reason
  // the node is gone, or one side does not accept the other, and a relay must not override that.
  const bool may_be_network =
      reason == grey::PeerDown::unreachable || reason == grey::PeerDown::closed ||
      reason == grey::PeerDown::refused ||
      (reason == grey::PeerDown::rejected && outbound_.at(number)->unverified());
  RelayLink* relayed = relayed_link(number);
  if (may_be_network && relayed && relayed->up()) return;
  if (may_be_network && !stopping_) {
    if (!relayed) relayed = (relayed_[number] = std::make_unique<RelayLink>(this, number)).get();
    if (!relayed->searching()) relayed->search();
  } else if (relayed) {
    relayed->stop();
  }
  tell_down(number, reason);
  for (auto& [other, link] : relayed_) link->on_relay_down(number);
}

void LoopLinks::relayed_up(const grey::PeerInfo& info) {
  owner_->learn_info(info);
  if (outbound_.at(info.number)->note_process(info)) {
    tell_down(info.number, grey::PeerDown::rebooted);
  }
  tell_up(info);
}

bool LoopLinks::is_relayed(uint32_t number) const {
  const RelayLink* relayed = relayed_link(number);
  return relayed && relayed->up();
}

bool LoopLinks::is_rejected(uint32_t number) const {
  const auto found = outbound_.find(number);
  return found != outbound_.end() && found->second->rejected();
}

void LoopLinks::tell_up(const grey::PeerInfo& info) {
  for_each_observer([&](grey::PeerObserver& observer) { observer.on_peer_up(&info); });
}

void LoopLinks::tell_down(uint32_t number, grey::PeerDown reason) {
  for_each_observer([&](grey::PeerObserver& observer) { observer.on_peer_down(number, reason); });
}

void LoopLinks::self_found(uint32_t number) {
  self_number_ = number;
  owner_->learn_self(number);
  for_each_observer([&](grey::PeerObserver& observer) { observer.on_self(number); });
}

void LoopLinks::bury(InboundLink* link) {
  auto found = std::find_if(inbound_.begin(), inbound_.end(),
                            [link](const auto& candidate) { return candidate.get() == link; });
  if (found == inbound_.end()) return;
  // Destroyed later: the caller is one of its own methods.
  grey::post(loop_, [buried = std::move(*found)] {});
  inbound_.erase(found);
  check_stopped();
}

void LoopLinks::link_ended() {
  // Destroyed later: the caller may be a method of one of them.
  auto ended = std::partition(retired_.begin(), retired_.end(),
                              [](const auto& link) { return !link->idle(); });
  for (auto it = ended; it != retired_.end(); ++it) {
    grey::post(loop_, [buried = std::move(*it)] {});
  }
  retired_.erase(ended, retired_.end());
  for (auto& [number, link] : outbound_) {
    const auto is_before = [number = number](const auto& other) {
      return other->number() == number;
    };
    const RelayLink* relayed = relayed_link(number);
    if (relayed && relayed->draining()) continue;
    if (link->holds_back() && std::none_of(retired_.begin(), retired_.end(), is_before)) {
      link->go_on();
      if (to_renew_again_.erase(number) != 0) renew(number);
    }
  }
  check_stopped();
}

void LoopLinks::check_stopped() {
  if (!stopping_ || !stopped_ || !inbound_.empty() || !retired_.empty()) return;
  stop_timer_->cancel();
  auto stopped = std::move(stopped_);
  stopped_ = nullptr;
  stopped();
}

}  // namespace greyd

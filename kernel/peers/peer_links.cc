#include "peers/peer_links.h"

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <cstring>

#include "grey/certificate.h"
#include "grey/glue/address.h"
#include "grey/glue/ref.h"
#include "grey/glue/sized.h"
#include "peers/certificate_refusal.h"
#include "peers/loop_links.h"

namespace greyd {

using grey::MetricKind;

namespace {

constexpr uint64_t kMaxHeldBytes = 256ull << 20;

}  // namespace

PeerLinks::PeerLinks(PeerLinksWorld world, PeerLinksOptions options)
    : world_(std::move(world)), options_(std::move(options)) {
  for (grey::Loop* loop : world_.loops) links_.push_back(std::make_unique<LoopLinks>(this, loop));
  const auto counter = [this](const char* name, const char* help) {
    return grey::Ref<grey::Instrument>::adopt(
        world_.meter->instrument(MetricKind::counter, name, help, "", nullptr, 0));
  };
  received_bytes_ = counter("grey_peer_received_bytes_total", "Bytes received from other nodes.");
  sent_bytes_ = counter("grey_peer_sent_bytes_total", "Bytes sent to other nodes.");
  bad_frames_ = counter("grey_peer_bad_frames_total",
                        "Malformed frames received from peers; each closes its connection.");
  refused_links_ = counter(
      "grey_peer_refused_links_total",
      "Peer connections rejected because the remote side was not verified as a cluster member.");
  relayed_links_ = grey::Ref<grey::Instrument>::adopt(world_.meter->instrument(
      MetricKind::gauge, "grey_peer_relayed_links",
      "Members that this node reaches only through a third member.", "", nullptr, 0));
}

PeerLinks::~PeerLinks() = default;

grey::Status PeerLinks::start(grey::ErrorText* error) {
  grey::Listener* listener = nullptr;
  const grey::Status status =
      world_.transport->listen("peer", options_.listen_address.c_str(), this, &listener, error);
  if (!status.ok()) return status;
  listener_ = grey::Ref<grey::Listener>::adopt(listener);
  started_ = true;
  on_each_loop([](LoopLinks& links) { links.start_dialling(); });
  return grey::ok_status();
}

void PeerLinks::identity_changed() {
  on_each_loop([](LoopLinks& links) { links.greet_all(); });
}

void PeerLinks::stop(grey::Completion* done) {
  if (listener_) listener_->close();
  auto left = std::make_shared<std::atomic<size_t>>(links_.size());
  on_each_loop([this, left, done](LoopLinks& links) {
    links.stop([this, left, done] {
      if (left->fetch_sub(1) != 1) return;
      grey::post(world_.loops[0], [done] { done->complete(grey::ok_status()); });
    });
  });
}

void PeerLinks::assign(uint32_t number, const char* address, const char* node_id,
                       const uint8_t* instance_uuid) noexcept {
  const std::string text = address ? address : "";
  {
    std::lock_guard lock(mutex_);
    Entry& known = directory_[number];
    if (known.address != text) {
      tokens_.erase(number);
      claims_.forget(number);
    }
    known = {text, node_id, {}};
    if (instance_uuid) std::copy_n(instance_uuid, 16, known.instance_uuid.begin());
    if (text.empty()) {
      directory_.erase(number);
      infos_.erase(number);
    }
  }
  on_each_loop([number, text](LoopLinks& links) { links.assign(number, text); });
}

void PeerLinks::probe(const char* address, grey::ProbeDone* done) noexcept {
  current()->probe(address, done);
}

void PeerLinks::set_handler(uint32_t channel, grey::PeerHandler* handler) noexcept {
  std::lock_guard lock(handlers_mutex_);
  if (handler) {
    handlers_[channel] = handler;
  } else {
    handlers_.erase(channel);
  }
}

void PeerLinks::add_observer(grey::Loop* loop, grey::PeerObserver* observer) noexcept {
  LoopLinks* links = links_[loop->index()].get();
  if (!loop->is_current()) {
    grey::post(loop, [links, observer] { links->add_observer(observer); });
    return;
  }
  links->add_observer(observer);  // at once, so that a removal in the same turn finds it
}

void PeerLinks::remove_observer(grey::Loop* loop, grey::PeerObserver* observer) noexcept {
  links_[loop->index()]->remove_observer(observer);
}

grey::Status PeerLinks::send(uint32_t number, uint32_t channel, uint32_t route,
                             const grey::ByteView* parts, uint32_t count) noexcept {
  uint64_t size = 0;
  for (uint32_t i = 0; i < count; ++i) size += parts[i].size;
  if (size > kMaxFrameBytes)
    return grey::make_status(grey::StatusCode::too_large,
                             "the message exceeds the frame size limit");
  LoopLinks* links = current();
  if (!links)
    return grey::make_status(grey::StatusCode::invalid_argument, "not called on an event loop");
  return links->send(number, channel, route, parts, count);
}

bool PeerLinks::info(uint32_t number, grey::PeerInfo* out) noexcept {
  std::lock_guard lock(mutex_);
  auto found = infos_.find(number);
  if (found == infos_.end()) return false;
  grey::fill_struct(out, found->second);
  return true;
}

grey::Object* PeerLinks::query(const char* interface_id) noexcept {
  if (std::strcmp(interface_id, grey::ForeignPeers::kInterfaceId) == 0) {
    retain();
    return &foreign_;
  }
  if (std::strcmp(interface_id, grey::PeerRoutes::kInterfaceId) == 0) {
    retain();
    return &routes_face_;
  }
  if (std::strcmp(interface_id, grey::PeerEncryptionRule::kInterfaceId) == 0) {
    retain();
    return &encryption_rule_;
  }
  if (std::strcmp(interface_id, grey::PeerDirectory::kInterfaceId) != 0) {
    return Implements::query(interface_id);
  }
  retain();
  return &directory_face_;
}

bool PeerLinks::RoutesFace::is_relayed(uint32_t number) noexcept {
  const LoopLinks* links = links_->current();
  return links && links->is_relayed(number);
}

void PeerLinks::EncryptionRuleFace::require_encryption(bool value) noexcept {
  if (is_required.exchange(value) || !value) return;
  owner->on_each_loop([](LoopLinks& links) { links.check_instances(); });
}

void PeerLinks::DirectoryFace::expel(const uint8_t* instance_uuid, const char* why) noexcept {
  std::array<uint8_t, 16> instance;
  std::copy_n(instance_uuid, instance.size(), instance.begin());
  std::lock_guard lock(links_->mutex_);
  links_->expelled_[instance] = why;
}

void PeerLinks::DirectoryFace::set_observer(grey::ExpulsionObserver* observer) noexcept {
  links_->expulsion_observer_ = observer;
}

bool PeerLinks::DirectoryFace::address(uint32_t number, char* out, uint32_t size) noexcept {
  const std::string address = links_->address_of(number);
  std::snprintf(out, size, "%s", address.c_str());
  return !address.empty();
}

void PeerLinks::DirectoryFace::known_as(const char* host) noexcept {
  if (links_->world_.known_as) links_->world_.known_as(host);
}

void PeerLinks::reset(uint32_t number) noexcept {
  on_each_loop([number](LoopLinks& links) { links.reset(number); });
}

grey::PeerInfo PeerLinks::own_info() {
  grey::Identity identity = {};
  identity.struct_size = sizeof(identity);
  world_.identity(&identity);
  grey::PeerInfo info = {};
  info.struct_size = sizeof(info);
  info.number = identity.number;
  if (info.number == 0) {
    std::lock_guard lock(mutex_);
    info.number = self_number_;
  }
  info.boot_nonce = identity.boot_nonce;
  std::memcpy(info.instance_uuid, identity.instance_uuid, sizeof(info.instance_uuid));
  std::memcpy(info.cluster_id, identity.cluster_id, sizeof(info.cluster_id));
  info.level = identity.level;
  std::memcpy(info.node_id, identity.node_id, sizeof(info.node_id));
  std::memcpy(info.version, identity.version, sizeof(info.version));
  std::memcpy(info.raft_address, identity.raft_address, sizeof(info.raft_address));
  std::memcpy(info.api_address, identity.api_address, sizeof(info.api_address));
  std::memcpy(info.gossip_address, identity.gossip_address, sizeof(info.gossip_address));
  std::memcpy(info.zone, identity.zone, sizeof(info.zone));
  info.encryption = options_.encryption;
  return info;
}

void PeerLinks::learn_info(const grey::PeerInfo& info) {
  std::lock_guard lock(mutex_);
  infos_[info.number] = info;
}

void PeerLinks::learn_self(uint32_t number) {
  {
    std::lock_guard lock(mutex_);
    if (self_number_ == number) return;
    self_number_ = number;
  }
  identity_changed();
}

bool PeerLinks::Entry::may_be(const grey::PeerInfo& hello) const {
  return instance_uuid == std::array<uint8_t, 16>{} ||
         std::equal(instance_uuid.begin(), instance_uuid.end(), hello.instance_uuid);
}

bool PeerLinks::Entry::is(const grey::PeerInfo& hello) const {
  return instance_uuid != std::array<uint8_t, 16>{} && may_be(hello);
}

bool PeerLinks::may_be(uint32_t number, const grey::PeerInfo& hello) {
  std::lock_guard lock(mutex_);
  const auto found = directory_.find(number);
  return found == directory_.end() || found->second.may_be(hello);
}

Refusal PeerLinks::refusal_of_expelled(const grey::PeerInfo& hello) {
  std::array<uint8_t, 16> instance;
  std::copy_n(hello.instance_uuid, instance.size(), instance.begin());
  std::lock_guard lock(mutex_);
  const auto found = expelled_.find(instance);
  return found == expelled_.end() ? Refusal{} : Refusal{RefusalCode::removed, found->second};
}

// A node outside the cluster gets no data, and must be able to say who it is.
Refusal PeerLinks::refusal_of_plaintext(const grey::PeerInfo& hello) const {
  if (!encryption_rule_.is_required || !is_in_cluster(hello) ||
      hello.encryption == grey::kPeerEncryptionOn) {
    return {};
  }
  return {RefusalCode::encryption,
          "does not encrypt its data, but the cluster has require_encryption; set its "
          "security.encryption.key_provider, and restart it"};
}

void PeerLinks::tell_expelled(const std::string& why) {
  grey::post(world_.loops[0], [this, why] {
    if (expulsion_observer_) expulsion_observer_->on_expelled(why.c_str());
  });
}

std::string PeerLinks::new_address_of(uint32_t number, const grey::PeerInfo& hello) {
  std::lock_guard lock(mutex_);
  const auto found = directory_.find(number);
  if (found == directory_.end() || !found->second.is(hello)) return "";
  return found->second.address == hello.raft_address ? "" : hello.raft_address;
}

bool PeerLinks::may_be_at(grey::Stream* stream, const std::string& recorded,
                          const std::string& place) const {
  const std::vector<std::string>& known = options_.known_hosts;
  const std::string host = grey::host_of(place);
  return grey::query_interface<grey::PeerCertificate>(stream) || host == grey::host_of(recorded) ||
         std::find(known.begin(), known.end(), host) != known.end();
}

void PeerLinks::move(uint32_t number, const std::string& address) {
  {
    std::lock_guard lock(mutex_);
    const auto found = directory_.find(number);
    if (found == directory_.end()) return;
    found->second.address = address;
    tokens_.erase(number);  // who is at the former address may know it
  }
  const std::string line = name_of(number) + " has moved to " + address;
  world_.log->write(grey::LogLevel::info, grey::view_of(line));
  on_each_loop([number, address](LoopLinks& links) { links.assign(number, address); });
}

std::string PeerLinks::name_of(uint32_t number) {
  std::lock_guard lock(mutex_);
  const auto found = directory_.find(number);
  if (found != directory_.end() && !found->second.node_id.empty()) return found->second.node_id;
  return "member #" + std::to_string(number);
}

std::string PeerLinks::address_of(uint32_t number) {
  std::lock_guard lock(mutex_);
  const auto found = directory_.find(number);
  return found == directory_.end() ? std::string() : found->second.address;
}

Refusal PeerLinks::certificate_refusal(grey::Stream* stream, uint32_t number,
                                       const grey::PeerInfo* hello) {
  Entry node;
  {
    std::lock_guard lock(mutex_);
    if (const auto found = directory_.find(number); found != directory_.end()) node = found->second;
  }
  if (node.node_id.empty() && !hello) return {};
  if (node.node_id.empty()) node.node_id = hello->node_id;
  if (node.address.empty() && hello) node.address = hello->raft_address;
  return refusal_by_names(stream, node.node_id, node.address, options_.peer_names);
}

bool PeerLinks::may_be_member(grey::Stream* stream) {
  const grey::PeerInfo own = own_info();
  if (!is_in_cluster(own)) return true;
  std::lock_guard lock(mutex_);
  return directory_.empty() ||
         std::any_of(directory_.begin(), directory_.end(), [&](const auto& entry) {
           const bool is_own = entry.first == own.number;
           const std::string& name = is_own ? own.node_id : entry.second.node_id;
           // In the moment in which the cluster forms the others' names are not known yet.
           return name.empty() ||
                  !refusal_by_names(stream, name, entry.second.address, options_.peer_names);
         });
}

// Numbers mean the same to both within a cluster only. Before there is one the lists of peers may
// differ in their order, and the nodes have to meet to find that out. A node whose disk was wiped
// finds its old place there: it is somebody else.
uint32_t PeerLinks::number_of(const grey::PeerInfo& hello, const grey::PeerInfo& own) {
  const bool share_numbers = is_in_cluster(hello) && is_in_cluster(own);
  std::lock_guard lock(mutex_);
  for (const auto& [number, entry] : directory_) {
    const bool is_there = !share_numbers && entry.address == hello.raft_address;
    if (is_there && entry.may_be(hello)) return number;
  }
  const auto found = directory_.find(hello.number);
  return found != directory_.end() && found->second.may_be(hello) ? hello.number : 0;
}

Token PeerLinks::token_for(uint32_t number) {
  std::lock_guard lock(mutex_);
  const auto found = tokens_.find(number);
  return found == tokens_.end() ? tokens_[number] = world_.secret() : found->second;
}

TokenList PeerLinks::own_tokens(const TokenList& shown) {
  TokenList own{shown.number, {}};
  std::lock_guard lock(mutex_);
  for (const auto& [number, token] : tokens_) {
    const bool is_meant = shown.number == 0 || shown.number == number;
    const auto& tokens = shown.tokens;
    if (is_meant && std::find(tokens.begin(), tokens.end(), token) != tokens.end()) {
      own.tokens.push_back(token);
    }
  }
  return own;
}

bool PeerLinks::is_own(const Token& token) {
  return !own_tokens({0, {token}}).tokens.empty();
}

grey::PeerHandler* PeerLinks::handler(uint32_t channel) {
  const std::shared_lock lock(handlers_mutex_);
  auto found = handlers_.find(channel);
  return found == handlers_.end() ? nullptr : found->second;
}

void PeerLinks::hurry(uint32_t number, uint64_t boot_nonce) {
  on_each_loop([number, boot_nonce](LoopLinks& links) { links.hurry(number, boot_nonce); });
}

bool PeerLinks::accepts_relayed(uint32_t number, const Hello& hello) {
  const grey::PeerInfo own = own_info();
  return is_in_cluster(own) && is_same_cluster(hello.info, own) && hello.info.number == number &&
         number != own.number && hello.info.boot_nonce != 0 && !address_of(number).empty() &&
         may_be(number, hello.info) && !refusal_of(hello, own) &&
         !refusal_of_expelled(hello.info) && !refusal_of_plaintext(hello.info);
}

void PeerLinks::report_relay(uint32_t number, uint32_t via) {
  relayed_links_->add(via != 0 ? 1 : -1);
  std::string problem;
  if (via != 0) {
    problem = "no direct link to " + name_of(number) + " at " + address_of(number) +
              "; traffic is relayed through " + name_of(via) + ". Check the network and firewalls";
    world_.log->write(grey::LogLevel::warning, grey::view_of(problem));
  } else {
    world_.log->write(grey::LogLevel::info,
                      grey::view_of("traffic to " + name_of(number) + " is no longer relayed"));
  }
  if (!world_.notices) return;
  const std::string topic = "peers.relay." + std::to_string(number);
  world_.notices->set(topic.c_str(), grey::NoticeKind::problem, problem.c_str());
}

void PeerLinks::call_back(uint32_t number) {
  grey::post(world_.loops[0], [this, number] { links_[0]->call_back(number); });
}

void PeerLinks::settle(const std::vector<std::shared_ptr<Claim>>& asked,
                       const std::vector<Token>& own) {
  claims_.settle(asked, own);
  on_each_loop([](LoopLinks& links) { links.claims_settled(); });
}

bool PeerLinks::hold_bytes(uint64_t bytes) {
  if (held_bytes_.fetch_add(bytes) + bytes <= kMaxHeldBytes) return true;
  held_bytes_ -= bytes;
  return false;
}

void PeerLinks::on_accept(grey::Stream* stream) noexcept {
  links_[stream->loop()->index()]->accept(stream);
}

LoopLinks* PeerLinks::current() {
  for (auto& links : links_) {
    if (links->loop()->is_current()) return links.get();
  }
  return nullptr;
}

void PeerLinks::on_loop(uint32_t index, std::function<void(LoopLinks&)> action) {
  if (index >= links_.size()) return;
  LoopLinks* target = links_[index].get();
  grey::post(target->loop(), [target, action = std::move(action)] { action(*target); });
}

void PeerLinks::on_each_loop(std::function<void(LoopLinks&)> action) {
  for (uint32_t index = 0; index < links_.size(); ++index) on_loop(index, action);
}

}  // namespace greyd

#include "cluster/genesis.h"

#include <cstring>

#include "cluster/genesis_store.h"
#include "grey/glue/plugin.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {
namespace {

constexpr char kJoiningDiscardsBackup[] =
    ". Joining discards the restored backup; to roll the cluster back, stop all its nodes and "
    "restore each of them";
constexpr uint64_t kRepeatNs = 200'000'000;

// What the links know of a peer that is not there.
const char* why_missing(PeerDown reason) {
  switch (reason) {
    case PeerDown::refused:
      return " (connection refused)";
    case PeerDown::unreachable:
      return " (unreachable, or its DNS lookup failed or timed out)";
    case PeerDown::another:
    case PeerDown::rejected:
      return " (handshake failed; see the log)";
    default:
      return "";
  }
}

}  // namespace

Genesis::Genesis(Host* host, ClusterSettings settings, Joined joined, const SplitGuard* guard,
                 InitialData* data)
    : host_(host),
      settings_(std::move(settings)),
      on_joined_(std::move(joined)),
      guard_(guard),
      data_(data) {}

Genesis::~Genesis() {
  *alive_ = false;
}

Status Genesis::start(ErrorText* error) {
  identity_.struct_size = sizeof(identity_);
  host_->identity(&identity_);
  const Uuid cluster_id = uuid_of(identity_.cluster_id);
  GenesisRecord stored;
  const Status status = cluster_id != kNoUuid
                            ? restore_genesis_record(host_->files(), cluster_id, &stored)
                            : load_genesis_record(host_->files(), &stored);
  if (status.ok()) {
    record_ = std::move(stored);
  } else if (cluster_id != kNoUuid || status.code != StatusCode::not_found) {
    set_error(error, std::string("the file ") + kGenesisPath +
                         " in the data directory cannot be read: " + describe(status) + "; " +
                         how_to_get_record(host_));
    return status.code == StatusCode::not_found ? make_status(StatusCode::corruption) : status;
  }
  if (cluster_id != kNoUuid) {
    for (const ClusterMember& member : record_->members) {
      if (member.number == identity_.number) continue;
      host_->peers()->assign(member.number, member.raft_address.c_str(), member.node_id.c_str(),
                             member.instance.data());
    }
    joined_ = true;
    on_joined_(*record_);
    return ok_status();
  }
  if (const Status restored = load_restored(error); !restored.ok()) return restored;
  timer_ = Ref<Timer>::adopt(host_->loop(0)->make_timer(this));
  if (settings_.peers.empty()) {
    own_number_ = 1;
  } else {
    for (uint32_t i = 0; i < settings_.nodes(); ++i) peers_[i + 1];
    host_->peers()->add_observer(host_->loop(0), this);
    observing_ = true;
    for (uint32_t i = 0; i < settings_.nodes(); ++i) {
      host_->peers()->assign(i + 1, settings_.peers[i].c_str(), "", nullptr);
    }
  }
  timer_->arm(host_->loop(0)->now_ns() + kRepeatNs);
  evaluate();
  return ok_status();
}

void Genesis::listen(PeerRpc* rpc) {
  for (const MessageType type :
       {MessageType::genesis_state, MessageType::genesis_offer, MessageType::genesis_accept,
        MessageType::genesis_commit, MessageType::invitation}) {
    rpc->listen(type, [this](const PeerMessage& message) {
      return on_message(message.from, message.info, message.bytes);
    });
  }
}

void Genesis::stop(Stopped stopped) {
  timer_ = {};
  if (observing_) host_->peers()->remove_observer(host_->loop(0), this);
  observing_ = false;
  stopped();
}

void Genesis::on_peer_up(const PeerInfo* info) noexcept {
  const auto found = peers_.find(info->number);
  if (joined_ || found == peers_.end()) return;
  found->second = PeerView{};
  found->second.up = true;
  found->second.info = *info;
  tell_state(info->number);
  evaluate();
}

void Genesis::on_peer_down(uint32_t number, PeerDown reason) noexcept {
  const auto found = peers_.find(number);
  if (joined_ || found == peers_.end()) return;
  found->second = PeerView{};
  found->second.down = reason;
  evaluate();
}

void Genesis::on_self(uint32_t number) noexcept {
  if (joined_) return;
  if (own_number_ != 0 && own_number_ != number) {
    refusal_ = "two entries of cluster.bootstrap_peers resolve to this node: " +
               settings_.peers[own_number_ - 1] + " and " + settings_.peers[number - 1];
  }
  if (own_number_ == 0) own_number_ = number;
  peers_.erase(number);
  evaluate();
}

void Genesis::run() noexcept {
  if (joined_) return;
  timer_->arm(host_->loop(0)->now_ns() + kRepeatNs);
  may_write_ = true;
  for (const auto& [number, peer] : peers_) {
    if (peer.up) tell_state(number);
  }
  evaluate();
}

void Genesis::tell_state(uint32_t number) {
  GenesisMessage message;
  message.settings = settings_;
  if (restored_revisions_) {
    message.revisions = {host_->clock()->wall_ms(), restored_revisions_->minimum};
  }
  if (record_) message.cluster_id = record_->cluster_id;
  send(number, message);
}

void Genesis::send(uint32_t number, const GenesisMessage& message) {
  const std::vector<uint8_t> bytes = encode_genesis_message(message);
  // What is not sent now is said again by the timer.
  send_to_peer(host_, number, {bytes.data(), bytes.size()});
}

void Genesis::evaluate() {
  if (joined_) return;
  LogLevel level = LogLevel::warning;
  std::string found = obstacle(&level);
  if (found.empty() && !joined_) {
    drive();
  }
  if (joined_) return;
  if (found.empty()) found = write_error_;
  if (found.empty()) {
    level = LogLevel::info;
    found = data_state_ == DataState::preparing
                ? "bootstrapping: preparing the restored data"
                : "bootstrapping: waiting for all peers to write the bootstrap record";
  }
  say(level, std::move(found));
}

// Why the cluster cannot be formed now, or "". The level is left alone where a person has to act.
std::string Genesis::obstacle(LogLevel* level) {
  if (!refusal_.empty()) return refusal_;
  for (const auto& [number, peer] : peers_) {
    if (!peer.up || uuid_of(peer.info.cluster_id) == kNoUuid) continue;
    if (record_ && record_->cluster_id == uuid_of(peer.info.cluster_id)) {
      join();  // it joined, so all have written the record
      return "";
    }
    return "peer " + settings_.peers[number - 1] + " already belongs to cluster " +
           uuid_text(uuid_of(peer.info.cluster_id)) +
           "; waiting to be added with greyctl cluster add-member (a former member rejoins "
           "automatically, by default after a minute)" +
           (settings_.restored.begin_index != 0 ? kJoiningDiscardsBackup : "");
  }
  if (std::string vetoed = veto(level); !vetoed.empty()) return vetoed;
  std::string missing;
  for (const auto& [number, peer] : peers_) {
    if (peer.up && peer.settings) {
      std::string text = peer_obstacle(number, peer);
      if (!text.empty()) return text;
    } else {
      missing += (missing.empty() ? "" : ", ") + settings_.peers[number - 1];
      if (!peer.up) missing += why_missing(peer.down);
    }
  }
  if (!missing.empty()) {
    *level = LogLevel::info;
    return "waiting for bootstrap peers to form the cluster: " + missing;
  }
  if (own_number_ == 0) {
    return "none of cluster.bootstrap_peers resolves to this node (" +
           std::string(identity_.raft_address) + ")";
  }
  return identity_obstacle();
}

// Restoring a backup is an explicit request for a new cluster.
std::string Genesis::veto(LogLevel* level) const {
  if (!guard_ || record_ || saving_ || settings_.restored.begin_index != 0) return "";
  return guard_->veto(peers_.empty(), level);
}

std::string Genesis::peer_obstacle(uint32_t number, const PeerView& peer) const {
  if (*peer.settings == settings_) return "";
  ClusterSettings same = *peer.settings;
  same.restored = settings_.restored;
  if (same == settings_) {
    const bool same_file = peer.settings->restored.backup == settings_.restored.backup &&
                           peer.settings->restored.begin_index == settings_.restored.begin_index;
    return "peer " + settings_.peers[number - 1] + " (" + peer.info.node_id + ") starts with " +
           data_of(*peer.settings) + ", this node with " + data_of(settings_) +
           ": run greyctl snapshot restore with the same file on all bootstrap peers, or on none" +
           (same_file ? "; pass --short-keyspace-revisions on all of them, or on none" : "");
  }
  return "peer " + settings_.peers[number - 1] + " (" + peer.info.node_id +
         ") has different settings; " + describe_difference(*peer.settings, settings_) +
         "; use the same settings on all bootstrap peers";
}

std::string Genesis::identity_obstacle() const {
  if (restored_number_ != 0 && restored_number_ != own_number_) {
    return "the snapshot was restored for entry " + std::to_string(restored_number_) +
           " of cluster.bootstrap_peers, but this node is entry " + std::to_string(own_number_) +
           ": restore again";
  }
  if (record_ && record_->settings != settings_) {
    return "the incomplete bootstrap of cluster " + uuid_text(record_->cluster_id) +
           " used different settings; " + describe_difference(record_->settings, settings_) +
           "; revert the settings, or start with empty data directories on all bootstrap peers";
  }
  std::map<std::string, uint32_t> ids{{identity_.node_id, own_number_}};
  for (const auto& [number, peer] : peers_) {
    const auto [other, fresh] = ids.emplace(peer.info.node_id, number);
    if (!fresh) {
      return "two bootstrap peers have the node.id " + other->first + ": " +
             settings_.peers[other->second - 1] + " and " + settings_.peers[number - 1];
    }
    if (peer.record_id != kNoUuid && record_ && peer.record_id != record_->cluster_id) {
      return "peer " + settings_.peers[number - 1] + " has an incomplete bootstrap of cluster " +
             uuid_text(peer.record_id) + ", but this node has one of cluster " +
             uuid_text(record_->cluster_id);
    }
    const ClusterMember* member = record_ ? record_->member(number) : nullptr;
    if (member && member->instance != uuid_of(peer.info.instance_uuid)) {
      return "peer " + settings_.peers[number - 1] +
             " has changed its data directory since the bootstrap of cluster " +
             uuid_text(record_->cluster_id) +
             " began; start with empty data directories on all bootstrap peers";
    }
    if (own_number_ == 1 && !record_ && peer.record_id != kNoUuid) {
      return "peer " + settings_.peers[number - 1] + " has an incomplete bootstrap of cluster " +
             uuid_text(peer.record_id) +
             ", whose record this node has lost; start with empty data directories on all "
             "bootstrap peers";
    }
  }
  return "";
}

// All are here and of one mind: the first of the list goes on.
void Genesis::drive() {
  if (own_number_ != 1) return;
  if (!record_) {
    if (!saving_) save(mint());
    return;
  }
  bool all = true;
  for (const auto& [number, peer] : peers_) {
    if (peer.accepted) continue;
    all = false;
    GenesisMessage offer;
    offer.type = MessageType::genesis_offer;
    offer.record = *record_;
    send(number, offer);
  }
  if (prepare_data() && all) join();
}

GenesisRecord Genesis::mint() const {
  GenesisRecord record;
  for (size_t i = 0; i < 16; i += 8) {
    const uint64_t bits = host_->random()->next();
    std::memcpy(record.cluster_id.data() + i, &bits, 8);
  }
  // The marks of a random UUID (RFC 9562, version 4); they also keep it from being zero.
  record.cluster_id[6] = static_cast<uint8_t>((record.cluster_id[6] & 0x0F) | 0x40);
  record.cluster_id[8] = static_cast<uint8_t>((record.cluster_id[8] & 0x3F) | 0x80);
  record.settings = settings_;
  record.revisions = agreed_revisions();
  for (uint32_t number = 1; number <= settings_.nodes(); ++number) {
    ClusterMember member;
    member.number = number;
    const auto found = peers_.find(number);
    const bool self = found == peers_.end();
    member.node_id = self ? identity_.node_id : found->second.info.node_id;
    member.instance = uuid_of(self ? identity_.instance_uuid : found->second.info.instance_uuid);
    member.raft_address =
        settings_.peers.empty() ? identity_.raft_address : settings_.peers[number - 1];
    member.api_address = self ? identity_.api_address : found->second.info.api_address;
    record.members.push_back(std::move(member));
  }
  return record;
}

bool Genesis::on_message(uint32_t from, const PeerInfo* info, ByteView payload) {
  GenesisMessage message;
  if (!decode_genesis_message(payload, &message)) return false;
  switch (message.type) {
    case MessageType::genesis_state:
      on_state(from, info, message);
      break;
    case MessageType::genesis_offer:
      on_offer(from, message.record);
      break;
    case MessageType::genesis_accept: {
      const auto found = peers_.find(from);
      if (joined_ || found == peers_.end() || !record_) break;
      if (message.cluster_id != record_->cluster_id) break;
      found->second.accepted = true;
      evaluate();
      break;
    }
    case MessageType::invitation:
      on_invitation(from, message.record);
      break;
    case MessageType::genesis_commit:
      if (!joined_ && record_ && message.cluster_id == record_->cluster_id) join();
      break;
    default:
      return false;
  }
  return true;
}

void Genesis::on_state(uint32_t from, const PeerInfo* info, const GenesisMessage& message) {
  if (joined_) {
    if (record_ && message.cluster_id == record_->cluster_id) {
      GenesisMessage commit;
      commit.type = MessageType::genesis_commit;
      commit.cluster_id = record_->cluster_id;
      send(from, commit);
    }
    return;
  }
  const auto found = peers_.find(from);
  if (found == peers_.end()) return;
  found->second.up = true;
  if (info) found->second.info = *info;
  found->second.settings = message.settings;
  found->second.record_id = message.cluster_id;
  found->second.revisions = message.revisions;
  evaluate();
}

void Genesis::on_offer(uint32_t from, const GenesisRecord& record) {
  if (joined_ || from != 1 || own_number_ == 0) return;
  const ClusterMember* own = record.member(own_number_);
  if (record.settings != settings_ || !own || own->node_id != identity_.node_id ||
      own->instance != uuid_of(identity_.instance_uuid)) {
    return;  // what differs shows in its state, or it is of an earlier life of this node
  }
  if (!record_) {
    LogLevel unused{};
    if (!saving_ && veto(&unused).empty()) save(record);
    return;
  }
  if (record_->cluster_id != record.cluster_id) return;  // obstacle() tells
  if (!prepare_data()) return;
  GenesisMessage accept;
  accept.type = MessageType::genesis_accept;
  accept.cluster_id = record.cluster_id;
  send(from, accept);
}

// From a member of a cluster that is there already, whom this node knows by its own
// bootstrap_peers. The first one counts: once its record is written, no other cluster's is taken.
void Genesis::on_invitation(uint32_t from, const GenesisRecord& record) {
  const auto found = peers_.find(from);
  if (joined_ || record_ || saving_ || found == peers_.end()) return;
  if (uuid_of(found->second.info.cluster_id) != record.cluster_id) return;
  const ClusterMember* own = record.member(record.admission.number);
  if (!own || own->instance != uuid_of(identity_.instance_uuid)) return;
  save(record);
}

void Genesis::save(GenesisRecord record) {
  if (!may_write_) return;
  std::shared_ptr<bool> alive = alive_;
  Host* host = host_;
  saving_ = submit(host->workers(), [this, alive, host, record = std::move(record)] {
    const Status status = save_genesis_record(host->files(), record);
    post(host->loop(0), [this, alive, status, record] {
      if (*alive) saved(status, record);
    });
  });
  if (!saving_) not_written("cannot write the bootstrap record: the I/O queue is full");
}

void Genesis::saved(Status status, const GenesisRecord& record) {
  if (!timer_) return;  // stopped
  saving_ = false;
  if (!status.ok()) {
    not_written(std::string("the file ") + kGenesisPath +
                " cannot be written: " + describe(status));
  } else {
    write_error_.clear();
    record_ = record;
    if (own_number_ != 1) on_offer(1, record);
  }
  evaluate();
}

// It is tried again with the timer: a full disk, or a lack of file descriptors, passes.
void Genesis::not_written(std::string why) {
  may_write_ = false;
  write_error_ = std::move(why);
}

void Genesis::join() {
  if (!may_write_ || !prepare_data()) return;
  for (const ClusterMember& member : record_->members) {
    if (member.instance == uuid_of(identity_.instance_uuid)) own_number_ = member.number;
  }
  const Status status = host_->join_cluster(record_->cluster_id.data(), own_number_);
  if (!status.ok()) return not_written("the identity file cannot be written: " + describe(status));
  // Without the copy the node works as well.
  (void)save_genesis_record(host_->files(), *record_, kGenesisCopyPath);
  joined_ = is_new_ = true;
  problem_.clear();
  // Numbers were places in the list of peers until now.
  for (const auto& [number, peer] : peers_) {
    if (!record_->member(number)) host_->peers()->assign(number, nullptr, "", nullptr);
  }
  for (const ClusterMember& member : record_->members) {
    if (member.number == own_number_) continue;
    host_->peers()->assign(member.number, member.raft_address.c_str(), member.node_id.c_str(),
                           member.instance.data());
  }
  log_line(host_, LogLevel::info, "this node is member #", own_number_, " of cluster ",
           uuid_text(record_->cluster_id), " with ", record_->members.size(), " nodes, ",
           describe(record_->settings));
  for (const auto& [number, peer] : peers_) {
    GenesisMessage commit;
    commit.type = MessageType::genesis_commit;
    commit.cluster_id = record_->cluster_id;
    if (own_number_ == 1) send(number, commit);
  }
  on_joined_(*record_);
}

void Genesis::say(LogLevel level, std::string problem) {
  if (problem == problem_) return;
  problem_ = std::move(problem);
  needs_operator_ = level != LogLevel::info;
  log_line(host_, level, problem_);
}

}  // namespace grey::kv

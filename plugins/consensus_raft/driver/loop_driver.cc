#include "driver/loop_driver.h"

#include <algorithm>
#include <utility>

#include "driver/restoration.h"
#include "grey/glue/mark.h"
#include "grey/host_load.h"
#include "log/names.h"

namespace grey::raft {
namespace {

constexpr uint64_t kSlowTickNs = 250'000'000;
// What clients write between two measurements of the disk must fit into min_free.
constexpr uint64_t kFillingDiskTickNs = 50'000'000;
constexpr uint64_t kShortestNs = 500'000;
constexpr uint64_t kDrainLimitNs = 2'000'000'000;
constexpr uint32_t kConfirmingReadsLevel = 4;
constexpr uint32_t kReplayPositionLevel = 6;
constexpr uint64_t kFrameLimit = 4 << 20;  // a frame that has grown so large goes out at once

// Whether the node's earlier replica is given up for the one that is asked for. That one's engine
// holds something where damage took from the log how it had begun. What was applied is committed,
// whoever applied it.
bool may_replace(const LogHandle& group, const GroupOptions& options, StateMachine* machine) {
  const bool fits = machine->applied().index == 0 || group.state().damaged_until;
  return options.replica_count == 0 && options.replica_id > group.state().replica.value() && fits;
}

}  // namespace

LoopDriver::LoopDriver(Host* host, uint32_t index, LoopLogs* logs, const DriverOptions& options,
                       SnapshotLimits* snapshots, SpaceWatch* space, SlowDiskWatch* disks,
                       KnownReplicas* known, LoopGauges* gauges)
    : host_(host),
      loop_(host->loop(index)),
      logs_(logs),
      options_(options),
      snapshots_(snapshots),
      space_(space),
      disks_(disks),
      known_(known),
      gauges_(gauges),
      metrics_(DriverMetrics::make(host->meter())),
      liveness_(options.election_timeout_ns),
      drops_(loop_, known),
      step_task_([this] { step(); }),
      timer_task_([this] { on_timer(); }) {}

LoopDriver::~LoopDriver() = default;

void LoopDriver::start() {
  timer_ = Ref<Timer>::adopt(loop_->make_timer(&timer_task_));
  host_->peers()->add_observer(loop_, this);
  arm_timer(loop_->now_ns());
}

uint32_t LoopDriver::own_node() {
  if (own_node_ == 0) {
    Identity identity{};
    identity.struct_size = sizeof(identity);
    host_->identity(&identity);
    own_node_ = identity.number;
  }
  return own_node_;
}

// --- Opening.

Status LoopDriver::open(const GroupOptions& options, StateMachine* machine, Group** out,
                        ErrorText* error) {
  const std::string name = name_of_group(options.group);
  if (stopping_ || groups_.count(options.group) != 0) {
    set_error(error, name + (stopping_ ? ": the plugin is stopping" : " is already open"));
    return make_status(StatusCode::already_exists);
  }
  if (const Lane* lane = logs_->port_of(options.group).lane; lane->failed()) {
    set_error(error, name + ": its log lane has failed: " + lane->failure());
    return make_status(StatusCode::failed);
  }
  LogHandle* group = logs_->find(options.group);
  const bool another = group && group->state().replica.value() != options.replica_id;
  if (another && !may_replace(*group, options, machine)) {
    set_error(error, name + ": the log belongs to replica " +
                         std::to_string(group->state().replica.value()) + ", not to " +
                         std::to_string(options.replica_id));
    return make_status(StatusCode::failed_precondition);
  }
  if (group && !another && group->state().dropped()) {
    set_error(error, name + ": replica " + std::to_string(options.replica_id) +
                         " was permanently dropped; a new replica needs a higher id");
    return make_status(StatusCode::failed_precondition);
  }
  if (!group || another) {
    const std::optional<GroupState> state = first_state(options);
    if (!state) {
      set_error(error, name + ": invalid replica placement");
      return make_status(StatusCode::invalid_argument);
    }
    if (another) {
      group->replace(*state);
    } else {
      group = logs_->add(options.group, *state);
    }
  }
  if (!group->restored()) {
    // Opened before in this process: what the core knew then is gone with it.
    set_error(error, name + " was stopped; restart the node to reopen it");
    return make_status(StatusCode::failed_precondition);
  }
  auto replica = make_ref<GroupReplica>(static_cast<GroupHost*>(this), group,
                                        restore_replica(host_, group, machine), machine, options);
  groups_.emplace(options.group, replica);
  known_->opened(options.group, options.replica_id);
  share_memory();
  for (const auto& [node, peer] : peers_) {
    if (peer.gone) replica->node_gone(node);
  }
  *out = replica.detach();
  return ok_status();
}

// New groups are spread over the loops, so each loop soon learns of a higher count.
void LoopDriver::share_memory() {
  if (!known_->has_more_groups_than(options_.bootstrap_groups)) return;
  const uint64_t before = options_.entry_cache;
  options_.share_memory(host_->config(), known_->count());
  if (options_.entry_cache == before) return;
  for (const auto& [number, group] : groups_) group->resize_entry_cache();
}

void LoopDriver::drop(uint32_t group, uint64_t replica_id, Completion* done) {
  if (!stopping_ && groups_.count(group) == 0) {
    return drops_.drop(logs_, group, replica_id, done);
  }
  const Status status = stopping_
                            ? make_status(StatusCode::cancelled, "the plugin is stopping")
                            : make_status(StatusCode::failed_precondition, "the replica is open");
  post(loop_, [done, status] { done->complete(status); });
}

// --- The turn.

void LoopDriver::wake(GroupReplica* replica) {
  if (replica->in_step_queue) return;
  replica->in_step_queue = true;
  queue_.push_back(replica);
  schedule_step();
}

void LoopDriver::schedule_step() {
  if (step_scheduled_) return;
  step_scheduled_ = true;
  loop_->defer(TurnPhase::step, &step_task_);
}

void LoopDriver::step() {
  stepping_.swap(queue_);
  // Busy groups must not use up the time for applying in every iteration.
  if (!std::ranges::is_sorted(stepping_, {}, &GroupReplica::apply_waits_since_ns)) {
    std::ranges::stable_sort(stepping_, {}, &GroupReplica::apply_waits_since_ns);
  }
  // What is woken from here on is for the next round of this phase.
  for (GroupReplica* replica : stepping_) {
    replica->in_step_queue = false;
    replica->step();
  }
  stepping_.clear();
  send_frames();
  step_scheduled_ = false;
  if (!queue_.empty()) schedule_step();
}

// A deadline that was put off is found so when the earlier one comes.
void LoopDriver::wake_at(GroupReplica* replica, uint64_t deadline_ns) {
  if (deadline_ns >= replica->looked_at_ns) return;
  deadlines_.erase({replica->looked_at_ns, replica->number()});
  replica->looked_at_ns = deadline_ns;
  deadlines_[{deadline_ns, replica->number()}] = replica;
  arm_timer(deadline_ns);
}

void LoopDriver::arm_timer(uint64_t deadline_ns) {
  // A deadline that is over already is looked at soon, but not again and again in this moment.
  const uint64_t at = std::max(deadline_ns, loop_->now_ns() + kShortestNs);
  if (at >= timer_at_ns_) return;
  timer_at_ns_ = at;
  timer_->arm(at);
}

void LoopDriver::on_timer() {
  timer_at_ns_ = UINT64_MAX;
  if (stopping_) return;
  const uint64_t now = loop_->now_ns();
  if (now >= slow_at_ns_) slow_tick();
  if (now >= alive_at_ns_) say_alive();
  look_for_silence();
  std::vector<GroupReplica*> due;
  while (!deadlines_.empty() && deadlines_.begin()->first.first <= now) {
    due.push_back(deadlines_.begin()->second);
    due.back()->looked_at_ns = UINT64_MAX;
    deadlines_.erase(deadlines_.begin());
  }
  for (GroupReplica* group : due) {
    group->on_time();
    // Those that were woken tell their next deadline at the end of their step.
    if (!group->in_step_queue) wake_at(group, group->next_deadline_ns());
  }
  arm_timer(std::min({slow_at_ns_, alive_at_ns_, liveness_.next_deadline_ns()}));
  if (!deadlines_.empty()) arm_timer(deadlines_.begin()->first.first);
}

void LoopDriver::slow_tick() {
  slow_at_ns_ = loop_->now_ns() + (space_->filling_up() ? kFillingDiskTickNs : kSlowTickNs);
  uint64_t lag = 0;
  uint64_t asleep = 0;
  uint64_t leaderless = 0;
  for (const auto& [number, group] : groups_) {
    group->on_slow_tick();
    if (group->lacks_leader() && group->is_serving()) ++leaderless;
    if (group->asleep()) ++asleep;
    if (number != kControlGroup) lag = std::max(lag, group->lag());
  }
  gauges_->lag.store(lag, std::memory_order_relaxed);
  gauges_->asleep.store(asleep, std::memory_order_relaxed);
  if ((leaderless != 0) != leaders_missing_) tell_of_leaders(leaderless);
  for (const auto& [number, lane] : logs_->own_lanes()) {
    if (space_->lane_files().has_missing_files(number)) {
      lane->fail(make_status(StatusCode::corruption,
                             "log files were deleted; stop this node and run greyctl repair"));
    }
    lane->show_condition(options_.election_timeout_ns);
    lane->save_commit_indexes();
    lane->retain(space_->retention(), replay_limits());
  }
  logs_->flush();
  drops_.look_at_lanes();
  if (loop_->index() == 0) space_->look();
  watch_disk_speed();
  if (drained_) continue_drain();
}

// Half of what a transfer may use, so that a full replay log does not restart transfers.
ReplayLimits LoopDriver::replay_limits() const {
  return {std::min(options_.max_replay_log / space_->lanes(), space_->spare_bytes_per_lane() / 2),
          options_.max_replay_index / space_->lanes()};
}

void LoopDriver::watch_disk_speed() {
  const auto load = query_interface<LoopLoad>(loop_);
  for (const auto& [number, lane] : logs_->own_lanes()) {
    disks_->record_sync(lane->take_sync_ns(SlowDiskDetector::kTickNs / 2),
                        load ? load->lag_ns() : 0);
  }
  if (loop_->index() != 0) return;
  std::vector<uint32_t> nodes;
  for (const auto& [node, peer] : peers_) {
    if (peer.up) nodes.push_back(node);
  }
  // This lane holds the control group, of which every member has a replica.
  LanePort& port = logs_->port_of(kControlGroup);
  if (disks_->tick(nodes) && !space_->nearly_full()) {
    port.requests.send([lane = port.lane] { lane->probe_disk(); });
  }
}

void LoopDriver::tell_of_leaders(uint64_t missing) {
  leaders_missing_ = missing != 0;
  if (!leaders_missing_) return log_line(host_, LogLevel::info, "all local shards have a leader");
  log_line(host_, LogLevel::warning, missing, " of ", groups_.size(),
           " local Raft groups have no leader and reject writes: too few replicas are reachable "
           "and intact");
}

// --- Instead of heartbeats of groups that sleep.

// One message a node for all slots of this loop, in the same turns as the heartbeats of groups.
void LoopDriver::say_alive() {
  const uint64_t now = loop_->now_ns();
  alive_at_ns_ = (now / options_.heartbeat_interval_ns + 1) * options_.heartbeat_interval_ns;
  Identity self{};
  self.struct_size = sizeof(self);
  host_->identity(&self);
  feature_level_ = self.level;
  LivenessMessage message{self.boot_nonce, 0, logs_->slots(),
                          logs_->live_slots(options_.election_timeout_ns)};
  if (message.alive.empty()) return;
  for (auto& [node, peer] : peers_) {
    if (!peer.up) continue;
    message.losses = peer.losses;
    ByteWriter frame;
    put_frame_header(FrameKind::liveness, &frame);
    put_liveness(message, &frame);
    const ByteView bytes = frame.view();
    (void)host_->peers()->send(node, kChannelConsensus, loop_->index(), &bytes, 1);
  }
}

void LoopDriver::receive_liveness(uint32_t from_node, uint32_t route,
                                  const LivenessMessage& message) {
  if (stopping_ || is_over(from_node, message.boot_nonce)) return;
  const bool whole = liveness_.heard(from_node, route, message, loop_->now_ns());
  if (!whole) messages_lost(from_node);
  arm_timer(loop_->now_ns() + options_.election_timeout_ns);
}

void LoopDriver::look_for_silence() {
  for (const LaneLiveness::Lane& lane : liveness_.take_silent(loop_->now_ns())) {
    for (const auto& [number, group] : groups_) {
      if (lane.holds(number)) group->lane_silent(lane.node);
    }
  }
}

// Of any group, to or from the node: those that sleep make sure that they still agree.
void LoopDriver::messages_lost(uint32_t node) {
  for (const auto& [number, group] : groups_) group->messages_lost(node);
}

// --- The network.

void LoopDriver::send(uint32_t node, uint32_t group, const Message& message) {
  const auto* read = std::get_if<ReadIndexRequest>(&message.body);
  if (read && read->confirms_leader && feature_level_ < kConfirmingReadsLevel) {
    return send(node, group,
                {message.from, message.to, message.term, ReadIndexRequest{read->context}});
  }
  const auto* heartbeat = std::get_if<Heartbeat>(&message.body);
  if (heartbeat && heartbeat->replay_after && feature_level_ < kReplayPositionLevel) {
    Heartbeat older = *heartbeat;
    older.replay_after.reset();
    return send(node, group, {message.from, message.to, message.term, older});
  }
  const auto found = peers_.find(node);
  if (found == peers_.end() || !found->second.up) return;
  ByteWriter& frame = found->second.frame;
  if (frame.empty()) put_frame_header(FrameKind::messages, &frame);
  put_message(group, message, &frame);
  frames_waiting_ = true;
  if (frame.size() >= kFrameLimit) send_frames();
  schedule_step();
}

void LoopDriver::send_frames() {
  if (!std::exchange(frames_waiting_, false)) return;
  for (auto& [node, peer] : peers_) {
    if (peer.frame.empty()) continue;
    const ByteView bytes = peer.frame.view();
    // Raft bears the loss of any message; what is lost is sent again.
    const Status status = host_->peers()->send(node, kChannelConsensus, loop_->index(), &bytes, 1);
    peer.frame.clear();
    if (!status.ok()) {
      observe(metrics_.frames_dropped, 1);
      ++peer.losses;
      messages_lost(node);
    }
    peer.frame.shrink_above(kFrameLimit);
  }
}

Status LoopDriver::send_snapshot(uint32_t node, const SnapshotMessage& message) {
  snapshot_frame_.clear();
  const ByteView behind = put_snapshot_message(message, &snapshot_frame_);
  const ByteView parts[] = {snapshot_frame_.view(), behind};
  return host_->peers()->send(node, kChannelSnapshot, loop_->index(), parts, 2);
}

bool LoopDriver::connected(uint32_t node) {
  const auto found = peers_.find(node);
  return found != peers_.end() && found->second.up;
}

uint32_t LoopDriver::next_connected(uint32_t after) {
  const auto is_up = [](const auto& each) { return each.second.up; };
  const auto found = std::find_if(peers_.upper_bound(after), peers_.end(), is_up);
  return found == peers_.end() ? 0 : found->first;
}

bool LoopDriver::receive(uint32_t from_node, uint32_t group, Message message) {
  const auto found = groups_.find(group);
  return found == groups_.end() || found->second->receive(from_node, std::move(message));
}

void LoopDriver::receive_snapshot(uint32_t from_node, const SnapshotMessage& message,
                                  const Buffer& frame) {
  const auto found = groups_.find(message.group);
  if (found != groups_.end()) found->second->receive_snapshot(from_node, message, frame);
}

void LoopDriver::on_peer_up(const PeerInfo* info) noexcept {
  if (info->number == 0 || info->number == own_node()) return;
  PeerNode& peer = peers_[info->number];
  const bool rebooted = peer.boot_nonce != 0 && peer.boot_nonce != info->boot_nonce;
  peer.boot_nonce = info->boot_nonce;
  peer.gone = false;
  if (rebooted) GREY_MARK("peers: a node is back before it was missed");
  if (rebooted) node_gone(info->number);
  liveness_.node_up(info->number, loop_->now_ns());
  arm_timer(liveness_.next_deadline_ns());
  if (peer.up && !rebooted) return;
  peers_[info->number].up = true;
  for (const auto& [number, group] : groups_) {
    group->node_up(info->number);
    wake(group.get());
  }
}

// A link that closed says nothing about the node: the kernel dials, and what it finds is news.
void LoopDriver::on_peer_down(uint32_t number, PeerDown reason) noexcept {
  PeerNode& peer = peers_[number];
  peer.up = false;
  peer.frame.clear();
  ++peer.losses;
  messages_lost(number);
  const bool gone =
      reason == PeerDown::refused || reason == PeerDown::goodbye || reason == PeerDown::rebooted;
  if (!gone) return;
  peer.gone = true;
  node_gone(number);
}

bool LoopDriver::is_over(uint32_t node, uint64_t boot_nonce) const {
  const auto found = peers_.find(node);
  if (found == peers_.end()) return false;
  const PeerNode& peer = found->second;
  return peer.gone || (peer.boot_nonce != 0 && peer.boot_nonce != boot_nonce);
}

void LoopDriver::node_gone(uint32_t node) {
  liveness_.forget(node);
  for (const auto& [number, group] : groups_) group->node_gone(node);
}

// --- The end.

void LoopDriver::drain(std::function<void()> done) {
  draining_ = true;
  drained_ = std::move(done);
  drain_until_ns_ = loop_->now_ns() + kDrainLimitNs;
  continue_drain();
}

void LoopDriver::continue_drain() {
  bool leads = false;
  for (const auto& [number, group] : groups_) leads = group->hand_over(&attempt_) || leads;
  if (!leads || loop_->now_ns() >= drain_until_ns_) std::exchange(drained_, nullptr)();
}

void LoopDriver::drain_again() {
  if (!drained_ || drain_scheduled_) return;
  drain_scheduled_ = true;
  post(loop_, [this] {
    drain_scheduled_ = false;
    if (drained_) continue_drain();
  });
}

void LoopDriver::stop(std::function<void()> done) {
  stopping_ = true;
  drained_ = nullptr;
  stopped_ = std::move(done);
  if (timer_) timer_->cancel();
  host_->peers()->remove_observer(loop_, this);
  if (groups_.empty()) return finish_stop();
  for (const auto& [number, group] : groups_) {
    if (!group->stopping()) group->stop(completion([](Status) {}));
  }
}

void LoopDriver::closed(GroupReplica* replica) {
  const auto found = groups_.find(replica->number());
  if (found == groups_.end()) return;
  const Ref<GroupReplica> keep = std::move(found->second);
  groups_.erase(found);
  if (replica->in_step_queue) std::erase(queue_, replica);
  deadlines_.erase({replica->looked_at_ns, replica->number()});
  if (groups_.empty() && stopped_) {
    post(loop_, [this] { finish_stop(); });
  }
}

void LoopDriver::finish_stop() {
  if (!stopped_) return;
  timer_ = {};
  logs_->deliver(std::exchange(stopped_, nullptr));
}

void LoopDriver::close(std::function<void()> done) {
  logs_->close([this, done = std::move(done)] {
    drops_.close();
    done();
  });
}

}  // namespace grey::raft

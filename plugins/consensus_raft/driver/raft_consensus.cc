#include "driver/raft_consensus.h"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

#include "grey/glue/memory_share.h"
#include "grey/notices.h"
#include "log/lane_set.h"
#include "log/names.h"

namespace grey::raft {

// Keeps the gauges that are about all loops.
class GaugeRefresher final : public MetricRefresher {
 public:
  GaugeRefresher(Meter* meter, const LoopGauges* loops, size_t count, SnapshotLimits* snapshots)
      : loops_(loops),
        count_(count),
        snapshots_(snapshots),
        lag_(gauge(meter, "grey_replication_lag",
                   "Largest replica lag, in entries, among shards led by this node.")),
        asleep_(gauge(meter, "grey_raft_quiescent_groups",
                      "Quiesced groups on this node (idle, no heartbeats).")),
        sending_(gauge(meter, "grey_raft_snapshots_sending",
                       "Outgoing snapshot transfers in progress.")),
        receiving_(gauge(meter, "grey_raft_snapshots_receiving",
                         "Incoming snapshot transfers in progress.")) {}

  void refresh() noexcept override {
    uint64_t greatest = 0;
    uint64_t asleep = 0;
    for (size_t i = 0; i < count_; ++i) {
      greatest = std::max(greatest, loops_[i].lag.load(std::memory_order_relaxed));
      asleep += loops_[i].asleep.load(std::memory_order_relaxed);
    }
    lag_->set(static_cast<double>(greatest));
    asleep_->set(static_cast<double>(asleep));
    sending_->set(snapshots_->running(SnapshotDirection::sending));
    receiving_->set(snapshots_->running(SnapshotDirection::receiving));
  }

 private:
  static Ref<Instrument> gauge(Meter* meter, const char* name, const char* help) {
    return Ref<Instrument>::adopt(meter->instrument(MetricKind::gauge, name, help, "", nullptr, 0));
  }

  const LoopGauges* loops_;
  size_t count_;
  SnapshotLimits* snapshots_;
  Ref<Instrument> lag_;
  Ref<Instrument> asleep_;
  Ref<Instrument> sending_;
  Ref<Instrument> receiving_;
};

RaftConsensus::RaftConsensus(Object* owner, Host* host)
    : InterfaceOf<Consensus>(owner), host_(host), messages_(this), snapshots_(this) {}

RaftConsensus::~RaftConsensus() = default;

Status RaftConsensus::start(ErrorText* error) {
  options_ = DriverOptions::from(host_);
  log_line(host_, LogLevel::info, "entry_cache is ", size_text(options_.entry_cache),
           " and max_inflight is ", size_text(options_.max_inflight_bytes), " per group");
  Result<std::vector<std::unique_ptr<Lane>>> lanes = open_lanes(host_, options_.log(), error);
  if (!lanes.ok()) return lanes.status();
  lanes_ = std::move(lanes).value();
  space_ =
      std::make_unique<SpaceWatch>(host_, options_.min_free, lanes_.size(), options_.segment_size);
  disks_ = std::make_unique<SlowDiskWatch>(host_, options_);
  const uint32_t loops = host_->loop_count();
  report_ignored_lanes();
  map_ = std::make_unique<LoopMap>(loops, static_cast<uint32_t>(lanes_.size()),
                                   host_->config()->count("cluster.bootstrap_peers"));
  gauges_ = std::make_unique<LoopGauges[]>(loops);
  snapshot_limits_ =
      std::make_unique<SnapshotLimits>(options_.snapshot_rate, options_.snapshot_transfers);
  refresher_ = std::make_unique<GaugeRefresher>(host_->meter(), gauges_.get(), loops,
                                                snapshot_limits_.get());
  if (MetricsHub* hub = host_->metrics_hub()) hub->add_refresher(refresher_.get());
  refused_frames_ = Ref<Instrument>::adopt(
      host_->meter()->instrument(MetricKind::counter, "grey_raft_refused_frames_total",
                                 "Invalid Raft messages received and dropped.", "", nullptr, 0));
  for (uint32_t i = 0; i < loops; ++i) {
    logs_.push_back(std::make_unique<LoopLogs>(host_, i, map_.get(), lanes_));
    drivers_.push_back(std::make_unique<LoopDriver>(host_, i, logs_[i].get(), options_,
                                                    snapshot_limits_.get(), space_.get(),
                                                    disks_.get(), &known_, &gauges_[i]));
  }
  for (const auto& lane : lanes_) known_.add(*lane);
  host_->peers()->set_handler(kChannelConsensus, &messages_);
  host_->peers()->set_handler(kChannelSnapshot, &snapshots_);
  host_->peers()->set_handler(kChannelDiskReports, disks_.get());
  // Not posted: another loop's first write could overtake a task that loop 0 posts to itself.
  logs_[0]->attach_lanes();
  for (uint32_t i = 1; i < loops; ++i)
    post(host_->loop(i), [this, i] { logs_[i]->attach_lanes(); });
  // A loop's tasks run in order, so groups are opened there only after this.
  for (uint32_t i = 0; i < loops; ++i) post(host_->loop(i), [this, i] { drivers_[i]->start(); });
  started_ = true;
  return ok_status();
}

void RaftConsensus::report_ignored_lanes() {
  const int64_t wanted = host_->config()->integer("lanes", 0);
  if (wanted == 0 || std::cmp_equal(wanted, lanes_.size())) return;
  const std::string text = "plugins.options.raft.lanes: " + std::to_string(wanted) +
                           " has no effect, because this data directory was created with " +
                           std::to_string(lanes_.size()) +
                           ". Remove the setting; event loops share the lanes";
  log_line(host_, LogLevel::warning, text);
  if (const auto notices = query_interface<Notices>(host_)) {
    notices->set("raft.lanes", NoticeKind::notice, text.c_str());
  }
}

Object* RaftConsensus::query(const char* interface_id) noexcept {
  if (std::string_view(interface_id) != SnapshotThrottle::kInterfaceId) {
    return InterfaceOf::query(interface_id);
  }
  retain();
  return &throttle_;
}

uint32_t RaftConsensus::loop_of(uint32_t group) noexcept {
  return map_->loop_of_group(group);
}

Status RaftConsensus::open_group(const GroupOptions* options, StateMachine* machine, Group** out,
                                 ErrorText* error) noexcept {
  LoopDriver& driver = *drivers_[loop_of(options->group)];
  return driver.open(*options, machine, out, error);
}

void RaftConsensus::drop_group(uint32_t group, uint64_t replica_id, Completion* done) noexcept {
  drivers_[loop_of(group)]->drop(group, replica_id, done);
}

// Said at most once a second. No link ends for it: whatever comes in may disturb only itself.
void RaftConsensus::refuse_frame(uint32_t from, const char* what) {
  refused_frames_->add(1);
  const uint64_t second = host_->clock()->monotonic_ns() / 1'000'000'000;
  if (refused_second_.exchange(second) == second) return;
  log_line(host_, LogLevel::warning, "dropped ", what, " from ", name_of_node(host_, from));
}

void RaftConsensus::MessageHandler::on_message(uint32_t from, uint32_t route,
                                               const BufferRef* payload,
                                               const PeerInfo* info) noexcept {
  RaftConsensus& owner = *owner_;
  const uint32_t here = owner.route_loop(route);
  if (from == 0 || owner.drivers_[here]->is_over(from, info->boot_nonce)) return;
  WireReader reader(view_of(*payload));
  const std::optional<FrameKind> kind = get_frame_header(&reader);
  if (kind == FrameKind::liveness) return owner.receive_liveness(from, route, &reader);
  if (!kind) return owner.refuse_frame(from, "a frame of unknown version or type");
  bool good = true;
  std::vector<std::vector<GroupMessage>> elsewhere;
  while (good) {
    std::optional<GroupMessage> message = next_message(&reader);
    if (!message) break;
    const uint32_t loop = owner.loop_of(message->group);
    if (loop == here) {
      good = owner.drivers_[here]->receive(from, message->group, std::move(message->message));
      continue;
    }
    elsewhere.resize(owner.drivers_.size());
    elsewhere[loop].push_back(std::move(*message));
  }
  for (uint32_t loop = 0; loop < elsewhere.size(); ++loop) {
    if (elsewhere[loop].empty()) continue;
    post(owner.host_->loop(loop), [&owner, loop, from, nonce = info->boot_nonce,
                                   messages = std::move(elsewhere[loop])]() mutable {
      LoopDriver& driver = *owner.drivers_[loop];
      if (driver.is_over(from, nonce)) return;
      for (GroupMessage& message : messages) {
        if (driver.receive(from, message.group, std::move(message.message))) continue;
        return owner.refuse_frame(from, "an invalid Raft message");
      }
    });
  }
  if (!good || !reader.done())
    owner.refuse_frame(from, "a malformed frame or invalid Raft message");
}

void RaftConsensus::receive_liveness(uint32_t from, uint32_t route, WireReader* reader) {
  std::optional<LivenessMessage> message = get_liveness(reader);
  // A loop's first slot has the loop's number.
  if (!message || route >= message->lanes) {
    return refuse_frame(from, "a malformed lane liveness message");
  }
  const uint32_t here = route_loop(route);
  uint64_t loops = 0;
  for (const uint32_t slot : message->alive)
    loops |= map_->loops_of_peer_slot(slot, message->lanes);
  for (; loops != 0; loops &= loops - 1) {
    const auto loop = static_cast<uint32_t>(std::countr_zero(loops));
    LoopDriver* driver = drivers_[loop].get();
    if (loop == here) {
      driver->receive_liveness(from, route, *message);
      continue;
    }
    post(host_->loop(loop), [driver, from, route, message = *message] {
      driver->receive_liveness(from, route, message);
    });
  }
}

void RaftConsensus::SnapshotHandler::on_message(uint32_t from, uint32_t route,
                                                const BufferRef* payload,
                                                const PeerInfo* info) noexcept {
  if (from == 0) return;
  std::optional<SnapshotMessage> message = get_snapshot_message(view_of(*payload));
  if (!message) return owner_->refuse_frame(from, "a malformed snapshot message");
  const uint32_t loop = owner_->loop_of(message->group);
  LoopDriver* driver = owner_->drivers_[loop].get();
  if (loop == owner_->route_loop(route)) {
    if (driver->is_over(from, info->boot_nonce)) return;
    return driver->receive_snapshot(from, *message, Buffer(*payload));
  }
  post(owner_->host_->loop(loop), [driver, from, nonce = info->boot_nonce,
                                   message = std::move(*message), frame = Buffer(*payload)] {
    if (!driver->is_over(from, nonce)) driver->receive_snapshot(from, message, frame);
  });
}

void RaftConsensus::on_every_loop(std::function<void(LoopDriver*, std::function<void()>)> function,
                                  std::function<void()> all_done) {
  auto left = std::make_shared<std::atomic<size_t>>(drivers_.size());
  for (size_t i = 0; i < drivers_.size(); ++i) {
    LoopDriver* driver = drivers_[i].get();
    post(host_->loop(static_cast<uint32_t>(i)), [this, driver, function, left, all_done] {
      function(driver, [this, left, all_done] {
        if (left->fetch_sub(1) == 1) post(host_->loop(0), all_done);
      });
    });
  }
}

void RaftConsensus::drain(Completion* done) {
  if (!started_) return done->complete(ok_status());
  on_every_loop(
      [](LoopDriver* driver, std::function<void()> one) { driver->drain(std::move(one)); },
      [done] { done->complete(ok_status()); });
}

void RaftConsensus::stop(Completion* done) {
  if (!started_) return done->complete(ok_status());
  host_->peers()->set_handler(kChannelConsensus, nullptr);
  host_->peers()->set_handler(kChannelSnapshot, nullptr);
  host_->peers()->set_handler(kChannelDiskReports, nullptr);
  if (MetricsHub* hub = host_->metrics_hub()) hub->remove_refresher(refresher_.get());
  on_every_loop([](LoopDriver* driver, std::function<void()> one) { driver->stop(std::move(one)); },
                [this, done] { close_log(done); });
}

void RaftConsensus::close_log(Completion* done) {
  const auto close_lanes = [this](LoopDriver* driver, std::function<void()> one) {
    logs_[driver->loop()->index()]->close_lanes(std::move(one));
  };
  on_every_loop(close_lanes, [this, done] {
    on_every_loop(&LoopDriver::close,
                  [this, done] { space_->close([done] { done->complete(ok_status()); }); });
  });
}

}  // namespace grey::raft

// A failure detector with a static member list. Each node sends a heartbeat to every node in
// cluster.bootstrap_peers. A member that falls silent becomes suspect, and then dead.
//
// Heartbeats use the peer links, so the plugin needs no port and no keys: the transport secures
// them. A member is listed from its first heartbeat on. One that joins the cluster later is not in
// the static list and is never listed; greyd shows the state of its link instead.
#include <cstdio>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "grey/glue/plugin.h"
#include "grey/glue/wire.h"
#include "grey/membership.h"
#include "grey/peers.h"

namespace {

using grey::MemberHealth;

constexpr uint8_t kHeartbeatVersion = 1;

std::string encode_heartbeat(uint64_t incarnation) {
  std::string bytes;
  grey::WireWriter writer(&bytes);
  writer.number(kHeartbeatVersion);
  writer.number(incarnation);
  return bytes;
}

// The sender's incarnation. A peer may run another plugin or version, so anything can arrive.
std::optional<uint64_t> decode_heartbeat(grey::ByteView bytes) {
  grey::WireReader reader(bytes);
  const auto version = reader.number<uint8_t>();
  const auto incarnation = reader.number<uint64_t>();
  if (!reader.done() || version != kHeartbeatVersion) return std::nullopt;
  return incarnation;
}

// Everything runs on loop 0, except visit() and loop_of().
class HeartbeatPlugin final : public grey::PluginBase,
                              private grey::PeerHandler,
                              private grey::Task {
 public:
  explicit HeartbeatPlugin(grey::Host* host) : PluginBase(host), face_(this) {
    expose(grey::Membership::kInterfaceId, &face_);
  }

  grey::Status start(grey::ErrorText* error) noexcept override {
    grey::ConfigView* config = host()->config();
    interval_ns_ = config->duration_ns("interval", 0);
    suspect_after_ns_ = config->duration_ns("suspect_after", 0);
    dead_after_ns_ = config->duration_ns("dead_after", 0);
    if (suspect_after_ns_ < 2 * interval_ns_ || dead_after_ns_ < suspect_after_ns_) {
      set_error(error,
                "plugins.options.my_plugin: suspect_after must be at least twice the interval, "
                "and dead_after at least suspect_after");
      return grey::make_status(grey::StatusCode::invalid_argument);
    }
    // The nodes in this list have the numbers 1 to list_size_.
    list_size_ = config->count("cluster.bootstrap_peers");
    incarnation_ = host()->clock()->wall_ms();

    grey::Identity self{};
    self.struct_size = sizeof(self);
    host()->identity(&self);
    members_[self.node_id] = {.number = kSelf, .incarnation = incarnation_};

    host()->peers()->set_handler(grey::kChannelMembership, this);
    timer_ = grey::Ref<grey::Timer>::adopt(host()->loop(0)->make_timer(this));
    timer_->arm(host()->loop(0)->now_ns());
    return grey::ok_status();
  }

  void stop(grey::Completion* done) noexcept override {
    timer_ = {};
    host()->peers()->set_handler(grey::kChannelMembership, nullptr);
    pass_loops(host()->loop_count() - 1, done);
  }

 private:
  static constexpr uint32_t kSelf = 0;  // no peer has this number

  struct Member {
    uint32_t number = 0;
    uint64_t incarnation = 0;  // when its process started, by its own clock
    uint64_t silent_ns = 0;
    MemberHealth health = MemberHealth::alive;
  };

  struct Face final : grey::InterfaceOf<grey::Membership> {
    explicit Face(HeartbeatPlugin* owner) : InterfaceOf(owner), plugin(owner) {}
    void visit(grey::MemberVisitor* visitor) noexcept override { plugin->visit(visitor); }
    HeartbeatPlugin* plugin;
  };

  void visit(grey::MemberVisitor* visitor) {
    const std::lock_guard lock(mutex_);
    for (const auto& [node_id, member] : members_) {
      grey::MemberState state{};
      std::snprintf(state.node_id, sizeof(state.node_id), "%s", node_id.c_str());
      state.health = member.health;
      state.incarnation = member.incarnation;
      visitor->member(&state);
    }
  }

  uint32_t loop_of(uint32_t /*route*/) noexcept override { return 0; }

  void on_message(uint32_t from, uint32_t /*route*/, const grey::BufferRef* payload,
                  const grey::PeerInfo* info) noexcept override {
    const std::optional<uint64_t> incarnation = decode_heartbeat(grey::view_of(*payload));
    if (!incarnation || from < 1 || from > list_size_) return;
    const std::lock_guard lock(mutex_);
    Member& member = members_.try_emplace(info->node_id, Member{.number = from}).first->second;
    if (member.number == kSelf) return;
    // A link keeps messages in order, so a lower incarnation means that a clock was set back.
    if (member.health != MemberHealth::alive || member.incarnation != *incarnation) {
      grey::log_line(host(), grey::LogLevel::info, info->node_id, " is alive, incarnation ",
                     *incarnation);
    }
    member = {.number = from, .incarnation = *incarnation};
  }

  // The timer: once per interval.
  void run() noexcept override {
    const std::string heartbeat = encode_heartbeat(incarnation_);
    const grey::ByteView part = grey::view_of(heartbeat);
    for (uint32_t number = 1; number <= list_size_; ++number) {
      // Fails for this node and for one without a link. The next heartbeat is the retry.
      (void)host()->peers()->send(number, grey::kChannelMembership, 0, &part, 1);
    }
    const std::lock_guard lock(mutex_);
    std::erase_if(members_, [this](const auto& entry) { return was_removed(entry.second); });
    for (auto& [node_id, member] : members_) {
      if (member.number != kSelf) count_silence(node_id, &member);
    }
    timer_->arm(host()->loop(0)->now_ns() + interval_ns_);
  }

  // Peers forgets a member that has left the cluster. Its node id may return under a new number.
  bool was_removed(const Member& member) const {
    grey::PeerInfo info{};
    info.struct_size = sizeof(info);
    return member.health != MemberHealth::alive && !host()->peers()->info(member.number, &info);
  }

  // Counts intervals instead of reading the clock, so that a pause of this process does not make
  // all the others look dead.
  void count_silence(const std::string& node_id, Member* member) const {
    MemberHealth health = MemberHealth::alive;
    if (member->silent_ns >= suspect_after_ns_) health = MemberHealth::suspect;
    if (member->silent_ns >= dead_after_ns_) health = MemberHealth::dead;
    member->silent_ns += interval_ns_;
    if (health == member->health) return;
    member->health = health;
    grey::log_line(host(), grey::LogLevel::warning, node_id,
                   health == MemberHealth::dead ? " is dead" : " is suspect");
  }

  // Another loop may still be inside loop_of(), so stop() completes after a turn of each loop.
  void pass_loops(uint32_t index, grey::Completion* done) {
    grey::post(host()->loop(index), [this, index, done] {
      if (index == 0) return done->complete(grey::ok_status());
      pass_loops(index - 1, done);
    });
  }

  Face face_;
  uint64_t interval_ns_ = 0;
  uint64_t suspect_after_ns_ = 0;
  uint64_t dead_after_ns_ = 0;
  uint32_t list_size_ = 0;
  uint64_t incarnation_ = 0;
  grey::Ref<grey::Timer> timer_;
  std::mutex mutex_;                       // guards members_
  std::map<std::string, Member> members_;  // by node id, the order that visit() promises
};

}  // namespace

GREY_PLUGIN_DESCRIPTOR(
    {.name = "my_plugin",
     .version = "1.0.0",
     .license = "Apache-2.0",
     .summary = "Failure detection with a static member list and heartbeats",
     .kind = "membership",
     .provides = {"grey.membership/1"},
     .options = {{.name = "interval",
                  .type = "duration",
                  .default_text = "500ms",
                  .allowed = "10ms..1m",
                  .documentation = "Time between heartbeats. Use the same value on all nodes."},
                 {.name = "suspect_after",
                  .type = "duration",
                  .default_text = "2s",
                  .allowed = "20ms..1h",
                  .documentation = "Silence after which a member is suspect."},
                 {.name = "dead_after",
                  .type = "duration",
                  .default_text = "8s",
                  .allowed = "20ms..1h",
                  .documentation = "Silence after which a member is dead."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new HeartbeatPlugin(host);
}

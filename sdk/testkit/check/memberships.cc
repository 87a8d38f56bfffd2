#include "memberships.h"

#include <cstring>

#include "acquaintances.h"
#include "grey/membership.h"

namespace grey::testkit {
namespace {

constexpr uint32_t kMachines = 5;
constexpr uint64_t kSeconds = 120;  // within which something has to be known

const char* word_for(MemberHealth health) {
  return health == MemberHealth::alive     ? "alive"
         : health == MemberHealth::suspect ? "suspect"
                                           : "dead";
}

// Five machines whose processes have heard of one another.
class Society {
 public:
  explicit Society(const Job& job)
      : stage_(job, kMachines, [this](SimProcess* process) {
          process->settings["network.gossip_addr"] = "0.0.0.0:7946";
          process->settings["cluster.bootstrap_peers"] =
              "10.0.0.1:9080,10.0.0.2:9080,10.0.0.3:9080,10.0.0.4:9080,10.0.0.5:9080";
          process->peers = acquaintances_.join(process);
        }) {}

  Stage& stage() { return stage_; }

  // What one machine says of another; nullptr: nothing.
  const char* said(uint32_t by, uint32_t of) {
    struct Reader final : MemberVisitor {
      void member(const MemberState* state) noexcept override {
        const std::string id(state->node_id, strnlen(state->node_id, sizeof(state->node_id)));
        malformed |= id.size() == sizeof(state->node_id) || state->health > MemberHealth::dead;
        if (!last.empty() && id <= last) unordered = "\"" + id + "\" after \"" + last + "\"";
        last = id;
        if (id == wanted) found = word_for(state->health);
      }
      std::string wanted, last, unordered;
      const char* found = nullptr;
      bool malformed = false;
    } reader;
    reader.wanted = stage_.machine(of).name();
    stage_.notes().asks("visit()");
    stage_.get<Membership>(by)->visit(&reader);
    if (reader.malformed) {
      stage_.notes().wrong(
          "visit() lists a malformed member; node_id must be terminated, and health must be "
          "alive, suspect or dead");
    }
    if (!reader.unordered.empty()) {
      stage_.notes().wrong("visit() lists " + reader.unordered +
                           "; members must be unique and sorted by id");
    }
    return reader.found;
  }

  // Each machine that runs says it of `of`, within the time that a cluster needs.
  void expect(uint32_t of, const char* health, const std::string& when, bool or_unknown = false) {
    uint32_t who = 0;
    const char* instead = nullptr;
    const auto agreed = [&] {
      for (uint32_t by = 1; by <= kMachines; ++by) {
        if (!stage_.runs(by)) continue;
        who = by;
        instead = said(by, of);
        if (!instead && or_unknown) continue;
        if (!instead || std::string(instead) != health) return false;
      }
      return true;
    };
    for (uint64_t second = 0; second < kSeconds; ++second) {
      if (agreed()) return;
      stage_.run_ms(1000);
    }
    if (agreed()) return;
    stage_.notes().wrong(
        when + ", " + std::to_string(kSeconds) + " s later, " + stage_.machine(who).name() +
        (instead ? " reports " : " does not list ") + stage_.machine(of).name() +
        (instead ? std::string(" is ") + instead : std::string()) + "; expected " + health);
  }
  void expect_all_alive(const std::string& when) {
    for (uint32_t of = 1; of <= kMachines; ++of) expect(of, "alive", when);
  }

 private:
  Acquaintances acquaintances_;
  Stage stage_;
};

// With the other machines down, only the plugin itself can keep a loop busy. A loop's clock
// advances only when the loop runs.
void expect_idle_after_stop(Stage& stage) {
  for (uint32_t other = 2; other <= kMachines; ++other) stage.crash(other, true);
  stage.stop(1, [&] {
    for (uint32_t index = 0; index < stage.host(1)->loop_count(); ++index) {
      const auto runs_again = [&] {
        const uint64_t before_ns = stage.loop(1, index)->now_ns();
        stage.run_ms(kSeconds * 1000);
        return stage.loop(1, index)->now_ns() != before_ns;
      };
      if (!runs_again() || !runs_again()) continue;
      stage.notes().wrong("the plugin still runs on loop " + std::to_string(index) + " " +
                          std::to_string(kSeconds) +
                          " s after stop() completed; stop() must cancel its timers");
    }
  });
}

}  // namespace

void check_meetings(const Job& job) {
  Society society(job);
  society.expect_all_alive("after discovery");
  society.stage().run_ms(300'000);
  for (uint32_t by = 1; by <= kMachines; ++by) {
    for (uint32_t of = 1; of <= kMachines; ++of) {
      const char* said = society.said(by, of);
      if (said && std::string(said) == "alive") continue;
      society.stage().notes().wrong("on a healthy network " + society.stage().machine(by).name() +
                                    " no longer reports that " +
                                    society.stage().machine(of).name() + " is alive");
    }
  }
  expect_idle_after_stop(society.stage());
}

void check_deaths(const Job& job) {
  Society society(job);
  Stage& stage = society.stage();
  society.expect_all_alive("after discovery");
  for (const bool power_loss : {true, false}) {
    const uint32_t victim = 1 + static_cast<uint32_t>(stage.random().below(kMachines));
    const std::string name = stage.machine(victim).name();
    stage.crash(victim, power_loss);
    society.expect(victim, "dead", "after " + name + (power_loss ? " lost power" : " was killed"));
    stage.start(victim);
    society.expect_all_alive("after " + name + " restarted");
  }
  stage.stop(2);
  society.expect(2, "dead", "after node-2 shut down cleanly", true);
}

void check_losses(const Job& job) {
  Society society(job);
  Stage& stage = society.stage();
  society.expect_all_alive("after discovery");
  stage.network().options().datagram_loss_percent = 20;
  stage.network().options().datagram_duplicate_percent = 20;
  for (uint64_t second = 0; second < 600 * job.times; ++second) {
    stage.run_ms(1000);
    for (uint32_t by = 1; by <= kMachines; ++by) {
      for (uint32_t of = 1; of <= kMachines; ++of) {
        const char* said = society.said(by, of);
        if (said && std::string(said) != "dead") continue;
        stage.notes().wrong("with 20% packet loss, " + stage.machine(by).name() +
                            (said ? " reports that " : " no longer lists ") +
                            stage.machine(of).name() + (said ? " is dead" : ""));
      }
    }
  }
  stage.network().options().datagram_loss_percent = 0;
  society.expect_all_alive("after packet loss ended");
}

void check_splits(const Job& job) {
  Society society(job);
  Stage& stage = society.stage();
  society.expect_all_alive("after discovery");
  const auto between = [&](void (SimNetwork::*change)(uint32_t, uint32_t)) {
    for (const uint32_t one : {1u, 2u}) {
      for (const uint32_t other : {3u, 4u, 5u}) {
        (stage.network().*change)(one, other);
        (stage.network().*change)(other, one);
      }
    }
  };
  between(&SimNetwork::block);
  stage.run_ms(300'000);
  if (const char* said = society.said(1, 3); said && std::string(said) == "alive") {
    stage.notes().wrong("node-1 reports node-3 alive after 300 s without contact");
  }
  between(&SimNetwork::unblock);
  society.expect_all_alive("after the network partition healed");
}

// Ports face whoever finds them.
void check_datagrams(const Job& job) {
  struct Deaf final : DatagramHandler {
    void on_datagram(const NetAddress*, ByteView) noexcept override {}
  } deaf;
  Society society(job);
  Stage& stage = society.stage();
  society.expect_all_alive("after discovery");
  Ref<Datagram> socket;
  stage.on_loop(5, [&] {
    Datagram* made = nullptr;
    (void)stage.host(5)->net()->bind_datagram(stage.loop(5), "0.0.0.0:999", &deaf, &made, nullptr);
    socket = Ref<Datagram>::adopt(made);
  });
  NetAddress to{};
  to.ip[0] = 10;
  to.port = 7946;
  for (uint64_t i = 0; i < 5000 * job.times; ++i) {
    stage.notes().progress(i, 5000 * job.times);
    to.ip[3] = static_cast<uint8_t>(1 + stage.random().below(kMachines));
    std::string text(stage.random().below(200), '\0');
    for (char& c : text) c = static_cast<char>(stage.random().next());
    stage.notes().asks("a random datagram and peer message: " + quote(text));
    stage.on_loop(5, [&] {
      const ByteView bytes = view_of(text);
      socket->send(&to, bytes);
      // A member may run another plugin or version.
      (void)stage.host(5)->peers()->send(to.ip[3], kChannelMembership, 0, &bytes, 1);
    });
    stage.run_ms(3);
  }
  society.expect_all_alive("after random datagrams");
  stage.on_loop(5, [&] { socket = {}; });
}

}  // namespace grey::testkit

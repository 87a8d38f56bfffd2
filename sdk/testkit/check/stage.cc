#include "stage.h"

#include "grey/glue/status.h"

namespace grey::testkit {

namespace {
constexpr uint32_t kLoops = 2;
constexpr uint64_t kLimitSeconds = 60;  // for what has to end by itself
constexpr uint64_t kAfterEndMs = 5000;  // for what comes though all should be over
}  // namespace

Stage::Stage(const Job& job, uint32_t machines, std::function<void(SimProcess*)> prepare)
    : job_(job),
      prepare_(std::move(prepare)),
      world_(job.seed),
      network_(&world_),
      random_(world_.random().branch()) {
  for (uint32_t number = 1; number <= machines; ++number) {
    machines_.push_back({std::make_unique<SimNode>(&world_, &network_, number), nullptr, {}});
    start(number);
  }
}

Stage::~Stage() {
  for (uint32_t number = 1; number <= machines_.size(); ++number) {
    if (runs(number)) stop(number);
  }
}

void Stage::start(uint32_t number) {
  boot(number, false);
}

bool Stage::try_start(uint32_t number) {
  if (boot(number, true)) return true;
  crash(number, false);
  return false;
}

bool Stage::boot(uint32_t number, bool may_fail) {
  Machine& machine = machines_[number - 1];
  machine.node->power_on();
  SimProcess* process = machine.node->boot(kLoops);
  process->settings["node.id"] = machine.node->name();
  machine.host = process->make_host("check", {});
  if (prepare_) prepare_(process);
  bool started = false;
  on_loop(number, [&] {
    const std::string name = job_.plugin.descriptor->name;
    ErrorText error = empty_error_text();
    notes().asks("grey_plugin_create");
    SimHost* host = process->make_host(name, job_.plugin.options(job_.settings));
    machine.plugin = Ref<Plugin>::adopt(job_.plugin.create(host, &error));
    if (!machine.plugin) notes().wrong("cannot create the plugin: " + std::string(error.text));
    notes().asks("start()");
    const Status status = machine.plugin->start(&error);
    started = status.ok();
    if (started || (may_fail && error.text[0] != '\0')) return;
    notes().wrong("start() returned " + describe(status) + ": " +
                  (error.text[0] != '\0' ? error.text : "ErrorText is empty"));
  });
  return started;
}

void Stage::end_stage_of_life(uint32_t number, const char* what,
                              void (Plugin::*call)(Completion*) noexcept) {
  Told told;
  told.asking = false;  // these may answer inside
  notes().asks(what);
  on_loop(number, [&] { (machines_[number - 1].plugin.get()->*call)(&told); });
  if (!run_until([&] { return told.times != 0; }, kLimitSeconds)) {
    notes().wrong(std::string(what) + " did not complete within " + std::to_string(kLimitSeconds) +
                  " simulated seconds");
  }
}

void Stage::stop(uint32_t number, const std::function<void()>& stopped) {
  end_stage_of_life(number, "drain()", &Plugin::drain);
  end_stage_of_life(number, "stop()", &Plugin::stop);
  notes().asks("destroying the plugin");
  run_ms(kAfterEndMs);
  if (stopped) stopped();
  on_loop(number, [&] { machines_[number - 1].plugin = {}; });
  run_ms(kAfterEndMs);
  machine(number).retire();
}

void Stage::crash(uint32_t number, bool power_loss) {
  // As a killed process does, it leaves its objects behind without their ends.
  (void)machines_[number - 1].plugin.detach();
  machine(number).crash(power_loss);
}

void Stage::on_loop(uint32_t number, const std::function<void()>& action, uint32_t index) {
  bool done = false;
  loop(number, index)->enqueue([&] {
    action();
    done = true;
  });
  run_until([&] { return done; }, kLimitSeconds);
}

bool Stage::run_until(const std::function<bool()>& done, uint64_t seconds) {
  return world_.run_until(world_.now_ns() + seconds * kSecondNs, done);
}

}  // namespace grey::testkit

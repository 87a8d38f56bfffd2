#include "daemon/daemon.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "commit/commit.h"
#include "daemon/error_place.h"
#include "daemon/plugins_json.h"
#include "daemon/reload_socket.h"
#include "daemon/runtime_sizing.h"
#include "daemon/startup_check.h"
#include "daemon/unix_socket.h"
#include "grey/api.h"
#include "grey/metrics.h"
#include "host/running_task.h"
#include "plugin/blame.h"
#include "plugin/descriptor_check.h"
#include "plugin/library.h"

namespace greyd {
namespace {

// Some elections' time, so that a slow moment costs no links, but within what an operator waits.
uint64_t silence_ns(const Config& config) {
  const int64_t ms = std::clamp<int64_t>(3 * config.consensus.election_timeout_ms, 1'000, 15'000);
  return static_cast<uint64_t>(ms) * 1'000'000;
}

std::string version_text() {
  return std::to_string(grey::kSdkMajor) + "." + std::to_string(grey::kSdkMinor);
}

StartFailure damaged_data(std::string error) {
  if (!error.ends_with("greyctl repair")) {
    error += "; run greyctl fsck for details and greyctl repair to fix it";
  }
  return {Daemon::kDamaged, std::move(error)};
}

}  // namespace

Daemon::Daemon(const DaemonParts& parts)
    : parts_(parts),
      config_values_(values_of(parts.config)),
      log_(parts.log_sink, "greyd"),
      loops_(static_cast<uint32_t>(parts.config.runtime.loops), parts.config.runtime.io_uring),
      secrets_(config_values_, loops_.loop(0), &workers_),
      workers_({.threads = worker_threads(loops_.count()),
                .queue_limit = worker_queue_limit(loops_.count()),
                .memory_release = parts.memory_release}),
      files_(parts.data_dir.path()),
      connections_(std::make_shared<ConnectionQuota>(parts.descriptors.clients, &log_)),
      net_(loops_, net_options()),
      host_metrics_(metrics_, {workers_, plugin_workers_, files_, parts.log_sink, *connections_}),
      reserve_(SpaceReserve(parts.data_dir.path()), loops_.loop(0), &workers_, metrics_.meter()),
      services_(make_services()),
      lifecycle_(loops_.loop(0), &log_) {
  const std::string transport = parts_.plugins.front().descriptor.name;
  notices_.observe(transport + ".reload",
                   [this](const std::string& text) { secrets_.reloaded(text); });
}

Daemon::~Daemon() = default;

int Daemon::run() {
  grey::post(loops_.loop(0), [this] { start(); });
  signals_.set_calls(signal_calls());
  {
    const ReloadSocket reloads([this](const ReloadReply& done) {
      grey::post(loops_.loop(0), [this, done] { reload(done); });
    });
    if (!reloads.error().empty()) {
      log(grey::LogLevel::warning,
          "cannot open the reload socket, so reloads are not confirmed: " + reloads.error());
    }
    loops_.run();
  }
  signals_.set_calls(last_signal_calls());
  for (const std::string& plugin : plugin_workers_.busy_plugins()) {
    log(grey::LogLevel::info, "waiting for the worker tasks of plugin " + plugin);
  }
  log(grey::LogLevel::info, "stopped");
  return exit_status_;
}

SignalWatch::Calls Daemon::signal_calls() {
  SignalWatch::Calls calls;
  calls.stop = [this](int signal_number) {
    grey::post(loops_.loop(0), [this, signal_number] {
      log(grey::LogLevel::info, std::string("stopping: ") + ::strsignal(signal_number) +
                                    "; send a second signal to exit immediately");
      begin_stop();
    });
  };
  calls.reload = [this] {
    grey::post(loops_.loop(0), [this] {
      secrets_.reload();
      config_reload_.request(&workers_);
    });
  };
  calls.forced = [this](const std::string& why) {
    const std::string waiting = lifecycle_.waiting_for();
    say_last(why + (waiting.empty() ? "" : " (was waiting for plugin " + waiting + ")"));
  };
  return calls;
}

void Daemon::reload(const ReloadReply& done) {
  if (stopping_ || exit_status_ != 0) return done({false, "cannot reload: the node is stopping\n"});
  if ((effective_flags(parts_.plugins.front().descriptor) & grey::kReportsReloads) == 0) {
    secrets_.reload();
    return config_reload_.request(&workers_, done);
  }
  secrets_.reload([this, done](const std::string& tls_problems) {
    config_reload_.request(&workers_, [done, tls_problems](const ReloadResult& config) {
      done({tls_problems.empty() && config.ok, tls_problems + config.message});
    });
  });
}

// While the node is being taken apart: touches nothing of it.
SignalWatch::Calls Daemon::last_signal_calls() {
  SignalWatch::Calls calls;
  calls.stop = [](int) {};
  calls.reload = [] {};
  calls.forced = [this](const std::string& why) { say_last(why); };
  return calls;
}

NetOptions Daemon::net_options() {
  NetOptions options;
  options.quota = connections_;
  options.resolver.report = [this](const std::string& host, const std::string& problem) {
    inspection_.set_lookup_problem(host, problem);
    problem.empty() ? log(grey::LogLevel::info, "the DNS lookup of " + host + " works again")
                    : log(grey::LogLevel::warning, problem);
  };
  options.links_address = parts_.config.network.raft_addr.to_string();
  return options;
}

NodeServices Daemon::make_services() {
  NodeServices services;
  for (uint32_t i = 0; i < loops_.count(); ++i) services.loops.push_back(loops_.loop(i));
  services.workers = &workers_;
  services.clock = &clock_;
  services.random = &random_;
  services.files = &files_;
  services.net = &net_;
  services.secrets = &secrets_;
  services.notices = &notices_;
  services.inspection = &inspection_;
  services.keys = parts_.keys;
  services.plugin_list = &providers_;
  services.meter = metrics_.meter();
  services.metrics_hub = metrics_.hub();
  services.log_sink = &parts_.log_sink;
  services.identity = &parts_.identity;
  services.config = &config_values_;
  services.interface_of = [this](const char* interface_id) { return interface_of(interface_id); };
  services.identity_changed = [this] {
    if (peers_) peers_->identity_changed();
  };
  services.shut_down = [this](const std::string& who, const char* reason) {
    shut_down("plugin " + who, reason);
  };
  return services;
}

void Daemon::log(grey::LogLevel level, const std::string& text) {
  log_.write(level, grey::view_of(text));
}

void Daemon::say_last(const std::string& text) {
  constexpr uint64_t kLastWordsMs = 500;
  log(grey::LogLevel::error, text);
  parts_.log_sink.flush(kLastWordsMs);
}

void Daemon::start() {
  if (stopping_) return;
  log(grey::LogLevel::info,
      "greyd " + parts_.version + " (SDK " + version_text() + "), node " + parts_.config.node.id +
          ", data in " + parts_.data_dir.path() +
          ", event loops: " + std::to_string(loops_.count()) +
          (loops_.plain_because().empty() ? ", io_uring enabled"
                                          : ", io_uring disabled: " + loops_.plain_because()) +
          ", commit " + grey::kCommit);
  freed_memory_.start();
  const std::string few = parts_.descriptors.warning();
  if (!few.empty()) log(grey::LogLevel::warning, few);
  if (const uint64_t given = reserve_.use_for_start()) {
    log(grey::LogLevel::warning,
        "the disk is full: starting with " + std::to_string(given >> 20) + " MiB of the reserve");
  }
  inspection_.add_settings(shown_settings(parts_.config));
  StartFailure failure = prepare_data();
  if (failure.exit_status == 0) {
    const Watchdog slow_starts(watchdog_setup(true));
    failure = start_plugins();
  }
  if (failure.exit_status != 0) {
    shut_down("start", with_config_key(failure.message, parts_.config));
    exit_status_ = failure.exit_status;
    return;
  }
  log_addresses();
  reserve_.start();
  watchdog_ = std::make_unique<Watchdog>(watchdog_setup(false));
  log(grey::LogLevel::info, "started");
  if (exit_status_ == 0) notify_systemd();
  if (!parts_.on_ready) return;
  ready_watch_.start(static_cast<grey::KvService*>(interface_of(grey::KvService::kInterfaceId)));
}

StartFailure Daemon::prepare_data() {
  const std::string refusal = check_data_before_start(parts_.config, parts_.plugins, services_);
  if (!refusal.empty()) return damaged_data(refusal);
  return parts_.start_keys ? parts_.start_keys(&notices_) : StartFailure{};
}

StartFailure Daemon::start_plugins() {
  std::string error;
  bool ok = true;
  for (size_t i = 0; ok && i < parts_.plugins.size(); ++i) ok = load_plugin_at(i, &error);
  services_.plugins_json = plugins_json(parts_.plugins);
  host_metrics_.show_plugins(parts_.plugins);
  if (ok && lifecycle_.start(&error) && start_peers(&error)) return {};
  if (lifecycle_.failure() == grey::StatusCode::corruption) return damaged_data(error);
  return {1, error};
}

bool Daemon::load_plugin_at(size_t index, std::string* error) {
  const PluginFile& file = parts_.plugins[index];
  const std::string name = file.descriptor.name;
  const auto& options = parts_.config.plugins.options;
  const auto given = options.find(name);
  const PluginOptions* own = given == options.end() ? nullptr : &given->second;
  const std::vector<OptionSpec> specs = option_specs(file.descriptor);
  inspection_.add_settings(shown_settings(name, specs, own));
  if (&file == find_key_provider(parts_.plugins)) {
    // It runs already. It stays out of plugins_, so interface_of() never offers the master key.
    log(grey::LogLevel::info, "loaded " + describe(file));
    return true;
  }
  const PluginEntry entry = load_plugin(file, error);
  if (!entry) return false;
  note_plugin_code(name, reinterpret_cast<const void*>(entry));
  grey::Host* own_host = make_host(file, values_of(specs, own));
  running_task_table = reinterpret_cast<const void*>(entry);  // an exception leaves no frame
  grey::Ref<grey::Plugin> plugin = create_plugin(entry, own_host, error);
  running_task_table = nullptr;
  if (!plugin) {
    *error = "plugin " + name + ": " + *error;
    return false;
  }
  for (const std::string& promised : provides_of(file.descriptor)) {
    if (provided_by(file, plugin.get(), promised.c_str())) continue;
    *error = "plugin " + name + ": its descriptor declares " + promised +
             ", but query() does not return it: expose() it in the constructor";
    return false;
  }
  plugins_.push_back(plugin.get());
  log(grey::LogLevel::info, "loaded " + describe(file));
  lifecycle_.add(name, std::move(plugin));
  if (peers_) return true;
  transport_ = grey::query_interface<grey::Transport>(plugins_.back());
  if (!transport_) {
    *error = "plugin " + name + ": does not implement " + grey::Transport::kInterfaceId;
    return false;
  }
  // All further plugins find the links in their host, and the transport below them running.
  if (!lifecycle_.start(error)) return false;
  PeerLinksWorld world;
  world.loops = services_.loops;
  world.transport = transport_.get();
  world.random = &random_;
  world.log = &log_;
  world.meter = metrics_.meter();
  world.identity = [this](grey::Identity* out) { parts_.identity.get(out); };
  world.secret = make_uuid;
  world.notices = &notices_;
  world.known_as = [this](const std::string& host) {
    if (own_entry_.looks()) own_entry_found(host);
  };
  PeerLinksOptions links;
  links.listen_address = parts_.config.network.raft_addr.to_string();
  links.silence_ns = silence_ns(parts_.config);
  const auto memory_bytes = static_cast<uint64_t>(parts_.config.runtime.memory_bytes);
  links.max_queued_bytes = std::clamp<uint64_t>(memory_bytes / 8, 16 << 20, links.max_queued_bytes);
  const bool encrypts = !parts_.config.security.encryption.key_provider.empty();
  links.encryption = encrypts ? grey::kPeerEncryptionOn : grey::kPeerEncryptionOff;
  links.peer_names = parts_.config.security.tls.peer_names;
  for (const Endpoint& peer : parts_.config.cluster.bootstrap_peers) {
    links.known_hosts.push_back(peer.host);
  }
  links.max_strangers =
      std::clamp<uint64_t>(parts_.descriptors.strangers / loops_.count(), 8, links.max_strangers);
  peers_ = grey::make_ref<PeerLinks>(std::move(world), std::move(links));
  services_.peers = peers_.get();
  return true;
}

grey::Host* Daemon::make_host(const PluginFile& file, ConfigValues options) {
  const std::string name = file.descriptor.name;
  grey::Workers* workers =
      plugin_workers_.add(name, {.threads = worker_share(file.descriptor.kind, loops_.count()),
                                 .queue_limit = worker_queue_limit(loops_.count()),
                                 .memory_release = parts_.memory_release});
  plugin_meters_.push_back(std::make_unique<PluginMeter>(name, &metrics_, &log_, &notices_));
  hosts_.push_back(std::make_unique<PluginHost>(services_, name, std::move(options)));
  hosts_.back()->use_own(workers, plugin_meters_.back().get());
  return hosts_.back().get();
}

WatchdogSetup Daemon::watchdog_setup(bool is_starting) {
  WatchdogSetup setup;
  setup.is_starting = is_starting;
  setup.refreshers = metrics_.refreshers();
  for (uint32_t i = 0; i < loops_.count(); ++i) setup.loops.push_back(loops_.loop(i));
  setup.workers = &plugin_workers_;
  setup.log = &log_;
  setup.notices = &notices_;
  setup.access_disk = [directory = parts_.data_dir.path()] { write_probe_file(directory); };
  setup.end_process = [this](const std::string& reason) {
    say_last(reason);
    std::_Exit(kBlocked);
  };
  setup.fatal_ms = static_cast<uint64_t>(parts_.config.runtime.blocked_loop_timeout_ms);
  setup.logs_short_blocks = parts_.check_plugins;
  return setup;
}

bool Daemon::start_peers(std::string* error) {
  grey::ErrorText text = grey::empty_error_text();
  const grey::Status status = peers_->start(&text);
  if (status.ok()) return true;
  *error = std::string("peer listener: ") +
           (text.text[0] != '\0' ? std::string(text.text) : grey::describe(status));
  return false;
}

void Daemon::log_addresses() {
  const Config::Network& network = parts_.config.network;
  for (grey::Plugin* plugin : plugins_) {
    if (auto api = grey::query_interface<grey::ClientApi>(plugin)) {
      log(grey::LogLevel::info, std::string("clients are served on ") + api->address());
    }
    if (auto metrics = grey::query_interface<grey::MetricsExporter>(plugin)) {
      const std::string address = metrics->address();
      if (!address.empty()) log(grey::LogLevel::info, "metrics are served on " + address);
    }
  }
  log(grey::LogLevel::info,
      "listening for peers on " + network.raft_addr.to_string() + ", advertised as " +
          Endpoint{network.advertise_host, network.raft_addr.port}.to_string());
  const auto& peers = parts_.config.cluster.bootstrap_peers;
  const bool named = std::any_of(peers.begin(), peers.end(), [&](const Endpoint& peer) {
    return same_host(peer.host, network.advertise_host);
  });
  if (peers.empty() || named || parts_.config.source.has("network.advertise_host")) return;
  log(grey::LogLevel::warning,
      "no entry of cluster.bootstrap_peers matches this node yet; advertising " +
          network.advertise_host +
          " until one does. If clients or peers cannot reach that host, set "
          "network.advertise_host");
  own_entry_.start();
}

// See sd_notify(3). Ready means listening: operators start the bootstrap peers one after another,
// so waiting for a quorum would deadlock.
void Daemon::notify_systemd() {
  const char* const name = std::getenv("NOTIFY_SOCKET");
  if (!name || *name == '\0') return;
  const UnixSocket systemd = UnixSocket::open(SOCK_DGRAM, std::chrono::seconds(30));
  if (systemd.connect(name) && systemd.send("READY=1\n")) return;
  const std::string reason = std::strerror(errno);
  log(grey::LogLevel::warning, std::string("cannot notify systemd at ") + name + ": " + reason);
}

void Daemon::own_entry_found(const std::string& host) {
  own_entry_.stop();
  log(grey::LogLevel::info, "advertised as " + host + " from now on");
  parts_.identity.advertise(host);
  peers_->identity_changed();
}

void Daemon::shut_down(const std::string& who, const std::string& reason) {
  exit_status_ = 1;
  log(grey::LogLevel::error,
      who == "start" ? "cannot start: " + reason : who + " requested shutdown: " + reason);
  grey::post(loops_.loop(0), [this] { begin_stop(); });
}

void Daemon::begin_stop() {
  if (std::exchange(stopping_, true)) return;
  watchdog_.reset();
  ready_watch_.stop();
  own_entry_.stop();
  signals_.expect_end_within(kEndTimeoutMs);
  reserve_.stop();
  if (!peers_ || exit_status_ != 0) return drain_plugins();
  // Before the plugins drain, or the leaderships that they hand over would return during the wait.
  peers_->relay_drain().wait(grey::completion([this](grey::Status) { drain_plugins(); }));
}

void Daemon::drain_plugins() {
  lifecycle_.drain(kDrainTimeoutMs * 1'000'000, [this] { stop_peers(); });
}

void Daemon::stop_peers() {
  if (!peers_) return stop_plugins();
  grey::Loop* loop = loops_.loop(0);
  peers_timer_ = grey::Ref<grey::Timer>::adopt(loop->make_timer(&peers_timeout_));
  peers_timer_->arm(loop->now_ns() + kPeersTimeoutMs * 1'000'000);
  peers_->stop(grey::completion(
      [this, loop](grey::Status) { grey::post(loop, [this] { stop_plugins(); }); }));
}

void Daemon::stop_plugins() {
  if (std::exchange(peers_stopped_, true)) return;
  if (peers_timer_) peers_timer_->cancel();
  lifecycle_.stop([this] { loops_.stop(); });
}

grey::Object* Daemon::provider(const char* interface_id, uint32_t index, const char** name) {
  for (size_t i = 0; i < plugins_.size(); ++i) {
    grey::Object* found = provided_by(parts_.plugins[i], plugins_[i], interface_id);
    if (!found || index-- != 0) continue;
    *name = parts_.plugins[i].descriptor.name;
    return found;
  }
  return nullptr;
}

grey::Object* Daemon::interface_of(const char* interface_id) {
  const char* name = nullptr;
  return provider(interface_id, 0, &name);
}

}  // namespace greyd

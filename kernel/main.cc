// greyd: reads its configuration, makes a node of plugins, and runs it.
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <functional>
#include <memory>
#include <sstream>
#include <string>
#include <utility>

#include "allocator.h"
#include "check/probe_child.h"
#include "check/start_check.h"
#include "command_line.h"
#include "commit/commit.h"
#include "config/config_reference.h"
#include "config/load_config.h"
#include "config/text_check.h"
#include "daemon/credential_check.h"
#include "daemon/daemon.h"
#include "daemon/data_engines.h"
#include "daemon/dev_node.h"
#include "daemon/notice_relay.h"
#include "daemon/reload_socket.h"
#include "daemon/runtime_sizing.h"
#include "daemon/shown_settings.h"
#include "encryption/key_fingerprints.h"
#include "encryption/key_monitor.h"
#include "encryption/node_encryption.h"
#include "host/log_text.h"
#include "host/own_addresses.h"
#include "host/standard_streams.h"
#include "offline/offline_run.h"
#include "plugin/blame.h"
#include "plugin/composition.h"
#include "plugin/registry.h"

namespace greyd {
namespace {

constexpr int kExitFailure = 1;
constexpr int kExitUsage = 64;   // EX_USAGE
constexpr int kExitData = 65;    // EX_DATAERR: trying again is in vain
constexpr int kExitConfig = 78;  // EX_CONFIG

// PREFIX/lib/grey/plugins for PREFIX/bin/greyd, wherever PREFIX is.
std::string own_plugin_dir() {
  char path[4096];
  const ssize_t size = ::readlink("/proc/self/exe", path, sizeof(path));
  std::string prefix(path, size > 0 ? static_cast<size_t>(size) : 0);
  for (int level = 0; level < 2; ++level) prefix.resize(std::min(prefix.rfind('/'), prefix.size()));
  return prefix + "/lib/grey/plugins";
}

// Its default ends the process. Who renews certificates may send it before anybody listens.
void hold_back_reloads() {
  sigset_t reload;
  ::sigemptyset(&reload);
  ::sigaddset(&reload, SIGHUP);
  ::pthread_sigmask(SIG_BLOCK, &reload, nullptr);
}

void print_error(const std::string& text) {
  std::string line;
  append_one_line(line, text);
  std::fprintf(stderr, "%s\n", line.c_str());
}

int refuse(const std::vector<ConfigError>& errors) {
  for (const ConfigError& error : errors) print_error(error.text());
  return kExitConfig;
}

void print_composition(const std::string& file, const Config& config,
                       const std::vector<PluginFile>& plugins, bool is_key_unverified) {
  std::printf("%s: ok%s\nnode %s, data in %s\n", file.c_str(),
              is_key_unverified ? ", but the master key is unverified" : "", config.node.id.c_str(),
              config.node.data_dir.c_str());
  for (const PluginFile& plugin : plugins) std::printf("  %s\n", describe(plugin).c_str());
}

// Such a value is valid, but it probably names another file than it appears to.
void warn_of_no_break_spaces(const Config& config, std::vector<std::string>* warnings) {
  for (const auto& [key, value] : shown_settings(config)) {
    if (value.find(kNoBreakSpace) == std::string::npos) continue;
    warnings->push_back(
        config.source.error_at(key, "the value has a no-break space (U+00A0)", in_quotes(value))
            .text());
  }
}

// Checks the plugins' options too, which only their descriptors can.
ConfigResult load_for_reload(const Config& running, const std::string& plugin_dir,
                             std::vector<std::string>* warnings) {
  ConfigResult loaded = load_config(running.source.file, process_config_options(plugin_dir));
  if (!loaded.ok()) return loaded;
  const Registry registry = Registry::scan(loaded.config->plugins.path, ::geteuid());
  const Composition composition = compose(*loaded.config, registry);
  const std::vector<ConfigError> errors =
      composition.ok() ? encryption_conflicts(*loaded.config) : composition.errors;
  if (!errors.empty()) return {std::nullopt, errors};
  const StartCheck start = check_start_after_reload(running, *loaded.config, composition.plugins);
  *warnings = start.warnings;
  return start.errors.empty() ? loaded : ConfigResult{std::nullopt, start.errors};
}

// The systemd unit restarts greyd only after the first of these.
int exit_status_of(const KeyError& error) {
  if (error.cause == KeyError::Cause::transient) return kExitFailure;
  return error.cause == KeyError::Cause::data ? kExitData : kExitConfig;
}

int run_daemon(DaemonParts parts, KeyManager* keys, NoticeRelay* provider_notices) {
  constexpr uint64_t kLogFlushMs = 1000;
  if (!keys) return Daemon(parts).run();
  NamedLog log(parts.log_sink, "greyd");
  KeyMonitor monitor(keys, &log);
  parts.keys = &monitor;
  parts.start_keys = [keys, provider_notices, &monitor](grey::Notices* notices) -> StartFailure {
    if (!keys->missing_key_problem().empty()) return {kExitData, "a data key is missing"};
    if (const KeyError error = keys->start()) return {exit_status_of(error), error.message};
    provider_notices->forward_to(notices);
    monitor.start(notices);  // its checks must not overlap with start()
    return {};
  };
  auto daemon = std::make_unique<Daemon>(parts);
  int status = daemon->run();
  const bool is_provider_idle = monitor.stop();
  provider_notices->forward_to(nullptr);
  daemon.reset();
  if (const std::string problem = keys->missing_key_problem(); status != 0 && !problem.empty()) {
    parts.log_sink.write(grey::LogLevel::error, "greyd", problem);
    status = kExitData;
  }
  if (is_provider_idle) return status;
  // All data files are closed, and a check only reads.
  parts.log_sink.write(grey::LogLevel::warning, "greyd", "not waiting for the key provider");
  parts.log_sink.flush(kLogFlushMs);
  ::_exit(status);
}

int run_node(const Config& config, const Registry& registry, const Composition& composition,
             const DescriptorBudget& descriptors, const RuntimeSizing& sizing, bool check_plugins,
             const std::function<void()>& on_ready, const ConfigFile* config_file) {
  const std::string version = GREY_VERSION;
  LogOptions log_options;
  parse_log_level(config.log.level, &log_options.level);
  log_options.format = log_format_of(config.log.format);
  LogSink log_sink(log_options);
  log_sink.write(grey::LogLevel::info, "greyd", sizing.summary);
  if (!sizing.warning.empty()) log_sink.write(grey::LogLevel::warning, "greyd", sizing.warning);
  for (const std::string& refusal : registry.refusals()) {
    log_sink.write(grey::LogLevel::warning, "greyd", "plugin refused: " + refusal);
  }
  for (const std::string& warning : composition.warnings) {
    log_sink.write(grey::LogLevel::warning, "greyd", warning);
  }
  std::string error;
  const auto fail = [&](int status) {
    log_sink.write(grey::LogLevel::error, "greyd", "cannot start: " + error);
    return status;
  };
  const auto fail_for_key = [&](const KeyError& problem) {
    error = problem.message;
    return fail(exit_status_of(problem));
  };
  // Opening the directory writes to it, so the keys are checked first.
  NoticeRelay provider_notices;
  NodeEncryption encryption(config, composition.plugins, log_sink, &provider_notices);
  if (const KeyError problem = encryption.fetch_and_check()) return fail_for_key(problem);
  bool in_vain = false;
  const std::unique_ptr<DataDir> data_dir =
      DataDir::open(config.node.data_dir, version, engines_of(config), &error, &in_vain);
  if (!data_dir) return fail(in_vain ? kExitData : kExitFailure);
  const std::string small = space_warning(data_dir->path());
  if (!small.empty()) log_sink.write(grey::LogLevel::warning, "greyd", small);
  const std::unique_ptr<NodeIdentity> identity =
      NodeIdentity::load(*data_dir, config, version, &error);
  if (!identity) return fail(kExitData);
  KeyManager* const keys = encryption.keys();
  if (const KeyError problem = keys ? keys->load() : KeyError{}) return fail_for_key(problem);
  const MemoryRelease memory_release = configure_allocator(config.runtime.memory_bytes);
  return run_daemon({config, composition.plugins, version, log_sink, *data_dir, *identity,
                     descriptors, check_plugins, memory_release, on_ready, config_file},
                    keys, &provider_notices);
}

int check_and_run(const CommandLine& command, const ConfigResult& loaded,
                  const std::function<void()>& on_ready = nullptr) {
  if (!loaded.ok()) return refuse(loaded.errors);
  Config config = *loaded.config;
  const RuntimeSizing sizing = size_runtime(read_machine_limits(), &config.runtime);
  const Registry registry = Registry::scan(config.plugins.path, ::geteuid());
  Composition composition = compose(config, registry);
  if (!composition.ok()) return refuse(composition.errors);
  warn_of_no_break_spaces(config, &composition.warnings);
  std::vector<ConfigError> conflicts = data_conflicts(config);
  if (conflicts.empty()) conflicts = encryption_conflicts(config);
  if (!conflicts.empty()) return refuse(conflicts);
  const DescriptorBudget descriptors(raise_file_limit());
  const std::string too_few = descriptors.problem(static_cast<uint32_t>(config.runtime.loops),
                                                  config.cluster.bootstrap_peers.size());
  if (!too_few.empty()) {
    return refuse({config.source.error_at(
        "runtime.loops", too_few, "",
        "a higher open file limit (systemd LimitNOFILE=, ulimit -Hn), or fewer loops")});
  }
  const CredentialCheck credentials = check_credentials(config, SystemClock().wall_ms());
  if (!credentials.errors.empty()) return refuse(credentials.errors);
  if (command.action == CommandLine::Action::check) {
    const StartCheck start = check_start(config, composition.plugins);
    if (!start.errors.empty()) return refuse(start.errors);
    print_composition(command.config_file, config, composition.plugins, start.is_key_unverified);
    for (const auto* warnings :
         {&std::as_const(composition.warnings), &credentials.warnings, &start.warnings}) {
      for (const std::string& warning : *warnings) std::printf("warning: %s\n", warning.c_str());
    }
    for (const std::string& warning :
         {descriptors.warning(), space_warning(config.node.data_dir), sizing.warning}) {
      if (!warning.empty()) std::printf("warning: %s\n", warning.c_str());
    }
    return 0;
  }
  tell_fatal_signals();
  const ConfigFile file{*loaded.config,
                        std::bind_front(load_for_reload, std::cref(config), own_plugin_dir())};
  return run_node(config, registry, composition, descriptors, sizing, command.check_plugins,
                  on_ready, command.action == CommandLine::Action::dev ? nullptr : &file);
}

int run(const CommandLine& command) {
  constexpr std::chrono::seconds kLookUp(3);
  ConfigOptions options = process_config_options(own_plugin_dir());
  if (command.action == CommandLine::Action::run) {  // a mere check asks nobody for names
    options.leads_here = [own = std::make_shared<OwnAddresses>(kLookUp)](
                             const std::string& host, const std::string& listen_host) {
      return own->leads_here(host, listen_host);
    };
  }
  return check_and_run(command, load_config(command.config_file, options));
}

int run_reload(const CommandLine& command) {
  const ReloadResult result = request_reload(command.reload_pid, std::chrono::seconds(60));
  std::istringstream lines(result.message);
  for (std::string line; std::getline(lines, line);) print_error("greyd: " + line);
  return result.ok ? 0 : kExitFailure;
}

int probe_config_file(const CommandLine& command) {
  const ConfigResult loaded =
      load_config(command.config_file, process_config_options(own_plugin_dir()));
  if (!loaded.ok()) return refuse(loaded.errors);
  const Registry registry = Registry::scan(loaded.config->plugins.path, ::geteuid());
  const Composition composition = compose(*loaded.config, registry);
  if (!composition.ok()) return refuse(composition.errors);
  run_probe(*loaded.config, composition.plugins, nullptr);
}

int print_fingerprints(const CommandLine& command) {
  const KeyFingerprints keys = read_key_fingerprints(command.key_file);
  for (const std::string& fingerprint : keys.fingerprints) std::puts(fingerprint.c_str());
  if (keys.error.empty()) return 0;
  print_error(keys.error);
  return kExitFailure;
}

int run_dev(const CommandLine& command) {
  std::string error;
  const auto node = DevNode::create(command.dev_data_dir, command.dev_port_offset, &error);
  if (!node) {
    print_error("greyd: " + error);
    return kExitFailure;
  }
  const ConfigResult config = node->config(process_config_options(own_plugin_dir()));
  bool started = false;
  const int status = check_and_run(command, config, [&] {
    started = true;
    std::fputs(node->banner().c_str(), stdout);
    std::fflush(stdout);
  });
  if (status == kExitFailure && !started) {
    std::fputs("greyd: if a port is in use, choose other ports with --port-offset N\n", stderr);
  }
  return status;
}

}  // namespace
}  // namespace greyd

int main(int argc, char** argv) {
  greyd::hold_back_reloads();
  greyd::open_standard_streams();
  const greyd::CommandLine command = greyd::read_command_line(argc, argv);
  switch (command.action) {
    case greyd::CommandLine::Action::usage_error:
      greyd::print_error("greyd: " + command.error + "; see greyd --help");
      return greyd::kExitUsage;
    case greyd::CommandLine::Action::help:
      std::fputs(greyd::help_text().c_str(), stdout);
      return 0;
    case greyd::CommandLine::Action::version:
      std::printf("greyd %s (SDK %u.%u) commit %s\n", GREY_VERSION, grey::kSdkMajor,
                  grey::kSdkMinor, grey::kCommit);
      return 0;
    case greyd::CommandLine::Action::config_reference:
      std::fputs(greyd::config_reference_markdown().c_str(), stdout);
      return 0;
    case greyd::CommandLine::Action::offline:
      return greyd::run_offline(command.offline, greyd::own_plugin_dir(), GREY_VERSION);
    case greyd::CommandLine::Action::reload:
      return greyd::run_reload(command);
    case greyd::CommandLine::Action::probe:
      return greyd::probe_config_file(command);
    case greyd::CommandLine::Action::fingerprint:
      return greyd::print_fingerprints(command);
    case greyd::CommandLine::Action::dev:
      return greyd::run_dev(command);
    case greyd::CommandLine::Action::check:
    case greyd::CommandLine::Action::run:
      return greyd::run(command);
  }
  return greyd::kExitUsage;
}

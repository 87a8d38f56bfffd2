#include "check/probe_child.h"

#include <fcntl.h>
#include <grp.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "encryption/node_encryption.h"
#include "plugin/composition.h"
#include "plugin/library.h"

namespace greyd {
namespace {

void send_event(ProbeEvent event, const std::string& text) {
  ::dprintf(kProbeDescriptor, "%c%s%c", static_cast<char>(event), text.c_str(), '\0');
}

// Skips the plugins' static destructors, and the buffers inherited from the parent.
[[noreturn]] void finish_probe(ProbeEvent event, const std::string& text = "") {
  send_event(event, text);
  ::_exit(0);
}

void switch_to(const ProbeUser& user) {
  if (::initgroups(user.name.c_str(), user.gid) != 0 || ::setgid(user.gid) != 0 ||
      ::setuid(user.uid) != 0) {
    finish_probe(ProbeEvent::incomplete,
                 "cannot switch to user " + user.name + ": " + std::strerror(errno));
  }
  ::setenv("HOME", user.home.c_str(), 1);
  ::setenv("USER", user.name.c_str(), 1);
  ::setenv("LOGNAME", user.name.c_str(), 1);
}

KeyError try_master_keys(const Config& config, const std::vector<PluginFile>& plugins) {
  LogOptions options;
  options.level = grey::LogLevel::warning;
  LogSink log_sink(options);
  return NodeEncryption(config, plugins, log_sink).fetch_and_check();
}

}  // namespace

void run_probe(const Config& config, const std::vector<PluginFile>& plugins,
               const ProbeUser* user) {
  ::fcntl(kProbeDescriptor, F_SETFD, FD_CLOEXEC);
  if (user && user->loads_plugins) switch_to(*user);
  for (const PluginFile& plugin : plugins) {
    send_event(ProbeEvent::loading, plugin.path);
    if (std::string error; !load_plugin(plugin, &error)) finish_probe(ProbeEvent::error, error);
  }
  const PluginFile* const provider = find_key_provider(plugins);
  if (!provider) finish_probe(ProbeEvent::done);
  if (user && !user->loads_plugins) switch_to(*user);
  send_event(ProbeEvent::fetching_keys, provider->path);
  const KeyError error = try_master_keys(config, plugins);
  if (!error) finish_probe(ProbeEvent::done);
  const bool is_unavailable = error.cause == KeyError::Cause::transient && !error.is_malformed;
  finish_probe(is_unavailable ? ProbeEvent::key_unavailable : ProbeEvent::error, error.message);
}

}  // namespace greyd

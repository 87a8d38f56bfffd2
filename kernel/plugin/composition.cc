#include "plugin/composition.h"

#include <algorithm>
#include <cstring>
#include <set>

#include "config/config_keys.h"
#include "config/suggestion.h"
#include "grey/authenticator.h"
#include "grey/encryption.h"
#include "grey/transport.h"
#include "plugin/dependency_order.h"
#include "plugin/descriptor_check.h"

namespace greyd {
namespace {

std::string joined(const std::vector<std::string>& parts, const char* separator) {
  std::string text;
  for (const std::string& part : parts) {
    if (!text.empty()) text += separator;
    text += part;
  }
  return text;
}

bool is_key_provider(const PluginFile& plugin) {
  return std::strcmp(plugin.descriptor.kind, "key_provider") == 0;
}

// An untrusted directory refuses all its files for one reason, which is reported once.
std::string summarize_refusals(const std::vector<std::string>& refusals) {
  std::set<std::string> reasons;
  std::vector<std::string> shown;
  for (const std::string& refusal : refusals) {
    const size_t at = refusal.find(": its directory ");
    if (at == std::string::npos || reasons.insert(refusal.substr(at)).second) {
      shown.push_back(refusal);
    }
  }
  const size_t omitted = refusals.size() - shown.size();
  if (omitted != 0) shown.push_back(std::to_string(omitted) + " more for the same reason");
  return joined(shown, "; ");
}

// Chooses one plugin for each request, and collects what is wrong.
class Composer {
 public:
  Composer(const Config& config, const Registry& registry) : config_(config), registry_(registry) {}

  Composition run() {
    check_folders();
    for (const PluginRequest& request : requested_plugins(config_)) choose(request);
    check_options();
    check_apis();
    if (result_.ok()) put_in_order();
    std::stable_sort(result_.errors.begin(), result_.errors.end(),
                     [](const ConfigError& a, const ConfigError& b) { return a.mark < b.mark; });
    return std::move(result_);
  }

 private:
  void report(const std::string& key, std::string problem, std::string found = "",
              std::string allowed = "") {
    result_.errors.push_back(
        config_.source.error_at(key, std::move(problem), std::move(found), std::move(allowed)));
  }

  void check_folders() {
    for (const std::string& reason : registry_.unreadable()) {
      report("plugins.path", "cannot read a plugin directory: " + reason);
    }
  }

  void choose(const PluginRequest& request) {
    const std::vector<const PluginFile*> found = registry_.find(request.kind, request.name);
    if (found.empty()) return report_missing(request);
    if (found.size() > 1) {
      report(request.key, "the " + request.kind + " plugin \"" + request.name +
                              "\" is installed more than once, as " + found[0]->path + " and " +
                              found[1]->path + ": remove one of them");
      return;
    }
    for (const PluginFile& chosen : result_.plugins) {
      if (request.name != chosen.descriptor.name) continue;
      report(request.key,
             "two plugins named \"" + request.name +
                 "\" are selected, and plugins.options cannot distinguish them: select only one");
      return;
    }
    if (request.kind == "transport" && !provides(*found[0], grey::Transport::kInterfaceId)) {
      report(request.key, found[0]->path + " is a transport that does not provide " +
                              grey::Transport::kInterfaceId + ": install another");
      return;
    }
    if (request.kind == "authenticator" &&
        !provides(*found[0], grey::Authenticator::kInterfaceId)) {
      report(request.key, found[0]->path + " is an authenticator that does not provide " +
                              grey::Authenticator::kInterfaceId + ": install another");
      return;
    }
    if (request.kind == "transport") check_encryption(request, *found[0]);
    if (!config_.security.encryption.key_provider.empty()) check_at_rest(request, *found[0]);
    result_.plugins.push_back(*found[0]);
  }

  void check_at_rest(const PluginRequest& request, const PluginFile& plugin) {
    if (is_key_provider(plugin) && !provides(plugin, grey::KeyProvider::kInterfaceId)) {
      report(request.key, plugin.path + " is a key provider that does not provide " +
                              grey::KeyProvider::kInterfaceId + ": install another");
    }
    const bool is_storage = request.kind == "storage";
    if (!is_storage && request.kind != "consensus") return;
    const char* needed = is_storage ? grey::StorageEncryption::kInterfaceId
                                    : grey::ConsensusEncryption::kInterfaceId;
    if (provides(plugin, needed)) return;
    std::vector<std::string> capable;
    for (const PluginFile& other : registry_.plugins()) {
      if (provides(other, needed)) capable.emplace_back(other.descriptor.name);
    }
    report(request.key,
           "the " + request.kind + " plugin \"" + request.name +
               "\" does not support encryption at rest: it has no cipher hook (" + needed +
               "), so it would write plaintext. Select another engine, or remove "
               "security.encryption.key_provider and encrypt the volume",
           "", joined(capable, ", "));
  }

  static bool has_flag(const PluginFile& plugin, uint32_t flag) {
    return (effective_flags(plugin.descriptor) & flag) != 0;
  }

  void check_encryption(const PluginRequest& request, const PluginFile& transport) {
    const bool tls_enabled = config_.security.tls.enabled;
    if (tls_enabled && has_flag(transport, grey::kSendsPlaintext)) {
      report(request.key, request.name + " would send plaintext, but security.tls.enabled is true",
             in_quotes(request.name),
             default_transport(true) + ", or another transport that encrypts");
    } else if (!tls_enabled && has_flag(transport, grey::kRequiresTls)) {
      report(request.key, "the " + request.name + " transport needs security.tls.enabled",
             in_quotes(request.name), default_transport(false) + ", or security.tls.enabled: true");
    }
  }

  static bool provides(const PluginFile& plugin, const char* interface_id) {
    const std::vector<std::string> ids = provides_of(plugin.descriptor);
    return std::find(ids.begin(), ids.end(), interface_id) != ids.end();
  }

  void report_missing(const PluginRequest& request) {
    std::vector<std::string> of_kind;
    for (const PluginFile& plugin : registry_.plugins()) {
      if (request.kind == plugin.descriptor.kind) of_kind.emplace_back(plugin.descriptor.name);
    }
    std::string problem = "the " + request.kind + " plugin \"" + request.name +
                          "\" was not found in " + joined(config_.plugins.path, " or ");
    problem += of_kind.empty()
                   ? " (no " + request.kind + " plugin is installed)"
                   : " (" + request.kind + " plugins available: " + joined(of_kind, ", ") + ")";
    if (const PluginFile* other = registry_.find_name(request.name)) {
      problem += "; \"" + request.name + "\" is a plugin of kind " + other->descriptor.kind;
    }
    if (!registry_.refusals().empty()) {
      problem += "; refused: " + summarize_refusals(registry_.refusals());
    }
    report(request.key, problem);
    result_.errors.back().suggestion = nearest(request.name, of_kind);
  }

  void check_options() {
    for (const auto& [name, options] : config_.plugins.options) {
      const PluginFile* plugin = nullptr;
      for (const PluginFile& chosen : result_.plugins) {
        if (name == chosen.descriptor.name) plugin = &chosen;
      }
      // An installed plugin that is not chosen may keep its options in the file.
      const bool is_chosen = plugin != nullptr;
      if (!plugin) plugin = registry_.find_name(name);
      const std::string kind = plugin ? plugin->descriptor.kind : "";
      if (!is_chosen && (kind == "api" || kind == "authenticator" || kind == "extension")) {
        result_.warnings.push_back("plugins.options." + name + " has no effect: plugins." + kind +
                                   " does not include " + name);
      }
      if (plugin && is_key_provider(*plugin) && config_.security.encryption.key_provider.empty()) {
        result_.warnings.push_back("plugins.options." + name +
                                   " has no effect: security.encryption.key_provider is not set, "
                                   "so the data is not encrypted");
      }
      if (!plugin) {
        report_unknown_plugin(options);
        continue;
      }
      const std::vector<OptionSpec> specs = option_specs(plugin->descriptor);
      for (ConfigError& error : check_plugin_options(options, specs)) {
        result_.errors.push_back(std::move(error));
      }
    }
  }

  void check_apis() {
    std::vector<std::string> candidates;
    for (const PluginFile& plugin : registry_.plugins()) {
      if (!has_flag(plugin, grey::kServesAdminApi)) continue;
      const std::string& name = candidates.emplace_back(plugin.descriptor.name);
      if (std::ranges::count(config_.plugins.api, name) != 0) return;
    }
    result_.warnings.push_back(
        "plugins.api does not include " +
        (candidates.empty() ? "an administration API" : joined(candidates, " or ")) +
        ": greyctl and load balancer health checks will not work");
  }

  void report_unknown_plugin(const PluginOptions& options) {
    std::vector<std::string> names;
    for (const PluginFile& plugin : registry_.plugins()) {
      names.emplace_back(plugin.descriptor.name);
    }
    ConfigError error;
    error.kind = ConfigErrorKind::unknown_key;
    error.file = options.file;
    error.mark = options.mark;
    error.key = "plugins.options." + options.plugin;
    error.problem = "options of a plugin that is not installed";
    error.allowed = joined(names, ", ");
    error.suggestion = nearest(options.plugin, names);
    result_.errors.push_back(std::move(error));
  }

  void put_in_order() {
    std::vector<DependencyNode> nodes;
    std::vector<DependencyNode> transports;
    for (const PluginFile& plugin : result_.plugins) {
      nodes.push_back(
          {plugin.descriptor.name, provides_of(plugin.descriptor), needs_of(plugin.descriptor)});
      if (std::strcmp(plugin.descriptor.kind, "transport") == 0) transports.push_back(nodes.back());
    }
    // The links between nodes stand on the transport, and all else may use the links.
    DependencyOrder order = order_by_dependency(transports);
    if (order.problems.empty()) order = order_by_dependency(nodes);
    for (const std::string& problem : order.problems) report("plugins", problem);
    std::vector<PluginFile> ordered;
    for (const bool transport : {true, false}) {
      for (const size_t index : order.order) {
        const PluginFile& plugin = result_.plugins[index];
        if (is_key_provider(plugin)) continue;
        if ((std::strcmp(plugin.descriptor.kind, "transport") == 0) == transport) {
          ordered.push_back(plugin);
        }
      }
    }
    if (const PluginFile* last = find_key_provider(result_.plugins)) ordered.push_back(*last);
    result_.plugins = std::move(ordered);
  }

  const Config& config_;
  const Registry& registry_;
  Composition result_;
};

}  // namespace

std::vector<PluginRequest> requested_plugins(const Config& config) {
  const bool tls_decides = config.security.tls.enabled && !config.source.has("plugins.transport");
  std::vector<PluginRequest> requests = {
      {"transport", config.plugins.transport,
       tls_decides ? "security.tls.enabled" : "plugins.transport"},
      {"consensus", config.consensus.engine, "consensus.engine"},
      {"storage", config.storage.engine, "storage.engine"},
      {"membership", config.plugins.membership, "plugins.membership"},
  };
  for (const std::string& name : config.plugins.metrics) {
    requests.push_back({"metrics", name, "plugins.metrics"});
  }
  for (const std::string& name : config.plugins.authenticator) {
    requests.push_back({"authenticator", name, "plugins.authenticator"});
  }
  requests.push_back({"service", service_plugin(), "plugins.path"});
  for (const std::string& name : config.plugins.api) {
    requests.push_back({"api", name, "plugins.api"});
  }
  for (const std::string& name : config.plugins.extension) {
    requests.push_back({"extension", name, "plugins.extension"});
  }
  if (const std::string& name = config.security.encryption.key_provider; !name.empty()) {
    requests.push_back({"key_provider", name, "security.encryption.key_provider"});
  }
  return requests;
}

Composition compose(const Config& config, const Registry& registry) {
  return Composer(config, registry).run();
}

const PluginFile* find_key_provider(const std::vector<PluginFile>& plugins) {
  const auto found = std::ranges::find_if(plugins, is_key_provider);
  return found == plugins.end() ? nullptr : &*found;
}

std::string describe(const PluginFile& plugin) {
  return std::string(plugin.descriptor.kind) + " " + plugin.descriptor.name + " " +
         plugin.descriptor.version + " (" + plugin.path + ")";
}

}  // namespace greyd

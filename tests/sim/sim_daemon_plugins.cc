// Starts the plugins that --consensus and --membership can supply.
#include <algorithm>
#include <string_view>

#include "grey/encryption.h"
#include "grey/glue/plugin.h"
#include "sim_daemon.h"
#include "sim_variety.h"

namespace grey::sim {
namespace {

bool needs_interface(const PluginDescriptor& descriptor, std::string_view id) {
  return std::ranges::any_of(descriptor.needs, [id](const char* need) { return id == need; });
}

}  // namespace

template <typename Interface>
Ref<Interface> SimDaemon::start_given(const testkit::SimPlugin& plugin, const GivenPlugin& given) {
  const std::string name = std::string("plugin ") + plugin.descriptor->name;
  for (const std::string_view need : plugin.descriptor->needs) {
    if (need.empty() || need.starts_with("grey.host")) continue;
    if (process_->interfaces.contains(std::string(need))) continue;
    problem_ = name + " needs " + std::string(need) + ", which no simulated plugin provides";
    return {};
  }
  const Ref<Plugin> started = start_plugin(plugin, given.options);
  if (!started) {
    // Plugins may rely on this call, which greyd makes too.
    if (failed_plugin_) failed_plugin_->stop(completion([](Status) {}));
    return {};
  }
  for (const char* id : plugin.descriptor->provides) {
    // Borrowed: loaded_ keeps the plugin.
    const auto provided = Ref<Object>::adopt(*id != '\0' ? started->query(id) : nullptr);
    if (provided) process_->interfaces[id] = provided.get();
  }
  Ref<Interface> wanted = query_interface<Interface>(started.get());
  if (!wanted) problem_ = name + " does not provide " + Interface::kInterfaceId;
  return wanted;
}

bool SimDaemon::start_consensus() {
  if (needs_interface(*plugins_.consensus.descriptor, Membership::kInterfaceId) &&
      !start_membership()) {
    return false;
  }
  if (options_.consensus) {
    consensus_ = start_given<Consensus>(plugins_.consensus, options_.consensus);
  } else if (const Ref<Plugin> raft = start_plugin(
                 plugins_.consensus, raft_options(options_, process_->node()->number()))) {
    consensus_ = query_interface<Consensus>(raft.get());
    process_->interfaces[ConsensusEncryption::kInterfaceId] =
        query_interface<ConsensusEncryption>(raft.get()).get();
  }
  if (!consensus_) return false;
  spy_ = std::make_unique<SpyConsensus>(process_, consensus_.get(), judges_);
  process_->interfaces[Consensus::kInterfaceId] = spy_.get();
  return true;
}

bool SimDaemon::start_membership() {
  if (!options_.membership || membership_) return true;
  process_->settings["network.gossip_addr"] = "0.0.0.0:7946";
  // Gossip is encrypted with keys that the service distributes.
  if (options_.target == Target::kv && encrypts()) {
    process_->settings["security.tls.enabled"] = "true";
  }
  membership_ = start_given<Membership>(plugins_.membership, options_.membership);
  return static_cast<bool>(membership_);
}

}  // namespace grey::sim

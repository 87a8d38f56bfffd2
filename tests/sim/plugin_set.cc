#include "plugin_set.h"

#include <filesystem>

// The entry points of the plugins linked in, under names of their own (see CMakeLists.txt).
#define GREY_SIM_STATIC_PLUGIN(name)                                \
  extern "C" const grey::PluginDescriptor name##_plugin_descriptor; \
  extern "C" grey::Plugin* name##_plugin_create(grey::Host* host, grey::ErrorText* error)

GREY_SIM_STATIC_PLUGIN(transport_tcp);
GREY_SIM_STATIC_PLUGIN(transport_tls);
GREY_SIM_STATIC_PLUGIN(storage_memory);
GREY_SIM_STATIC_PLUGIN(consensus_raft);
GREY_SIM_STATIC_PLUGIN(service_kv);

namespace grey::sim {
namespace {

// It is never linked in, so that greysim does not depend on Lua.
std::string redis_plugin_path(const SimOptions& options) {
  if (options.clients != Clients::combined) return "";
  if (options.plugins != "static") return options.plugins + "/api_resp.so";
  std::error_code ignored;  // loading then fails, and names the path
  const auto prefix =
      std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path().parent_path();
  return prefix / "lib/grey/plugins/api_resp.so";
}

}  // namespace

bool load_plugin_set(const std::string& where, PluginSet* out, std::string* error) {
  if (where == "static") {
    out->transport = {&transport_tcp_plugin_descriptor, transport_tcp_plugin_create};
    out->encrypting_transport = {&transport_tls_plugin_descriptor, transport_tls_plugin_create};
    out->storage = {&storage_memory_plugin_descriptor, storage_memory_plugin_create};
    out->consensus = {&consensus_raft_plugin_descriptor, consensus_raft_plugin_create};
    out->service = {&service_kv_plugin_descriptor, service_kv_plugin_create};
    return true;
  }
  return testkit::load_sim_plugin(where + "/transport_tcp.so", &out->transport, error) &&
         testkit::load_sim_plugin(where + "/transport_tls.so", &out->encrypting_transport, error) &&
         testkit::load_sim_plugin(where + "/storage_memory.so", &out->storage, error) &&
         testkit::load_sim_plugin(where + "/consensus_raft.so", &out->consensus, error) &&
         testkit::load_sim_plugin(where + "/service_kv.so", &out->service, error);
}

bool load_plugins(const SimOptions& options, PluginSet* out, std::string* error) {
  const auto load = [error](const std::string& path, testkit::SimPlugin* plugin) {
    return path.empty() || testkit::load_sim_plugin(path, plugin, error);
  };
  return load_plugin_set(options.plugins, out, error) && load(options.storage, &out->storage) &&
         load(options.consensus.path, &out->consensus) &&
         load(options.membership.path, &out->membership) &&
         load(redis_plugin_path(options), &out->redis);
}

}  // namespace grey::sim

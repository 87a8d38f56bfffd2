#include "grey/testkit/sim_plugin.h"

#include <dlfcn.h>

#include <cstring>

namespace grey::testkit {

Settings SimPlugin::options(const Settings& given) const {
  Settings result = given;
  result.merge(default_options(*descriptor));
  return result;
}

bool load_plugin(const std::string& path, SimPlugin* out, std::string* error) {
  void* library = ::dlopen(path.c_str(), RTLD_NOW | RTLD_LOCAL);
  if (!library) {
    *error = ::dlerror();
    return false;
  }
  out->descriptor =
      static_cast<const PluginDescriptor*>(::dlsym(library, "grey_plugin_descriptor"));
  out->create = reinterpret_cast<SimPlugin::Create>(::dlsym(library, "grey_plugin_create"));
  if (!out->descriptor || !out->create ||
      std::memcmp(out->descriptor->magic, kDescriptorMagic, sizeof(kDescriptorMagic)) != 0) {
    *error = path + " is not a plugin";
    return false;
  }
  if (out->descriptor->sdk_major != kSdkMajor || out->descriptor->sdk_minor > kSdkMinor) {
    *error = path + " was built for another SDK version";
    return false;
  }
  return true;
}

bool load_sim_plugin(const std::string& path, SimPlugin* out, std::string* error) {
  if (!load_plugin(path, out, error)) return false;
  if (out->descriptor->flags & (kOwnsThreads | kOwnsIo)) {
    *error = path + " uses its own threads or I/O and cannot be simulated";
    return false;
  }
  return true;
}

}  // namespace grey::testkit

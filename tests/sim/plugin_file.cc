#include "plugin_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <vector>

#include "plugin/descriptor_check.h"
#include "plugin/preflight.h"

namespace grey::sim {
namespace {

// Unlike greyd, greysim does not care who may write the file.
greyd::Preflight read_descriptor(const std::string& path) {
  greyd::Preflight result;
  const int fd = ::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (fd < 0) {
    result.refusal = "cannot open " + path + ": " + std::strerror(errno);
    return result;
  }
  struct stat file = {};
  if (::fstat(fd, &file) == 0 && S_ISREG(file.st_mode)) {
    greyd::DescriptorSource source(fd, static_cast<uint64_t>(file.st_size));
    result = greyd::preflight_content(path, &source);
  } else {
    result.refusal = path + " is not a regular file";
  }
  ::close(fd);
  return result;
}

std::string check_option(const std::vector<greyd::OptionSpec>& specs, const std::string& name,
                         const std::string& value) {
  const auto spec = std::ranges::find(specs, name, &greyd::OptionSpec::name);
  if (spec == specs.end()) {
    std::string known;
    for (const greyd::OptionSpec& each : specs) known += (known.empty() ? "" : ", ") + each.name;
    return "the plugin has no option \"" + name + "\" (" +
           (known.empty() ? "it has none" : "available: " + known) + ")";
  }
  greyd::PluginOptions options;
  options.values.push_back({name, value, {}});
  if (spec->is_list) options.values.back().items = greyd::split_list("[" + value + "]");
  if (greyd::check_plugin_options(options, specs).empty()) return "";
  return "\"" + value + "\" is not valid for option " + name +
         " (allowed: " + greyd::describe_allowed(*spec) + ")";
}

}  // namespace

std::string check_plugin_file(const GivenPlugin& plugin, const std::string& kind) {
  const greyd::Preflight file = read_descriptor(plugin.path);
  if (!file.descriptor) return file.refusal;
  const PluginDescriptor& descriptor = *file.descriptor;
  if (kind != descriptor.kind) {
    return plugin.path + " is a plugin of kind " + descriptor.kind + ", not " + kind;
  }
  if ((descriptor.flags & (kOwnsThreads | kOwnsIo)) != 0) {
    return plugin.path + " uses its own threads or I/O and cannot be simulated";
  }
  const std::vector<greyd::OptionSpec> specs = greyd::option_specs(descriptor);
  for (const auto& [name, value] : plugin.options) {
    std::string problem = check_option(specs, name, value);
    if (!problem.empty()) return problem;
  }
  return "";
}

}  // namespace grey::sim

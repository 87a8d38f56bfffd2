#include "plugin/descriptor_check.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <set>

#include "config/config_keys.h"
#include "config/name_rule.h"
#include "grey/common/option_syntax.h"
#include "grey/common/startup_check.h"
#include "plugin/preflight.h"

namespace greyd {
namespace {

constexpr std::string_view kListType = "list";
constexpr uint32_t kTransportFlags =
    grey::kSendsPlaintext | grey::kRequiresTls | grey::kReportsReloads;
constexpr uint32_t kRoleFlags = kTransportFlags | grey::kServesAdminApi;

template <size_t N>
bool printable_text(const char (&text)[N]) {
  const void* end = std::memchr(text, '\0', N);
  if (!end) return false;
  return std::all_of(text, static_cast<const char*>(end),
                     [](char c) { return static_cast<unsigned char>(c) >= 0x20 && c != 0x7f; });
}

// Names stand in YAML, in file names and in metrics.
bool good_name(std::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-' || c == '.';
  });
}

// The type of a list is that of what it holds.
std::optional<ValueType> option_type(const grey::OptionDescriptor& option) {
  const std::string type = grey::base_type(option.type);
  if (type == "text") return ValueType::text;
  if (type == "integer") return ValueType::integer;
  if (type == "boolean") return ValueType::boolean;
  if (type == "duration") return ValueType::duration;
  if (type == "size") return ValueType::size;
  if (type == "enum") return ValueType::choice;
  if (type == "address") return ValueType::endpoint;
  if (type == "path") return ValueType::path;
  if (type == kListType) return option.allowed[0] ? ValueType::choice : ValueType::text;
  return std::nullopt;
}

OptionSpec spec_of(const grey::OptionDescriptor& option, ValueType type) {
  return {.name = option.name,
          .type = type,
          .default_text = option.default_text,
          .allowed = option.allowed,
          .doc = option.documentation,
          .is_list = grey::base_type(option.type) == kListType,
          .is_public = grey::is_public_type(option.type)};
}

// Whether the default may stand in the configuration, too.
bool default_is_allowed(const OptionSpec& spec) {
  if (!spec.is_list)
    return read_value(spec.type, spec.allowed, spec.default_text).value.has_value();
  const auto items = split_list(spec.default_text);
  return items && std::all_of(items->begin(), items->end(), [&](const std::string& item) {
           return read_value(spec.type, spec.allowed, item).value.has_value();
         });
}

std::string text_problem(const grey::PluginDescriptor& d) {
  const auto bad = [](const char* field) {
    return std::string("has a plugin descriptor whose ") + field +
           " is not NUL-terminated printable text";
  };
  if (!printable_text(d.name)) return bad("name");
  if (!printable_text(d.version)) return bad("version");
  if (!printable_text(d.license)) return bad("license");
  if (!printable_text(d.summary)) return bad("summary");
  if (!printable_text(d.kind)) return bad("kind");
  for (uint32_t i = 0; i < grey::kMaxInterfaces; ++i) {
    if (!printable_text(d.provides[i])) return bad("list of provided interfaces");
    if (!printable_text(d.needs[i])) return bad("list of needed interfaces");
  }
  for (uint32_t i = 0; i < grey::kMaxOptions; ++i) {
    const grey::OptionDescriptor& o = d.options[i];
    if (!printable_text(o.name) || !printable_text(o.type) || !printable_text(o.default_text) ||
        !printable_text(o.allowed) || !printable_text(o.documentation)) {
      return bad("list of options");
    }
  }
  return {};
}

std::string flags_problem(uint32_t flags, std::string_view kind) {
  constexpr uint32_t kOtherFlags = grey::kOwnsThreads | grey::kOwnsIo | grey::kSupportsStartupCheck;
  if ((flags & ~(kOtherFlags | kRoleFlags)) != 0) {
    return "has a plugin descriptor with unknown flags";
  }
  if ((flags & kTransportFlags) != 0 && kind != "transport") {
    return "sets kSendsPlaintext, kRequiresTls or kReportsReloads, but is not a transport";
  }
  if ((flags & grey::kServesAdminApi) != 0 && kind != "api") {
    return "sets kServesAdminApi, but is not an API plugin";
  }
  if ((flags & grey::kSendsPlaintext) != 0 && (flags & grey::kRequiresTls) != 0) {
    return "sets both kSendsPlaintext and kRequiresTls";
  }
  return {};
}

std::string name_rules_problem(const std::vector<OptionSpec>& specs) {
  for (const OptionSpec& spec : specs) {
    const bool has_parameters = grey::base_allowed(spec.allowed) != spec.allowed;
    if (spec.type != ValueType::choice || !has_parameters) continue;
    const std::optional<NameRule> rule = parse_name_rule(spec.allowed);
    if (!rule) {
      return "has an option " + spec.name +
             " with a malformed name rule; a valid one is \"NAME=HOST:PORT; chars=a-z _; max=20\"";
    }
    if (rule->also_option.empty()) continue;
    const auto other = std::ranges::find(specs, rule->also_option, &OptionSpec::name);
    if (other == specs.end() || other->type != ValueType::endpoint) {
      return "has an option " + spec.name + " that refers to " + rule->also_option +
             ", which is not an address option";
    }
  }
  return {};
}

std::string option_problem(const grey::OptionDescriptor& option) {
  const std::string name = option.name;
  if (!good_name(name)) return "has an option with the invalid name \"" + name + "\"";
  const std::optional<ValueType> type = option_type(option);
  if (!type) return "has an option " + name + " of the unknown type \"" + option.type + "\"";
  if (option.default_text[0] == '\0') return {};
  const OptionSpec spec = spec_of(option, *type);
  if (!default_is_allowed(spec)) {
    return "has an option " + name + " whose default " + option.default_text +
           " is not an allowed value (" + describe_allowed(spec) + ")";
  }
  return {};
}

std::vector<std::string> filled(const char (&ids)[grey::kMaxInterfaces][40]) {
  std::vector<std::string> result;
  for (const auto& id : ids) {
    if (id[0] != '\0') result.emplace_back(id);
  }
  return result;
}

}  // namespace

std::string descriptor_problem(const grey::PluginDescriptor& descriptor) {
  if (std::string problem = text_problem(descriptor); !problem.empty()) return problem;
  if (!good_name(descriptor.name)) {
    return std::string("has the invalid plugin name \"") + descriptor.name + "\"";
  }
  if (kind_rank(descriptor.kind) < 0) {
    return std::string("is a plugin of the unknown kind \"") + descriptor.kind + "\"";
  }
  if (std::strcmp(descriptor.kind, "key_provider") == 0 && !needs_of(descriptor).empty()) {
    return "is a key provider that needs other interfaces, but it starts before all other plugins";
  }
  if (std::strcmp(descriptor.kind, "authenticator") == 0 && !needs_of(descriptor).empty()) {
    return "is an authenticator that needs other interfaces, but it starts before the service";
  }
  if (descriptor.version[0] == '\0') return "has a plugin descriptor without a version";
  if (std::string problem = flags_problem(descriptor.flags, descriptor.kind); !problem.empty()) {
    return problem;
  }
  if (descriptor.option_count > grey::kMaxOptions) {
    return "has a plugin descriptor with " + std::to_string(descriptor.option_count) +
           " options, at most " + std::to_string(grey::kMaxOptions) + " are allowed";
  }
  std::set<std::string> names;
  for (uint32_t i = 0; i < descriptor.option_count; ++i) {
    const grey::OptionDescriptor& option = descriptor.options[i];
    if (std::string problem = option_problem(option); !problem.empty()) return problem;
    if (!names.insert(option.name).second) {
      return std::string("declares the option ") + option.name + " twice";
    }
  }
  return name_rules_problem(option_specs(descriptor));
}

std::vector<OptionSpec> option_specs(const grey::PluginDescriptor& descriptor) {
  std::vector<OptionSpec> specs;
  for (uint32_t i = 0; i < descriptor.option_count; ++i) {
    const grey::OptionDescriptor& option = descriptor.options[i];
    specs.push_back(spec_of(option, *option_type(option)));
  }
  return specs;
}

uint32_t effective_flags(const grey::PluginDescriptor& descriptor) {
  const uint32_t flags = descriptor.flags;
  if ((flags & kRoleFlags) != 0) return flags;
  const std::string_view kind = descriptor.kind;
  const std::string name = descriptor.name;
  if (kind == "transport" && name == default_transport(false)) return flags | grey::kSendsPlaintext;
  if (kind == "transport" && name == default_transport(true)) {
    return flags | grey::kRequiresTls | grey::kReportsReloads;
  }
  const auto apis = split_list(find_config_key("plugins.api")->default_text);
  if (kind == "api" && apis && name == apis->front()) return flags | grey::kServesAdminApi;
  return flags;
}

std::vector<std::string> provides_of(const grey::PluginDescriptor& descriptor) {
  return filled(descriptor.provides);
}

std::vector<std::string> needs_of(const grey::PluginDescriptor& descriptor) {
  return filled(descriptor.needs);
}

}  // namespace greyd

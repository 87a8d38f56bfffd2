#include "repository/aws_config.h"

#include <algorithm>
#include <utility>

#include "encoding.h"
#include "failure.h"
#include "import/utf16.h"
#include "read_file.h"
#include "repository/saved_text.h"

namespace greyctl::backups {
namespace {

constexpr char kCredentialsVariable[] = "AWS_SHARED_CREDENTIALS_FILE";
constexpr char kCredentialsPath[] = "~/.aws/credentials";
constexpr char kConfigVariable[] = "AWS_CONFIG_FILE";
constexpr char kConfigPath[] = "~/.aws/config";

// `[ profile  "a b" ]` becomes `profile a b`.
std::string aws_section_name(std::string_view line) {
  const std::string_view name = visible_part(line.substr(1, line.find(']') - 1));
  const std::string_view kind = name.substr(0, name.find_first_of(" \t"));
  if (kind == name || (kind != "profile" && kind != "services")) {
    return std::string(without_quotes(name));
  }
  return std::string(kind).append(" ").append(
      without_quotes(visible_part(name.substr(kind.size()))));
}

// Without quotes and a trailing comment.
std::string_view plain_aws_value(std::string_view value) {
  if (without_quotes(value) != value) return without_quotes(value);
  for (const char* comment : {" #", "\t#", " ;", "\t;"})
    value = value.substr(0, value.find(comment));
  return without_quotes(visible_part(value));
}

}  // namespace

std::optional<AwsProfile> parse_aws_section(std::string_view text, std::string_view section) {
  std::optional<AwsProfile> settings;
  bool is_inside = false;
  std::string parent;
  size_t parent_indent = 0;
  for (const std::string_view raw : split_at(text, "\r\n")) {
    const std::string_view line = visible_part(raw);
    if (line.empty() || line[0] == '#' || line[0] == ';') continue;
    if (line[0] == '[') {
      is_inside = aws_section_name(line) == section;
      if (is_inside && !settings) settings.emplace();
      parent.clear();
      continue;
    }
    const size_t separator = line.find_first_of("=:");
    if (!is_inside || separator == std::string_view::npos) continue;
    const std::string name = ascii_lowercase(visible_part(line.substr(0, separator)));
    std::string_view value = visible_part(line.substr(separator + 1));
    if (name != "credential_process") value = plain_aws_value(value);
    const auto indent = static_cast<size_t>(line.data() - raw.data());
    if (parent.empty() || indent <= parent_indent) {
      parent = value.empty() ? name + "." : "";
      parent_indent = indent;
    }
    if (!value.empty()) (*settings)[parent + name] = value;
  }
  return settings;
}

AwsConfig::AwsConfig(EnvironmentLookup lookup)
    : lookup_(std::move(lookup)),
      credentials_(read(kCredentialsVariable, kCredentialsPath)),
      config_(read(kConfigVariable, kConfigPath)) {}

std::string AwsConfig::variable(std::initializer_list<const char*> names,
                                const std::string& fallback) const {
  for (const char* name : names) {
    const char* value = lookup_(name);
    // A secret that was made from a file often ends with a line break.
    const std::string_view text = visible_part(value == nullptr ? "" : value);
    if (!text.empty()) return std::string(text);
  }
  return fallback;
}

std::string AwsConfig::expand_home(const std::string& path) const {
  return path.starts_with("~/") ? variable({"HOME"}, "~") + path.substr(1) : path;
}

std::string AwsConfig::path_of(const char* path_variable, const char* usual_path) const {
  return expand_home(variable({path_variable}, usual_path));
}

std::string AwsConfig::files_of(const std::string& name) const {
  std::string files;
  if (parse_aws_section(credentials_, name))
    files = path_of(kCredentialsVariable, kCredentialsPath);
  if (parse_aws_section(config_, "profile " + name) || parse_aws_section(config_, name)) {
    files += (files.empty() ? "" : " and ") + path_of(kConfigVariable, kConfigPath);
  }
  return escape_for_display(files);
}

std::string AwsConfig::read(const char* path_variable, const char* usual_path) const {
  const std::string named = variable({path_variable});
  if (named.empty() && variable({"HOME"}).empty()) return "";
  const std::string path = path_of(path_variable, usual_path);
  FileText file = read_file(path, size_t{256} << 10);
  // A service may have a home directory that it cannot enter.
  if (file.error.empty() || file.is_missing || (file.is_forbidden && named.empty())) {
    return decode_if_utf16(std::move(file.text));
  }
  throw Failure(kUsage, "cannot read '" + escape_for_display(path) + "': " + file.error);
}

std::string AwsConfig::profile_name() const {
  return variable({"AWS_PROFILE", "AWS_DEFAULT_PROFILE"}, "default");
}

AwsProfile AwsConfig::profile(const std::string& name) const {
  AwsProfile settings;
  const auto add = [&settings](const std::string& text, const std::string& section) {
    auto found = parse_aws_section(text, section);
    if (found) settings.merge(*found);
    return found.has_value();
  };
  const bool has_credentials = add(credentials_, name);
  const bool has_config = add(config_, "profile " + name);
  if (name == "default") {
    add(config_, name);
  } else if (!has_credentials && !has_config) {
    const std::string shown = escape_for_display(name);
    throw Failure(kUsage, "the AWS profile '" + shown +
                              "' does not exist: the credentials file has no [" + shown +
                              "], and the config file no [profile " + shown +
                              "]; check AWS_PROFILE and source_profile");
  }
  if (settings.contains("services") && !add(config_, "services " + settings["services"])) {
    throw Failure(kUsage, "the AWS config file has no [services " +
                              escape_for_display(settings["services"]) + "]");
  }
  return settings;
}

}  // namespace greyctl::backups

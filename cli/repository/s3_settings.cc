#include "repository/s3_settings.h"

#include <algorithm>
#include <charconv>

#include "encoding.h"
#include "failure.h"
#include "read_file.h"

namespace greyctl::backups {
namespace {

using Section = std::map<std::string, std::string>;

constexpr std::string_view kHostCharacters = "abcdefghijklmnopqrstuvwxyz0123456789-";

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r"), text.size()));
  return text.substr(0, text.find_last_not_of(" \t\r") + 1);
}

// The first of the variables that is not empty, or else `fallback`.
std::string first_set(const EnvironmentLookup& variable, std::initializer_list<const char*> names,
                      const std::string& fallback = "") {
  for (const char* name : names) {
    const char* value = variable(name);
    if (value != nullptr && *value != '\0') return value;
  }
  return fallback;
}

std::string read_aws_file(const EnvironmentLookup& variable, const char* name, const char* usual) {
  const std::string named = first_set(variable, {name});
  const std::string home = first_set(variable, {"HOME"});
  if (named.empty() && home.empty()) return "";
  const std::string path = named.empty() ? home + "/.aws/" + usual : named;
  FileText file = read_file(path, size_t{256} << 10);
  // A service may have a home directory that it cannot enter.
  if (file.error.empty() || file.is_missing || (file.is_forbidden && named.empty())) {
    return std::move(file.text);
  }
  throw Failure(kUsage, "cannot read '" + escape_for_display(path) + "': " + file.error);
}

Section read_profile(const EnvironmentLookup& variable, const std::string& name) {
  Section profile = parse_aws_section(
      read_aws_file(variable, "AWS_SHARED_CREDENTIALS_FILE", "credentials"), name);
  const std::string config = read_aws_file(variable, "AWS_CONFIG_FILE", "config");
  profile.merge(parse_aws_section(config, "profile " + name));
  if (name == "default") profile.merge(parse_aws_section(config, name));
  if (profile.contains("services")) {
    profile.merge(parse_aws_section(config, "services " + profile["services"]));
  }
  return profile;
}

void check_s3_settings(const S3Settings& settings, const std::string& profile) {
  if (settings.access_key.empty() || settings.secret_key.empty()) {
    throw Failure(kUsage,
                  "no S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add them "
                  "to the profile '" +
                      escape_for_display(profile) +
                      "' in ~/.aws/credentials or AWS_SHARED_CREDENTIALS_FILE. Instance roles, "
                      "SSO and credential_process are not supported");
  }
  const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
  if (!std::ranges::all_of(settings.access_key + settings.session_token, is_visible)) {
    throw Failure(kUsage, "the S3 access key or session token contains a space or a line break");
  }
  if (!is_region_name(settings.region)) {
    throw Failure(kUsage, "'" + escape_for_display(settings.region) + "' is not an S3 region");
  }
  const std::string& endpoint = settings.endpoint;
  const bool has_scheme = endpoint.starts_with("http://") || endpoint.starts_with("https://");
  if (!endpoint.empty() && (!has_scheme || endpoint.find_first_of("@?#") != std::string::npos)) {
    throw Failure(kUsage, "the S3 endpoint (AWS_ENDPOINT_URL) must be http[s]://HOST[:PORT]");
  }
}

}  // namespace

S3Location parse_s3_url(std::string_view url) {
  std::string_view rest = url.substr(std::string_view("s3://").size());
  rest = rest.substr(0, rest.find_last_not_of('/') + 1);
  const std::string path = std::string(rest) + "/";
  const size_t slash = path.find('/');
  S3Location location{path.substr(0, slash), path.substr(slash + 1)};
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_';
  };
  // Proxies and some servers normalize such segments, which breaks the signature.
  const auto has = [&](const char* part) { return ("/" + path).find(part) != std::string::npos; };
  if (!std::ranges::all_of(location.bucket, is_allowed) || has("//") || has("/./") || has("/../")) {
    throw Failure(kUsage,
                  "an S3 repository must be s3://BUCKET or s3://BUCKET/PREFIX, without "
                  "credentials, a port, or empty, '.' or '..' segments; set the server in "
                  "AWS_ENDPOINT_URL");
  }
  return location;
}

std::map<std::string, std::string> parse_aws_section(std::string_view text,
                                                     std::string_view section) {
  Section settings;
  bool is_inside = false;
  std::string parent;
  while (!text.empty()) {
    const std::string_view raw = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(raw.size() + 1, text.size()));
    const std::string_view line = without_blanks(raw);
    if (line.empty() || line[0] == '#' || line[0] == ';') continue;
    if (line[0] == '[') {
      is_inside = without_blanks(line.substr(1, line.find(']') - 1)) == section;
      parent.clear();
      continue;
    }
    const size_t equals = line.find('=');
    if (!is_inside || equals == std::string_view::npos) continue;
    std::string name(without_blanks(line.substr(0, equals)));
    for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    const std::string_view value = without_blanks(line.substr(equals + 1));
    if (raw[0] != ' ' && raw[0] != '\t') parent = value.empty() ? name + "." : "";
    if (!value.empty()) settings[parent + name] = value;
  }
  return settings;
}

S3Settings load_s3_settings(const EnvironmentLookup& variable) {
  const std::string name = first_set(variable, {"AWS_PROFILE", "AWS_DEFAULT_PROFILE"}, "default");
  Section profile = read_profile(variable, name);
  S3Settings settings;
  // The three parts of a credential come from one source.
  settings.access_key = first_set(variable, {"AWS_ACCESS_KEY_ID"});
  if (settings.access_key.empty()) {
    settings.access_key = profile["aws_access_key_id"];
    settings.secret_key = profile["aws_secret_access_key"];
    settings.session_token = profile["aws_session_token"];
  } else {
    settings.secret_key = first_set(variable, {"AWS_SECRET_ACCESS_KEY"});
    settings.session_token = first_set(variable, {"AWS_SESSION_TOKEN"});
  }
  profile.emplace("region", "us-east-1");
  profile.emplace("s3.endpoint_url", profile["endpoint_url"]);
  profile.emplace("max_attempts", "8");
  settings.region = first_set(variable, {"AWS_REGION", "AWS_DEFAULT_REGION"}, profile["region"]);
  settings.endpoint =
      first_set(variable, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}, profile["s3.endpoint_url"]);
  settings.ca_bundle = first_set(variable, {"AWS_CA_BUNDLE"}, profile["ca_bundle"]);
  settings.addressing_style = profile["s3.addressing_style"];
  const std::string attempts = first_set(variable, {"AWS_MAX_ATTEMPTS"}, profile["max_attempts"]);
  std::from_chars(attempts.data(), attempts.data() + attempts.size(), settings.max_attempts);
  if (settings.max_attempts < 1) throw Failure(kUsage, "AWS_MAX_ATTEMPTS must be at least 1");
  check_s3_settings(settings, name);
  return settings;
}

bool is_region_name(std::string_view text) {
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_';
  };
  return !text.empty() && text.size() < 64 && std::ranges::all_of(text, is_allowed);
}

std::string bucket_url(const S3Settings& settings, const std::string& bucket) {
  std::string url = settings.endpoint.substr(0, settings.endpoint.find_last_not_of('/') + 1);
  bool is_virtual = settings.addressing_style == "virtual";
  if (url.empty()) {
    url = "https://s3." + settings.region + ".amazonaws.com";
    if (settings.region.starts_with("cn-")) url += ".cn";
    // Amazon's wildcard certificate does not cover a name with dots.
    is_virtual = settings.addressing_style != "path" &&
                 bucket.find_first_not_of(kHostCharacters) == std::string::npos;
  }
  return is_virtual ? url.insert(url.find("//") + 2, bucket + ".") : url + "/" + bucket;
}

}  // namespace greyctl::backups

#include "repository/credential_source.h"

#include <arpa/inet.h>
#include <algorithm>

#include "encoding.h"
#include "failure.h"
#include "repository/web_url.h"

namespace greyctl::backups {
namespace {

using MaybeSource = std::optional<CredentialSource>;

constexpr char kEcsCredentialHost[] = "169.254.170.2";

Failure profile_failure(const std::string& name, const std::string& problem) {
  return {kUsage, "the AWS profile '" + escape_for_display(name) + "' " + problem};
}

MaybeSource key_source(const AwsCredentials& keys) {
  if (keys.access_key.empty()) return std::nullopt;
  if (keys.is_usable()) return CredentialSource{.keys = keys};
  throw Failure(kUsage,
                keys.secret_key.empty()
                    ? "no S3 credentials: the access key has no AWS_SECRET_ACCESS_KEY or "
                      "aws_secret_access_key"
                    : "the S3 access key or session token contains a space or a line break");
}

MaybeSource environment_keys(const AwsConfig& config) {
  return key_source({config.variable({"AWS_ACCESS_KEY_ID"}),
                     config.variable({"AWS_SECRET_ACCESS_KEY"}),
                     config.variable({"AWS_SESSION_TOKEN"})});
}

MaybeSource profile_keys(AwsProfile& profile) {
  return key_source({profile["aws_access_key_id"], profile["aws_secret_access_key"],
                     profile["aws_session_token"]});
}

// Loopback, or the agent of ECS or EKS. Secrets travel to no other host in plaintext.
bool is_local_credential_host(const std::string& host) {
  in_addr address{};
  if (host.starts_with("127.")) return ::inet_pton(AF_INET, host.c_str(), &address) == 1;
  return host == "localhost" || host == "[::1]" || host == kEcsCredentialHost ||
         host == "169.254.170.23" || host == "[fd00:ec2::23]";
}

MaybeSource container_source(const AwsConfig& config) {
  const std::string path = config.variable({"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"});
  const std::string text = path.empty() ? config.variable({"AWS_CONTAINER_CREDENTIALS_FULL_URI"})
                                        : std::string("http://") + kEcsCredentialHost + path;
  if (text.empty()) return std::nullopt;
  if (!path.empty() && path[0] != '/') {
    throw Failure(kUsage, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must begin with a slash");
  }
  const auto url = parse_web_url(text);
  if (!url || (!url->is_https && !is_local_credential_host(url->host))) {
    throw Failure(kUsage,
                  "AWS_CONTAINER_CREDENTIALS_FULL_URI must be an https URL, or an http URL of a "
                  "loopback address or of the ECS or EKS agent");
  }
  return CredentialSource{.kind = CredentialSource::Kind::container,
                          .url = text,
                          .token = config.variable({"AWS_CONTAINER_AUTHORIZATION_TOKEN"}),
                          .token_file = config.expand_home(
                              config.variable({"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"}))};
}

MaybeSource web_identity_source(const AwsConfig& config, const std::string& token_file) {
  if (token_file.empty()) return std::nullopt;
  return CredentialSource{.kind = CredentialSource::Kind::web_identity,
                          .token_file = config.expand_home(token_file)};
}

MaybeSource environment_web_identity(const AwsConfig& config) {
  MaybeSource source =
      web_identity_source(config, config.variable({"AWS_WEB_IDENTITY_TOKEN_FILE"}));
  if (!source) return source;
  const std::string arn = config.variable({"AWS_ROLE_ARN"});
  if (arn.empty()) throw Failure(kUsage, "AWS_WEB_IDENTITY_TOKEN_FILE requires AWS_ROLE_ARN");
  source->roles.push_back({arn, config.variable({"AWS_ROLE_SESSION_NAME"}), "", ""});
  return source;
}

// The profile's credentials, apart from its role.
MaybeSource own_source(const std::string& name, AwsProfile& profile) {
  if (MaybeSource keys = profile_keys(profile)) return keys;
  if (const std::string& command = profile["credential_process"]; !command.empty()) {
    return CredentialSource{.kind = CredentialSource::Kind::process, .command = command};
  }
  if (profile["sso_session"].empty() && profile["sso_start_url"].empty()) return std::nullopt;
  throw profile_failure(name,
                        "uses SSO; use another profile whose credential_process is 'aws configure "
                        "export-credentials --profile NAME'");
}

// For a role without a source_profile.
MaybeSource role_source(const AwsConfig& config, const std::string& name, AwsProfile& profile) {
  const std::string& kind = profile["credential_source"];
  if (kind == "Environment") return environment_keys(config);
  if (kind == "EcsContainer") return container_source(config);
  if (!kind.empty()) {
    throw profile_failure(name,
                          "must have the credential_source Environment or EcsContainer; instance "
                          "metadata is not supported");
  }
  MaybeSource source = web_identity_source(config, profile["web_identity_token_file"]);
  if (!source) source = own_source(name, profile);
  return source ? source
                : web_identity_source(config, config.variable({"AWS_WEB_IDENTITY_TOKEN_FILE"}));
}

MaybeSource profile_source(const AwsConfig& config, const std::string& name, int depth) {
  constexpr int kLongestRoleChain = 8;
  if (depth > kLongestRoleChain)
    throw profile_failure(name, "is in a loop of source_profile settings");
  AwsProfile profile = config.profile(name);
  if (profile["role_arn"].empty() || (depth > 0 && profile_keys(profile))) {
    return own_source(name, profile);
  }
  if (!profile["mfa_serial"].empty()) {
    throw profile_failure(name, "has mfa_serial, which is not supported; use credential_process");
  }
  const std::string& parent = profile["source_profile"];
  MaybeSource source = parent.empty() || parent == name ? role_source(config, name, profile)
                                                        : profile_source(config, parent, depth + 1);
  if (!source) {
    throw profile_failure(name,
                          "has a role_arn, but no credentials to assume it with; check its "
                          "source_profile, credential_source or web_identity_token_file");
  }
  source->roles.push_back({profile["role_arn"], profile["role_session_name"],
                           profile["external_id"], profile["duration_seconds"]});
  return source;
}

MaybeSource direct_environment_keys(const AwsConfig& config) {
  AwsProfile profile = config.profile(config.profile_name());
  const bool keys_are_for_role =
      profile.contains("role_arn") && profile["credential_source"] == "Environment";
  return keys_are_for_role ? std::nullopt : environment_keys(config);
}

MaybeSource selected_profile_source(const AwsConfig& config) {
  return profile_source(config, config.profile_name(), 0);
}

struct SourceKind {
  std::string_view name;  // In GREY_S3_CREDENTIALS.
  MaybeSource (*find)(const AwsConfig& config);
  const char* description;  // Null for the profile, whose description depends on the files.
  const char* requirement;
};

// In the order of precedence.
constexpr SourceKind kSourceKinds[] = {
    {"environment", direct_environment_keys, "AWS_ACCESS_KEY_ID",
     "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"},
    {"profile", selected_profile_source, nullptr,
     "a profile with keys, a role_arn or a credential_process"},
    {"web-identity", environment_web_identity, "the web identity in AWS_WEB_IDENTITY_TOKEN_FILE",
     "AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN"},
    {"container", container_source, "the container's credential endpoint",
     "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or AWS_CONTAINER_CREDENTIALS_FULL_URI"}};

MaybeSource described_source(const AwsConfig& config, const SourceKind& kind) {
  MaybeSource source = kind.find(config);
  if (!source) return source;
  const std::string name = config.profile_name();
  source->description = kind.description != nullptr ? kind.description
                                                    : "the profile '" + escape_for_display(name) +
                                                          "' in " + config.files_of(name);
  return source;
}

CredentialSource chosen_source(const AwsConfig& config, const std::string& name) {
  const SourceKind* kind = std::ranges::find(kSourceKinds, name, &SourceKind::name);
  if (kind == std::end(kSourceKinds)) {
    throw Failure(kUsage, "GREY_S3_CREDENTIALS is '" + escape_for_display(name) +
                              "', but must be environment, profile, web-identity or container");
  }
  if (MaybeSource source = described_source(config, *kind)) return *source;
  throw Failure(
      kUsage, "no S3 credentials: GREY_S3_CREDENTIALS=" + name + " requires " + kind->requirement);
}

// A platform gives these to a workload on purpose, whereas a key is easily left in an image.
std::string override_warning(const AwsConfig& config, const CredentialSource& used) {
  using Kind = CredentialSource::Kind;
  if (used.kind == Kind::web_identity || used.kind == Kind::container) return "";
  const bool has_web_identity = !config.variable({"AWS_WEB_IDENTITY_TOKEN_FILE"}).empty();
  const bool has_container = !config
                                  .variable({"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
                                             "AWS_CONTAINER_CREDENTIALS_FULL_URI"})
                                  .empty();
  if (!has_web_identity && !has_container) return "";
  const SourceKind& ignored = *std::ranges::find(
      kSourceKinds, has_web_identity ? "web-identity" : "container", &SourceKind::name);
  return "the S3 credentials come from " + used.description + ", and not from " +
         ignored.description + "; to choose, set GREY_S3_CREDENTIALS, for example to " +
         std::string(ignored.name);
}

}  // namespace

bool AwsCredentials::is_usable() const {
  const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
  return !access_key.empty() && !secret_key.empty() &&
         std::ranges::all_of(access_key + session_token, is_visible);
}

CredentialSource find_credential_source(const AwsConfig& config) {
  if (const std::string name = config.variable({"GREY_S3_CREDENTIALS"}); !name.empty()) {
    return chosen_source(config, name);
  }
  for (const SourceKind& kind : kSourceKinds) {
    MaybeSource source = described_source(config, kind);
    if (!source) continue;
    source->warning = override_warning(config, *source);
    return *source;
  }
  throw Failure(kUsage,
                "no S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, provide a web "
                "identity or container credentials, or give the profile '" +
                    escape_for_display(config.profile_name()) +
                    "' in ~/.aws keys, a role_arn or a credential_process. Instance metadata is "
                    "not supported");
}

}  // namespace greyctl::backups

#include "repository/s3_settings.h"

#include <algorithm>
#include <charconv>

#include "encoding.h"
#include "failure.h"
#include "repository/saved_text.h"

namespace greyctl::backups {
namespace {

constexpr std::string_view kHostCharacters = "abcdefghijklmnopqrstuvwxyz0123456789-";

struct AwsPartition {
  const char* region_prefix;
  const char* domain;
  const char* dual_stack_domain;  // Of services other than S3.
};

constexpr AwsPartition kAwsPartitions[] = {
    {"cn-", ".amazonaws.com.cn", ".api.amazonwebservices.com.cn"},
    {"eusc-", ".amazonaws.eu", ".api.amazonwebservices.eu"},
    {"us-iso-", ".c2s.ic.gov", ".api.aws.ic.gov"},
    {"us-isob-", ".sc2s.sgov.gov", ".api.aws.scloud"},
    {"eu-isoe-", ".cloud.adc-e.uk", ".api.cloud-aws.adc-e.uk"},
    {"us-isof-", ".csp.hci.ic.gov", ".api.aws.hci.ic.gov"},
    {"", ".amazonaws.com", ".api.aws"}};

const AwsPartition& partition_of(const std::string& region) {
  return *std::ranges::find_if(kAwsPartitions, [&region](const AwsPartition& partition) {
    return region.starts_with(partition.region_prefix);
  });
}

std::string amazon_sts_url(const S3Settings& settings) {
  const AwsPartition& partition = partition_of(settings.region);
  // GovCloud's ordinary endpoint is its FIPS endpoint.
  const bool has_fips_name =
      settings.uses_fips && (settings.uses_dual_stack || !settings.region.starts_with("us-gov-"));
  return (has_fips_name ? "https://sts-fips." : "https://sts.") + settings.region +
         (settings.uses_dual_stack ? partition.dual_stack_domain : partition.domain);
}

// [BUCKET.]s3[-VARIANT][.dualstack][.REGION]DOMAIN. Customers' machines, load balancers and API
// gateways have names in the same domain.
bool is_amazon_s3_host(std::string_view host, std::string_view domain) {
  if (!host.ends_with(domain)) return false;
  host.remove_suffix(domain.size());
  const std::vector<std::string_view> labels = split_at(host, ".");
  for (auto label = labels.rbegin(); label != labels.rend(); ++label) {
    if (*label == "s3" || label->starts_with("s3-")) return true;
    const bool is_region = label == labels.rbegin() && std::ranges::count(*label, '-') >= 2;
    if (!is_region && *label != "dualstack") break;
  }
  return false;
}

void check_aws_endpoint(const std::string& service, const std::string& url) {
  if (url.empty() || (parse_web_url(url) && url.find_first_of("@?#") == std::string::npos)) return;
  throw Failure(kUsage,
                "the " + service + " endpoint (AWS_ENDPOINT_URL) must be http[s]://HOST[:PORT]");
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

S3Settings load_s3_settings(const EnvironmentLookup& variable) {
  const AwsConfig config(variable);
  AwsProfile profile = config.profile(config.profile_name());
  profile.emplace("region", "us-east-1");
  profile.emplace("s3.endpoint_url", profile["endpoint_url"]);
  profile.emplace("sts.endpoint_url", profile["endpoint_url"]);
  profile.emplace("s3.use_dualstack_endpoint", profile["use_dualstack_endpoint"]);
  profile.emplace("max_attempts", "8");
  const auto is_on = [&](const char* name, const char* setting) {
    return ascii_lowercase(config.variable({name}, profile[setting])) == "true";
  };
  S3Settings settings;
  settings.credentials = find_credential_source(config);
  settings.region = config.variable({"AWS_REGION", "AWS_DEFAULT_REGION"}, profile["region"]);
  if (!is_region_name(settings.region)) {
    throw Failure(kUsage, "'" + escape_for_display(settings.region) + "' is not an S3 region");
  }
  settings.uses_fips = is_on("AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint");
  settings.uses_dual_stack = is_on("AWS_USE_DUALSTACK_ENDPOINT", "s3.use_dualstack_endpoint");
  settings.endpoint =
      config.variable({"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}, profile["s3.endpoint_url"]);
  check_aws_endpoint("S3", settings.endpoint);
  settings.sts_url =
      config.variable({"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"}, profile["sts.endpoint_url"]);
  if (settings.sts_url.empty()) settings.sts_url = amazon_sts_url(settings);
  if (!settings.credentials.roles.empty()) check_aws_endpoint("STS", settings.sts_url);
  settings.ca_bundle = config.expand_home(config.variable({"AWS_CA_BUNDLE"}, profile["ca_bundle"]));
  settings.addressing_style = profile["s3.addressing_style"];
  const std::string attempts = config.variable({"AWS_MAX_ATTEMPTS"}, profile["max_attempts"]);
  std::from_chars(attempts.data(), attempts.data() + attempts.size(), settings.max_attempts);
  if (settings.max_attempts < 1) throw Failure(kUsage, "AWS_MAX_ATTEMPTS must be at least 1");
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
    url = std::string(settings.uses_fips ? "https://s3-fips." : "https://s3.") +
          (settings.uses_dual_stack ? "dualstack." : "") + settings.region +
          partition_of(settings.region).domain;
    // Amazon's wildcard certificate does not cover a name with dots.
    is_virtual = settings.addressing_style != "path" &&
                 bucket.find_first_not_of(kHostCharacters) == std::string::npos;
  }
  return is_virtual ? url.insert(url.find("//") + 2, bucket + ".") : url + "/" + bucket;
}

std::optional<WebUrl> redirect_target(const WebUrl& from, const std::string& location) {
  const bool is_path = location.starts_with('/') && !location.starts_with("//");
  const auto to = parse_web_url(is_path ? from.origin() + location : location);
  if (!to || (from.is_https && !to->is_https)) return std::nullopt;
  const auto has_both = [&](const AwsPartition& partition) {
    return from.host.ends_with(partition.domain) && is_amazon_s3_host(to->host, partition.domain);
  };
  const bool is_related =
      ("." + to->host).ends_with("." + from.host) || std::ranges::any_of(kAwsPartitions, has_both);
  return is_related ? to : std::nullopt;
}

}  // namespace greyctl::backups

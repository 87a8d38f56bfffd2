// The variables and profile files that AWS tools share.
#ifndef GREY_CLI_REPOSITORY_AWS_CONFIG_H_
#define GREY_CLI_REPOSITORY_AWS_CONFIG_H_

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "endpoint.h"

namespace greyctl::backups {

// A nested setting is named "PARENT.NAME". No value is empty after parsing.
using AwsProfile = std::map<std::string, std::string>;

// Null if the file has no such section.
std::optional<AwsProfile> parse_aws_section(std::string_view text, std::string_view section);

// The constructor reads the files. It and the methods throw Failure(kUsage).
class AwsConfig {
 public:
  explicit AwsConfig(EnvironmentLookup lookup);

  // The first of the variables that is not empty, or else `fallback`.
  std::string variable(std::initializer_list<const char*> names,
                       const std::string& fallback = "") const;
  // Expands a leading "~/", which systemd and Kubernetes leave as it is.
  std::string expand_home(const std::string& path) const;

  std::string profile_name() const;
  // Only the default profile may be absent.
  AwsProfile profile(const std::string& name) const;
  // The paths of the files that have the profile, for messages.
  std::string files_of(const std::string& name) const;

 private:
  std::string path_of(const char* path_variable, const char* usual_path) const;
  std::string read(const char* path_variable, const char* usual_path) const;

  const EnvironmentLookup lookup_;
  const std::string credentials_;
  const std::string config_;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_AWS_CONFIG_H_

// The system's CA bundle, for a libcurl that was not built for this distribution.
#ifndef GREY_CLI_REPOSITORY_SYSTEM_CA_H_
#define GREY_CLI_REPOSITORY_SYSTEM_CA_H_

#include <filesystem>
#include <string>

namespace greyctl::backups {

// Returns an empty path if the system has no bundle.
std::string find_system_ca_bundle(const std::filesystem::path& root = "/");

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_SYSTEM_CA_H_

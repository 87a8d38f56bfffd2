// Runs a profile's credential_process.
#ifndef GREY_CLI_REPOSITORY_CREDENTIAL_PROCESS_H_
#define GREY_CLI_REPOSITORY_CREDENTIAL_PROCESS_H_

#include <stop_token>
#include <string>

namespace greyctl::backups {

// Returns what the shell command prints. Throws Failure if it fails or takes over a minute, and
// Cancelled after a stop request. Messages quote neither the command nor its output.
std::string run_credential_process(const std::string& command, const std::stop_token& stop);

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_CREDENTIAL_PROCESS_H_

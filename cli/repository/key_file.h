// The secret in an encryption key file (docs/formats/repository.md).
#ifndef GREY_CLI_REPOSITORY_KEY_FILE_H_
#define GREY_CLI_REPOSITORY_KEY_FILE_H_

#include <string>
#include <vector>

namespace greyctl::backups {

// The first secret is the one for a new repository: a text without its invisible characters. The
// others are for existing repositories, because release 0.3.0 made those characters part of the
// secret. Empty if the file is too short for a key.
std::vector<std::string> secrets_in_key_file(const std::string& bytes);

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_KEY_FILE_H_

// The flags that name a repository, for all backup commands.
#ifndef GREY_CLI_BACKUP_REPOSITORY_FLAGS_H_
#define GREY_CLI_BACKUP_REPOSITORY_FLAGS_H_

#include <stop_token>
#include <string>
#include <vector>

#include "backup/history.h"
#include "command.h"
#include "context.h"
#include "repository/repository.h"
#include "repository/watched_store.h"

namespace greyctl::backups {

Flag key_file_flag();
// --from, --encryption-key-file and --cluster-id.
std::vector<Flag> reader_flags();

// Opens the repository that `flag` names.
Repository open_repository(const Context& context, const std::string& flag,
                           Repository::IfAbsent if_absent, const std::stop_token& stop = {},
                           const StallWatch& watch = {});

// Whether greyctl encrypts the repository, or asks S3 to.
bool stores_encrypted(const Context& context, const Repository& repository);

// Checks what open_repository() would, without creating anything.
void check_repository(const Context& context, const std::string& flag);

// The full backups of the clusters that --cluster-id selects, without their chains.
std::vector<History> selected_histories(const Context& context, const Repository& repository);

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_REPOSITORY_FLAGS_H_

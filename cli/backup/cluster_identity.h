// Compares a backup's cluster with the one at the endpoint.
#ifndef GREY_CLI_BACKUP_CLUSTER_IDENTITY_H_
#define GREY_CLI_BACKUP_CLUSTER_IDENTITY_H_

#include <string>

#include "api.h"

namespace greyctl::backups {

// 32 hexadecimal digits. Throws Failure.
std::string cluster_id_of(Api& api);

// A warning that names both clusters if they differ, or says that they cannot be compared.
// Otherwise empty, as for input without a cluster id.
std::string other_cluster_warning(Api& api, const std::string& backup_cluster);

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_CLUSTER_IDENTITY_H_

// One keyspace of a Grey backup, as the source of a keyspace restore.
#ifndef GREY_CLI_ETCD_BACKUP_KEYSPACE_H_
#define GREY_CLI_ETCD_BACKUP_KEYSPACE_H_

#include <string>

#include "etcd/keyspace_source.h"
#include "import/record.h"

namespace greyctl {

// Reads the whole backup. Throws FileError, also if it lacks the keyspace.
KeyspaceSummary read_backup_keyspace(const ByteSource& source, const std::string& name,
                                     const KeyspaceItemSink& sink);

}  // namespace greyctl

#endif  // GREY_CLI_ETCD_BACKUP_KEYSPACE_H_

// An etcd snapshot, or a member's database file, as the source of a keyspace restore.
#ifndef GREY_CLI_ETCD_ETCD_SNAPSHOT_H_
#define GREY_CLI_ETCD_ETCD_SNAPSHOT_H_

#include <functional>

#include "chain/scratch.h"
#include "etcd/bolt_reader.h"
#include "etcd/keyspace_source.h"

namespace greyctl {

// Passes on the latest version of each key. `progress` gets the completed fraction. Throws
// FileError.
KeyspaceSummary read_etcd_snapshot(const SeekableFile& file, const ScratchFactory& make_scratch,
                                   const KeyspaceItemSink& sink,
                                   const std::function<void(double)>& progress);

}  // namespace greyctl

#endif  // GREY_CLI_ETCD_ETCD_SNAPSHOT_H_

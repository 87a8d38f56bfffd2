// The genesis record on this node's disk. All blocking: in Plugin::start() and on workers.
#ifndef GREY_SERVICE_KV_GENESIS_STORE_H_
#define GREY_SERVICE_KV_GENESIS_STORE_H_

#include <string>
#include <vector>

#include "grey/files.h"
#include "grey/host.h"
#include "layout/genesis_record.h"
#include "layout/small_file.h"

namespace grey::kv {

inline constexpr char kGenesisPath[] = "service_kv/genesis";
// Of the record that counts, once the node has joined: without it a node knows nothing any more.
inline constexpr char kGenesisCopyPath[] = "service_kv/genesis.copy";

// `not_found` when there is none.
Status load_genesis_record(Files* files, GenesisRecord* out, const char* path = kGenesisPath);

Status save_genesis_record(Files* files, const GenesisRecord& record,
                           const char* path = kGenesisPath);

// The record of a node that has joined `cluster_id`, from whichever of its two files is good; the
// other one is written anew, if it can be. Otherwise what is wrong with the first.
Status restore_genesis_record(Files* files, const Uuid& cluster_id, GenesisRecord* out);

// What a person can do when both files are lost: the command that copies them from another node, as
// far as the configuration names one.
std::string how_to_get_record(Host* host);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_GENESIS_STORE_H_

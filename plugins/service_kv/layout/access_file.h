// A node's durable copy of the access rules. After a crash the engine may lack the latest control
// state, and without a quorum the log cannot restore it. A restore also leaves the rules here.
#ifndef GREY_SERVICE_KV_ACCESS_FILE_H_
#define GREY_SERVICE_KV_ACCESS_FILE_H_

#include <string>

#include "grey/encryption.h"
#include "grey/host.h"
#include "layout/access_rules.h"

namespace grey::kv {

inline constexpr char kAccessFilePath[] = "service_kv/access";

// All functions block. `keys` is null without encryption at rest.
// `not_found`: the node has never seen any rules. `failed_precondition`: the file's key is unknown.
Status load_access_file(Files* files, DataKeys* keys, AccessRules* out);
Status save_access_file(Files* files, DataKeys* keys, const std::string& encoded_rules);

// Fails only if the file is intact and its key is unknown. It must not be replaced then.
Status check_access_file_key(Host* host, ErrorText* error);
// `keys` is not null.
Status add_access_file_usage(Files* files, DataKeys* keys, EncryptionUsage* usage);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_FILE_H_

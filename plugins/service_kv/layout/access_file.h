// A node's durable copy of the access rules. After a crash the engine may lack the latest control
// state, and without a quorum the log cannot restore it. A restore also leaves the rules here.
#ifndef GREY_SERVICE_KV_ACCESS_FILE_H_
#define GREY_SERVICE_KV_ACCESS_FILE_H_

#include <string>

#include "grey/files.h"
#include "layout/access_rules.h"

namespace grey::kv {

inline constexpr char kAccessFilePath[] = "service_kv/access";

// Both block. `not_found`: the node has never seen any rules.
Status load_access_file(Files* files, AccessRules* out);
Status save_access_file(Files* files, const std::string& encoded_rules);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_FILE_H_

// The responses of /v1/encryption, as pure functions of what the members have reported.
#ifndef GREY_SERVICE_KV_ENCRYPTION_ENCRYPTION_DOCUMENTS_H_
#define GREY_SERVICE_KV_ENCRYPTION_ENCRYPTION_DOCUMENTS_H_

#include <boost/json/object.hpp>
#include <vector>

#include "cluster/documents.h"
#include "encryption/node_state.h"

namespace grey::kv {

// An element of a response's "nodes", without its "id".
boost::json::object node_entry(const NodeEncryptionState& state);
boost::json::object node_entry(const NodeRotation& rotation);

using NodeEntries = std::vector<boost::json::object>;

Document encryption_status_document(const NodeEntries& nodes);
// These two have status 409 unless every member has succeeded.
Document rewrite_document(const NodeEntries& nodes, bool is_dry_run);
Document rotation_document(const NodeEntries& nodes, bool is_dry_run);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ENCRYPTION_ENCRYPTION_DOCUMENTS_H_

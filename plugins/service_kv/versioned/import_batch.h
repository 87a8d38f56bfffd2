// Turns the leases and keys of an import request into a keyspace command.
#ifndef GREY_SERVICE_KV_VERSIONED_IMPORT_BATCH_H_
#define GREY_SERVICE_KV_VERSIONED_IMPORT_BATCH_H_

#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "request/router.h"

namespace grey::kv {

// A number, or a decimal string as etcd writes them. 0 if the field is missing.
std::optional<int64_t> integer_at(const boost::json::object& fields, const char* name);

// Returns what is wrong with the fields, or "".
std::string encode_import_batch(const RouterShared& shared, const Router& router,
                                std::string_view root, const boost::json::object& fields,
                                Buffer* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_IMPORT_BATCH_H_

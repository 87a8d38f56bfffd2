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

// Far above any revision that a server can reach, and far below an overflow.
inline constexpr int64_t kMaxImportedRevision = int64_t{1} << 60;
inline constexpr char kBadImportFence[] = R"("compacted_revision" must be a revision)";

// A number, or a decimal string as etcd writes them. 0 if the field is missing.
std::optional<int64_t> integer_at(const boost::json::object& fields, const char* name);

// The `lease` of an import verb, from the field "compacted_revision". 0 if that is missing.
std::optional<int64_t> import_fence_at(const boost::json::object& fields);

// Why an import with the sizes in the fields would fail, or "".
std::string import_size_problem(const RouterShared& shared, const Router& router,
                                std::string_view root, uint64_t max_batch_bytes,
                                const boost::json::object& fields);

// Returns what is wrong with the fields, or "".
std::string encode_import_batch(const RouterShared& shared, const Router& router,
                                std::string_view root, const boost::json::object& fields,
                                Buffer* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_IMPORT_BATCH_H_

// The API's documents about the cluster, as JSON. Pure functions of what was gathered.
#ifndef GREY_SERVICE_KV_DOCUMENTS_H_
#define GREY_SERVICE_KV_DOCUMENTS_H_

#include <boost/json/object.hpp>
#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/cluster_view.h"
#include "layout/placement.h"

namespace grey::kv {

struct Document {
  uint32_t http_status = 200;
  std::string json;
};

// By the name that the API gives it; an unknown name answers 404.
Document make_document(std::string_view name, const ClusterView& view);

// Adds the slots of a live shard and the shard that it was split from.
void add_shard_origin(const ShardMap& map, uint32_t group, boost::json::object* out);

// {"error": {...}}.
Document error_document(uint32_t http_status, std::string_view code, std::string_view message,
                        bool retryable);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DOCUMENTS_H_

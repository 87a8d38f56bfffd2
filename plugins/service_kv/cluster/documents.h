// The API's documents about the cluster, as JSON. Pure functions of what was gathered.
#ifndef GREY_SERVICE_KV_DOCUMENTS_H_
#define GREY_SERVICE_KV_DOCUMENTS_H_

#include <boost/json/object.hpp>
#include <cstdint>
#include <string>
#include <string_view>

#include "admin/responses.h"
#include "cluster/cluster_view.h"
#include "layout/placement.h"

namespace grey::kv {

// By the name that the API gives it; an unknown name answers 404.
Document make_document(std::string_view name, const ClusterView& view);

// Adds the slots of a live shard and the shard that it was split from.
void add_shard_origin(const ShardMap& map, uint32_t group, boost::json::object* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DOCUMENTS_H_

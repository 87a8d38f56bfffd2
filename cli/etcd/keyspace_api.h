// The routes that manage versioned keyspaces.
#ifndef GREY_CLI_ETCD_KEYSPACE_API_H_
#define GREY_CLI_ETCD_KEYSPACE_API_H_

#include <boost/json/object.hpp>
#include <string>

#include "context.h"

namespace greyctl {

// Throws Failure(kUsage) unless it is a valid name.
std::string checked_keyspace_name(const std::string& name);

// `path` follows /v1/cluster/. The body is sent with POST.
HttpRequest keyspace_request(Context& context, const char* method, const std::string& path,
                             const boost::json::object& body = {});

// The document that lists them.
std::string list_keyspaces(Context& context);

// Waits until it is gone. Throws Failure(kNotFound) if there is no such keyspace.
void delete_keyspace(Context& context, const std::string& name);

}  // namespace greyctl

#endif  // GREY_CLI_ETCD_KEYSPACE_API_H_

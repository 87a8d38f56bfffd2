// Presents the ports and listeners in a keyspace's document.
#ifndef GREY_CLI_ETCD_KEYSPACE_PORTS_H_
#define GREY_CLI_ETCD_KEYSPACE_PORTS_H_

#include <boost/json/value.hpp>
#include <ostream>
#include <string>

namespace greyctl {

// For the response to a request with a port. Both throw Failure(kFailed).
void require_port_support(const boost::json::value& keyspace);
void require_a_listener(const boost::json::value& keyspace);

// Prints the nodes that serve the keyspace to `out`, and warns of those that do not on `err`.
void print_listeners(const boost::json::value& keyspace, std::ostream& out, std::ostream& err);

// The assigned port, and those in the nodes' configurations.
std::string ports_cell(const boost::json::value& keyspace);
std::string serving_nodes_cell(const boost::json::value& keyspace);

}  // namespace greyctl

#endif  // GREY_CLI_ETCD_KEYSPACE_PORTS_H_

// Listings of leases, and of a lease's keys.
#ifndef GREY_CLI_VERBS_LEASE_LIST_H_
#define GREY_CLI_VERBS_LEASE_LIST_H_

#include <boost/json/value.hpp>
#include <string>

#include "context.h"

namespace greyctl {

// The member "remaining" in readable units, or an empty string.
std::string remaining_field(const boost::json::value& lease);

// Prints the keys of `lease`, a document of /v1/leases/ID, as a table. With -o json, it prints the
// document with the keys as its member "keys".
void print_lease_keys(Context& context, const boost::json::value& lease);

}  // namespace greyctl

#endif  // GREY_CLI_VERBS_LEASE_LIST_H_

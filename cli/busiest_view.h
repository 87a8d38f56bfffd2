// The busiest keys and clients of /v1/cluster/stats, as text that is safe on a terminal.
#ifndef GREY_CLI_BUSIEST_VIEW_H_
#define GREY_CLI_BUSIEST_VIEW_H_

#include <boost/json/value.hpp>
#include <optional>
#include <string>

namespace greyctl {

// Null if the caller may not read the key. A truncated name ends with "...".
std::optional<std::string> busy_key_name(const boost::json::value& key);

// Reads plus writes per second of a key, client or shard. An unknown rate counts as 0.
double total_rate(const boost::json::value& entry);

// With one decimal below 10.
std::string rate_text(double per_second);

}  // namespace greyctl

#endif  // GREY_CLI_BUSIEST_VIEW_H_

// Key ranges, for the commands that list, count, export or delete them.
#ifndef GREY_CLI_VERBS_KV_RANGE_H_
#define GREY_CLI_VERBS_KV_RANGE_H_

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "command.h"
#include "context.h"

namespace greyctl {

// --prefix, --start, --end and --consistency, followed by `more`.
std::vector<Flag> range_flags(const std::vector<Flag>& more = {});

// The prefix from the argument or --prefix. Throws Failure(kUsage) if both are given.
std::optional<std::string> prefix_of(const Context& context);

// The query parameters for the prefix and range_flags(), each preceded by '&'.
std::string range_query(const Context& context);

struct RangePage {
  std::string text;
  boost::json::value document;
};

// Follows the cursors of GET /v1/kv.
class RangePages {
 public:
  enum class Retries { no, yes };

  // Each parameter in `query` is preceded by '&'.
  RangePages(Api& api, std::string query, Retries retries);

  // Null after the last page. Throws Failure.
  std::optional<RangePage> next();
  bool finished() const { return finished_; }

 private:
  Api& api_;
  const std::string query_;
  const Retries retries_;
  std::string cursor_;
  bool finished_ = false;
};

// Counts the keys that `query` selects, with progress.
uint64_t count_keys(Context& context, const std::string& query);

}  // namespace greyctl

#endif  // GREY_CLI_VERBS_KV_RANGE_H_

#include "context.h"
#include "verbs/kv_range.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int kv_count(Context& context) {
  const std::string count = std::to_string(count_keys(context, range_query(context)));
  context.out() << (context.json() ? "{\"count\":" + count + "}" : count) << '\n';
  return kDone;
}

}  // namespace

Command kv_count_command() {
  return {.words = {"kv", "count"},
          .arguments = "[PREFIX]",
          .max_arguments = 1,
          .summary = "Count the keys with a prefix or in a range",
          .details =
              "Reads every key in the range, in steps. The count is exact if no keys in the\n"
              "range are created or deleted meanwhile.",
          .flags = range_flags(),
          .examples = {{"greyctl kv count session/", "count the keys with a prefix"},
                       {"greyctl kv count", "count all keys"}},
          .run = kv_count};
}

}  // namespace greyctl

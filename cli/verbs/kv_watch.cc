#include "context.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int kv_watch(Context&) {
  not_implemented("kv watch", "poll with kv scan instead");
}

}  // namespace

Command kv_watch_command() {
  return {.words = {"kv", "watch"},
          .arguments = "[KEY]",
          .min_arguments = 0,
          .max_arguments = 1,
          .summary = "Watch a key or prefix for changes",
          .details = "Not implemented in this version.",
          .flags = {{.name = "prefix", .value = "TEXT", .help = "watch all keys with this prefix"},
                    {.name = "since", .value = "TOKEN", .help = "resume after this event"}},
          .examples = {{"greyctl kv watch --prefix config/", "watch the prefix config/"}},
          .built = false,
          .run = kv_watch};
}

}  // namespace greyctl

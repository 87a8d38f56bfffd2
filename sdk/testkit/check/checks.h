// The promises of each kind's header, each with a way to break it.
#ifndef GREY_TESTKIT_CHECK_CHECKS_H_
#define GREY_TESTKIT_CHECK_CHECKS_H_

#include <string_view>
#include <vector>

#include "engine.h"

namespace grey::testkit {

// Runs in a process of its own, with one thread at its beginning, and ends it where a promise is
// broken.
struct Check {
  const char* name;
  const char* promise;
  void (*run)(const Job& job);
  // For a plugin built with an earlier SDK, a failure is only a note.
  uint16_t since_sdk_minor = 0;
};

struct Suite {
  const char* kind;  // of plugins
  bool simulated;    // on simulated machines, where a plugin has no threads of its own
  std::vector<Check> checks;
  const char* usual_request = "";  // what a client says, where --say does not tell
};
const std::vector<Suite>& all_suites();
// Null where the kind is not judged.
const Suite* suite_of(std::string_view kind);

// Where one is enough.
inline constexpr uint32_t kPartition = 7;

// Of grey/storage.h. contents.cc
void check_reads(const Job& job);
void check_order(const Job& job);
void check_batches(const Job& job);
void check_partitions(const Job& job);
void check_pages(const Job& job);
void check_heads(const Job& job);
// lives.cc
void check_views(const Job& job);
void check_instants(const Job& job);
void check_imports(const Job& job);
void check_drops(const Job& job);
void check_restarts(const Job& job);
// edges.cc
void check_limits(const Job& job);
void check_queues(const Job& job);
void check_sizes(const Job& job);
// atomicity.cc
void check_refusals(const Job& job);
void check_io_errors(const Job& job);
// chance.cc
void check_chance(const Job& job);
// crashes.cc
void check_crashes(const Job& job);
void check_flushes(const Job& job);
void check_syncs(const Job& job);
// starts.cc
void check_homes(const Job& job);
void check_readers(const Job& job);
void check_damage(const Job& job);
void check_encryption(const Job& job);
// corruption.cc
void check_corruption(const Job& job);
// kills.cc
void check_kills(const Job& job);
// full_disk.cc
void check_full_disk(const Job& job);

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_CHECKS_H_

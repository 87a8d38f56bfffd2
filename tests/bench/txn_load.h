// grey_bench's transaction load. greyctl bench has none, so it is not part of their shared engine.
#ifndef GREY_TESTS_BENCH_TXN_LOAD_H_
#define GREY_TESTS_BENCH_TXN_LOAD_H_

#include <cstdint>

#include "bench/load_run.h"
#include "bench/options.h"

namespace grey::bench {

struct TxnLoadResult {
  LoadResult load;
  // The fewest and the most commits of any connection in the measured time.
  uint64_t fewest_commits;
  uint64_t most_commits;
};

// Whether the key space has two keys in different shards of a cluster with `shards` shards.
bool spans_shards(const Options& options, uint32_t shards);

// Runs a closed loop on the calling thread. Each request is a transaction that puts two random keys
// of different shards. Requires spans_shards(). Ignores the operation, threads, pipeline, rate,
// failover and ascending_keys options.
TxnLoadResult run_txn_load(const Options& options, uint32_t shards);

}  // namespace grey::bench

#endif  // GREY_TESTS_BENCH_TXN_LOAD_H_

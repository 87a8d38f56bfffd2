// The command line of grey_bench.
#ifndef GREY_TESTS_BENCH_GREY_BENCH_OPTIONS_H_
#define GREY_TESTS_BENCH_GREY_BENCH_OPTIONS_H_

#include <string>

#include "bench/options.h"

namespace grey::bench {

struct ParsedOptions {
  Options options;
  bool json = false;
  std::string error;  // empty if the options are valid
  bool help = false;
};

// Reads the command line and resolves the endpoints' addresses.
ParsedOptions parse_options(int argc, char** argv);

const char* usage_text();

}  // namespace grey::bench

#endif  // GREY_TESTS_BENCH_GREY_BENCH_OPTIONS_H_

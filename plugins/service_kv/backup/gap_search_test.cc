#include "backup/gap_search.h"

#include <gtest/gtest.h>

#include <random>
#include <set>
#include <vector>

namespace grey::kv {
namespace {

TEST(GapSearchTest, ResumesBetweenTheGapAndTheNextKey) {
  const std::string alphabet("\0\1ab\xfe\xff", 6);
  for (uint32_t seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    std::set<std::string> sorted;
    while (sorted.size() < 3) {
      std::string key = "\1" + std::string(random() % 2 * 100, 'p');
      for (auto left = random() % 5; left != 0; --left) key += alphabet[random() % alphabet.size()];
      sorted.insert(key);
    }
    const std::vector keys(sorted.begin(), sorted.end());
    GapSearch search(keys[0]);
    for (int probes = 0; !search.done(); ++probes) {
      ASSERT_LT(probes, 3000) << "seed " << seed;
      // Depending on the engine, a gap ends at its last key or just before the next one.
      search.record(seed % 2 == 0 ? search.key() > keys[1] : search.key() >= keys[2]);
    }
    ASSERT_GT(search.key(), keys[1]) << "seed " << seed;
    ASSERT_LE(search.key(), keys[2]) << "seed " << seed;
  }
}

}  // namespace
}  // namespace grey::kv

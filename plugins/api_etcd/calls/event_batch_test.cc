#include "calls/event_batch.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "grey/glue/bytes.h"

namespace grey::etcd {
namespace {

using Events = std::vector<KvVersionedEvent>;

constexpr std::string_view kKeys = "abcd";
constexpr std::string_view kValues = "0123456789";
constexpr int64_t kRevisions = 4;

// All keys and values have one size, so sizes cannot tell the batches apart.
Events random_history(uint32_t seed) {
  std::mt19937 random(seed);
  Events history;
  std::map<size_t, KvVersionedItem> current;
  for (int64_t revision = 1; revision <= kRevisions; ++revision) {
    for (size_t key = 0; key < kKeys.size(); ++key) {
      if (random() % 2 == 0) continue;
      KvVersionedItem item{view_of(kKeys.substr(key, 1)), {}, 0, revision, 0, 0};
      if (random() % 3 != 0) {
        item.value = view_of(kValues.substr(random() % kValues.size(), random() % 4 != 0 ? 1 : 0));
        item.version = 1;
      }
      history.push_back({item, std::exchange(current[key], item)});
    }
  }
  return history;
}

// What a random watch gets in some revisions. Compaction removes the older previous versions.
Events random_selection(const Events& history, std::mt19937* random) {
  const auto [low, high] = std::minmax({(*random)() % kKeys.size(), (*random)() % kKeys.size()});
  const auto revision = [random] { return 1 + static_cast<int64_t>((*random)() % kRevisions); };
  const auto [first, last] = std::minmax({revision(), revision()});
  const int64_t compacted = revision() - 1 + ((*random)() % 2 == 0 ? kRevisions : 0);
  Events events;
  for (KvVersionedEvent event : history) {
    const size_t key = kKeys.find(text_of(event.item.key));
    const int64_t at = event.item.mod_revision;
    if (event.previous.version == 0 || at <= compacted) event.previous = {};
    if (key >= low && key <= high && at >= first && at <= last) events.push_back(event);
  }
  return events;
}

TEST(EventBatch, EqualIdsMeanEqualBytes) {
  size_t repeated_ids = 0;
  for (uint32_t seed = 0; seed < 30; ++seed) {
    const Events history = random_history(seed);
    std::mt19937 random(seed);
    std::map<std::string, std::vector<std::string>> encodings;
    for (int i = 0; i < 300; ++i) {
      const Events events = random_selection(history, &random);
      const EventBatch batch(events, {random() % 4 == 0, random() % 4 == 0, false});
      if (batch.empty()) continue;
      const auto [known, is_new] = encodings.emplace(batch.id(), batch.fragments());
      ASSERT_TRUE(known->second == batch.fragments()) << "seed " << seed;
      repeated_ids += is_new ? 0 : 1;
    }
  }
  EXPECT_GT(repeated_ids, 1000U);
}

}  // namespace
}  // namespace grey::etcd

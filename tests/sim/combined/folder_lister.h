// Lists the other clients' keys by random separators, in pages of random sizes.
#ifndef GREY_TESTS_SIM_COMBINED_FOLDER_LISTER_H_
#define GREY_TESTS_SIM_COMBINED_FOLDER_LISTER_H_

#include <cstdint>
#include <map>
#include <string>

#include "shard_replay.h"
#include "sim_cluster.h"

namespace grey::sim {

struct FolderQuery;
struct FolderPage;

// The run fails if a page is out of order, omits a key that existed throughout the request without
// a TTL or a lease, or has an entry whose keys were all absent throughout.
class FolderLister {
 public:
  explicit FolderLister(SimCluster* cluster);

  // Requests one page.
  void step();
  void on_update(const KeyUpdate& update);
  // A recovery may lose writes, so nothing is checked from here on.
  void expect_data_loss() { checking_ = false; }

 private:
  static constexpr uint64_t kNotYet = UINT64_MAX;

  // In numbers of updates.
  struct Life {
    uint64_t permanent_since = kNotYet;
    uint64_t absent_since = kNotYet;
  };

  // Returns what is wrong, or "".
  std::string check(const FolderQuery& query, uint64_t began, const FolderPage& page) const;

  SimCluster* cluster_;
  testkit::SimRandom random_;
  std::map<std::string, Life> keys_;
  uint64_t updates_ = 0;
  bool checking_ = true;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_COMBINED_FOLDER_LISTER_H_

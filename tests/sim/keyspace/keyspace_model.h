// What a versioned keyspace must reply, computed from a copy of its keys at every revision.
#ifndef GREY_TESTS_SIM_KEYSPACE_KEYSPACE_MODEL_H_
#define GREY_TESTS_SIM_KEYSPACE_KEYSPACE_MODEL_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "grey/kv_versioned.h"

namespace grey::sim {

struct ModelItem {
  std::string value;
  int64_t create_revision = 0;
  int64_t mod_revision = 0;
  int64_t version = 0;
  int64_t lease = 0;

  bool operator==(const ModelItem&) const = default;
};
using ModelKeys = std::map<std::string, ModelItem>;
using ModelHistory = std::map<int64_t, ModelKeys>;  // by revision

ModelItem model_item_of(const KvVersionedItem& item);

// A value is a unique label, followed by any amount of this padding.
inline constexpr char kLabelPadding = '.';
inline std::string label_of(const std::string& value) {
  return value.substr(0, value.find(kLabelPadding));
}

// As KvVersionedOperation. Writes return the versions that they replace, and a compare holds if
// the mod_revision of every key in its range is below `number`.
struct ModelOperation {
  KvVersionedVerb verb = KvVersionedVerb::range;
  std::string key = {};
  std::string end = {};
  std::string value = {};
  int64_t number = 0;
  int64_t lease = 0;
  uint64_t limit = 0;
  // explains() supports none of these three.
  uint32_t flags = 0;        // if any, they replace kKvWithItems of a write
  bool by_creation = false;  // a range is in that order; a compare needs it to be at `number`
  int64_t max_create_revision = 0;

  bool covers(const std::string& other) const {
    return end.empty() ? other == key : other >= key && other < end;
  }
};

// A transaction. One that has a compare does nothing unless it holds.
struct ModelRequest {
  std::optional<ModelOperation> compare;
  std::vector<ModelOperation> operations;
  KvConsistency consistency = KvConsistency::linearizable;
  uint64_t grace_ms = 200;  // how long the client waits beyond the deadline
};

struct ModelResult {
  uint64_t count = 0;
  ModelKeys items;

  bool operator==(const ModelResult&) const = default;
};

// Whether the request, run directly before or at `revision`, gives the results and leaves the keys
// as they are at `revision`. Sets `wrote` if it is the former.
bool explains(const ModelHistory& history, const ModelRequest& request, int64_t revision,
              const std::vector<ModelResult>& results, bool* wrote);

// Whether no restore or recovery lies between two revisions.
bool is_continuous(const ModelHistory& history, int64_t first, int64_t last);

struct ModelEvent {
  ModelItem item;
  ModelItem previous;

  bool operator==(const ModelEvent&) const = default;
};
using ModelEvents = std::map<std::pair<int64_t, std::string>, ModelEvent>;  // by revision and key

// Those from `first` to `last`. Nothing if the revision has jumped in between.
std::optional<ModelEvents> events_of(const ModelHistory& history, const ModelOperation& range,
                                     int64_t first, int64_t last);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_KEYSPACE_KEYSPACE_MODEL_H_

// Database 0 is the whole keyspace. Database N is the key prefix `__dbN__/`, once that is reserved
// (grey/kv_namespaces.h); the key that equals the prefix is the reservation's marker.
#ifndef GREY_PLUGINS_API_RESP_DATABASES_H_
#define GREY_PLUGINS_API_RESP_DATABASES_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "context.h"
#include "plan.h"

namespace grey::resp {

inline constexpr uint32_t kDatabases = 16;

// Empty for database 0.
std::string database_prefix(uint32_t database);
// The database whose prefix the key has, reserved or not; otherwise 0.
uint32_t database_of(std::string_view key);
// The client's key as the store has it.
Buffer stored_key(uint32_t database, const Buffer& key);

// Any loop.
class Databases {
 public:
  // With an error, `state` is not known. Called on the loop, possibly at once.
  using Done = std::function<void(const std::optional<StoreError>& error, KvNamespaceState state)>;

  explicit Databases(Context* context) : context_(context) {}

  // From this node's memory. Any thread.
  bool is_reserved(uint32_t database) const { return database == 0 || reserved_.at(database); }
  void inspect(Loop* loop, uint32_t database, bool stale, Done done);
  void reserve(Loop* loop, uint32_t database, Done done);
  // Call it for each command. Deleting the prefix over HTTP also deletes the marker, without which
  // a restarted node would take the keys for those of database 0; this puts it back.
  void note_use(Loop* loop, uint32_t database);
  // Set while a flush of the database runs on this node; kDatabases stands for FLUSHALL.
  std::atomic<bool>& flush_turn(uint32_t database) { return flush_turns_.at(database); }

 private:
  struct Request;

  Context* const context_;
  std::array<std::atomic<bool>, kDatabases> reserved_{};
  std::array<std::atomic<bool>, kDatabases> renewal_due_{};
  std::array<std::atomic<bool>, kDatabases + 1> flush_turns_{};
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_DATABASES_H_

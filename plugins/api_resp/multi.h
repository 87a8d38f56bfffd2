// The transaction of one connection: WATCH, and the commands between MULTI and EXEC.
#ifndef GREY_PLUGINS_API_RESP_MULTI_H_
#define GREY_PLUGINS_API_RESP_MULTI_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "connection.h"

namespace grey::resp {

// On the connection's loop.
class Multi {
 public:
  explicit Multi(Connection* connection) : connection_(connection) {}

  bool is_open() const { return open_; }
  size_t queued() const { return queued_.size(); }
  uint64_t held_bytes() const { return held_bytes_; }
  // With the plans themselves.
  uint64_t memory_bytes() const { return held_bytes_ + queued_.size() * 2 * sizeof(Plan); }

  // `keys` have their database's prefix.
  Call watch(const std::vector<Buffer>& keys);
  void open() { open_ = true; }
  // `bytes`: the size of the command.
  Call queue(Plan plan, uint64_t bytes);
  // A command was refused, so EXEC will discard the transaction.
  void fail() { failed_ = open_; }
  Call exec();
  // Also forgets the watched keys.
  void discard();

 private:
  // By key: what must still hold. It is filled in when WATCH has run.
  using Watched = std::map<std::string, Condition>;

  bool has_memory() const;

  Connection* const connection_;
  bool open_ = false;
  bool failed_ = false;
  std::vector<Plan> queued_;
  size_t queued_steps_ = 0;
  uint64_t held_bytes_ = 0;  // of what is queued and watched
  std::shared_ptr<Watched> watched_;
  bool watches_too_much_ = false;  // the next transaction is aborted
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_MULTI_H_

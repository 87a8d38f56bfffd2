// The election among the agents of one repository.
#ifndef GREY_CLI_BACKUP_LEADERSHIP_H_
#define GREY_CLI_BACKUP_LEADERSHIP_H_

#include <chrono>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>

#include "backup/agent_log.h"
#include "coordination/contender.h"

namespace greyctl::backups {

// The prefix of the lock's keys.
std::string agent_lock_prefix(const std::string& repository_id);

// The leader and the standby agents.
size_t count_agents(Api& api, const std::string& repository_id);

// One term as leader. The lock only avoids duplicate work: overlapping agents corrupt nothing.
class Leadership {
 public:
  // Requests a stop on `term` when the lock is lost, and releases the lock soon after a stop.
  Leadership(const Api& api, const std::string& repository_id, std::chrono::milliseconds ttl,
             std::stop_source term, AgentLog& log);
  // Releases the lock.
  ~Leadership();
  Leadership(const Leadership&) = delete;
  Leadership& operator=(const Leadership&) = delete;

  // Returns as the leader. Throws Cancelled, or Failure if this agent cannot contend.
  void acquire(const std::function<void()>& while_standing_by);
  // Throws Cancelled unless the lock is still held, even right after a suspension. Thread-safe.
  void check();

 private:
  bool has_ended();
  void release();

  const std::string prefix_;
  std::stop_source term_;
  AgentLog& log_;
  Contender contender_;
  bool is_released_ = false;
  std::jthread watcher_;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_LEADERSHIP_H_

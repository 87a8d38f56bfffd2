// greyctl backup run with a schedule: contends for the lock, and runs the agent as leader.
#ifndef GREY_CLI_BACKUP_AGENT_SERVICE_H_
#define GREY_CLI_BACKUP_AGENT_SERVICE_H_

#include <chrono>
#include <stop_token>

#include "backup/agent.h"
#include "backup/cluster_source.h"
#include "context.h"

namespace greyctl::backups {

struct ServiceOptions {
  AgentOptions agent;
  ChainOptions chain;
  std::chrono::milliseconds lock_ttl{0};
};

// Returns after a stop request. Throws Failure if the repository cannot be opened at the start, or
// if the cluster denies a permission or lacks a feature that the agent needs.
void serve_backups(Context& context, const ServiceOptions& options, AgentLog& log,
                   const std::stop_token& shutdown);

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_AGENT_SERVICE_H_

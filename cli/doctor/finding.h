// What a check reports. All text is safe to print: values from a node are escaped on reading.
#ifndef GREY_CLI_DOCTOR_FINDING_H_
#define GREY_CLI_DOCTOR_FINDING_H_

#include <string>
#include <vector>

namespace greyctl::doctor {

// Advice does not change the exit status.
enum class Severity { advice, warning, critical };

// The running nodes that a remedy asks to stop, restart or replace.
enum class Stops { nothing, named_nodes, any_node };

struct Finding {
  std::string id;  // "CHECK.KIND". Scripts depend on it.
  Severity severity = Severity::warning;
  std::vector<std::string> nodes = {};
  std::string cause;
  std::string remedy;
  std::string command;  // A shell command line.
  // The node on whose machine to run the command. If empty, it is a greyctl command, to which the
  // report appends the caller's connection flags.
  std::string run_on = {};
  std::string status_id = {};  // Of "status.problem": its id in the cluster's status, if any.
  Stops stops = Stops::nothing;
};

// A check has passed if it has no findings and nothing is unknown or inconclusive.
struct CheckResult {
  std::string id;
  std::vector<Finding> findings = {};
  std::vector<std::string> unknown = {};  // Why the check, or a part of it, could not be run.
  // Measurements that can be inconclusive on a healthy cluster. They are shown as unknown, but do
  // not make the diagnosis incomplete.
  std::vector<std::string> inconclusive = {};
  std::string summary = {};  // What was seen; shown only if the check has passed.
};

}  // namespace greyctl::doctor

#endif  // GREY_CLI_DOCTOR_FINDING_H_

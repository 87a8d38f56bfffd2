// What doctor says about rebuilding the replicas of dead members.
#ifndef GREY_CLI_DOCTOR_REBUILD_FINDINGS_H_
#define GREY_CLI_DOCTOR_REBUILD_FINDINGS_H_

#include <optional>
#include <string>

#include "doctor/documents.h"
#include "doctor/finding.h"

namespace greyctl::doctor {

// A space and a sentence with the countdown or the progress for a node that is down. Empty if
// rebuilds are off, or if the status has a finding of its own for an obstacle.
std::string rebuild_sentence(const Documents& documents, const std::string& node);

// Null unless rebuilds are off although the cluster has more nodes than replicas.
std::optional<Finding> rebuild_advice(const Documents& documents);

}  // namespace greyctl::doctor

#endif  // GREY_CLI_DOCTOR_REBUILD_FINDINGS_H_

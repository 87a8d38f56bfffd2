// Says what fills a node's disk.
#ifndef GREY_CLI_DOCTOR_DISK_CONTENTS_H_
#define GREY_CLI_DOCTOR_DISK_CONTENTS_H_

#include "doctor/documents.h"
#include "doctor/finding.h"

namespace greyctl::doctor {

// Adds the size of the node's data and its largest known parts to the finding's cause, and adapts
// the remedy. `disk` is the node's section of the diagnostics document.
void describe_disk_contents(const Documents& documents, const boost::json::value& disk,
                            Finding* finding);

}  // namespace greyctl::doctor

#endif  // GREY_CLI_DOCTOR_DISK_CONTENTS_H_

// Keeps doctor from advising to stop a node that the cluster needs.
#ifndef GREY_CLI_DOCTOR_STOP_GUARD_H_
#define GREY_CLI_DOCTOR_STOP_GUARD_H_

#include <boost/json/value.hpp>

#include "doctor/finding.h"

namespace greyctl::doctor {

// If the remedy would stop such a node, puts the warning from `status` before it, and replaces a
// command that would do so.
void guard_remedy(const boost::json::value& status, Finding* finding);

}  // namespace greyctl::doctor

#endif  // GREY_CLI_DOCTOR_STOP_GUARD_H_

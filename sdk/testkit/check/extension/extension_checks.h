// What greyd expects of an extension, checked in a temporary greyd.
#ifndef GREY_TESTKIT_CHECK_EXTENSION_EXTENSION_CHECKS_H_
#define GREY_TESTKIT_CHECK_EXTENSION_EXTENSION_CHECKS_H_

#include <vector>

#include "check/checks.h"

namespace grey::testkit {

std::vector<Check> extension_checks();

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_EXTENSION_EXTENSION_CHECKS_H_

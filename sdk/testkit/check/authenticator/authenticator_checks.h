// The rules of grey/authenticator.h, checked in a temporary greyd.
#ifndef GREY_TESTKIT_CHECK_AUTHENTICATOR_AUTHENTICATOR_CHECKS_H_
#define GREY_TESTKIT_CHECK_AUTHENTICATOR_AUTHENTICATOR_CHECKS_H_

#include <vector>

#include "check/checks.h"

namespace grey::testkit {

std::vector<Check> authenticator_checks();

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_AUTHENTICATOR_AUTHENTICATOR_CHECKS_H_

// The rules of grey/key_provider.h.
#ifndef GREY_TESTKIT_CHECK_KEY_PROVIDER_PROVIDER_CHECKS_H_
#define GREY_TESTKIT_CHECK_KEY_PROVIDER_PROVIDER_CHECKS_H_

#include <vector>

#include "check/checks.h"

namespace grey::testkit::key_provider {

std::vector<Check> provider_checks();

}  // namespace grey::testkit::key_provider

#endif  // GREY_TESTKIT_CHECK_KEY_PROVIDER_PROVIDER_CHECKS_H_

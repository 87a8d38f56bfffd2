// The promises of grey/membership.h, each with a way to break it.
#ifndef GREY_TESTKIT_CHECK_MEMBERSHIPS_H_
#define GREY_TESTKIT_CHECK_MEMBERSHIPS_H_

#include "engine.h"

namespace grey::testkit {

void check_meetings(const Job& job);
void check_deaths(const Job& job);
void check_losses(const Job& job);
void check_splits(const Job& job);
void check_datagrams(const Job& job);

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_MEMBERSHIPS_H_

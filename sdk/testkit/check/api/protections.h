// Checks that an API plugin gives its clients no way around the node's protections.
#ifndef GREY_TESTKIT_CHECK_API_PROTECTIONS_H_
#define GREY_TESTKIT_CHECK_API_PROTECTIONS_H_

#include "check/engine.h"

namespace grey::testkit::api {

// admission_checks.cc
void check_metrics(const Job& job);
void check_access(const Job& job);
void check_tokens(const Job& job);
void check_certificates(const Job& job);
void check_rates(const Job& job);
void check_quotas(const Job& job);
// memory_checks.cc
void check_request_memory(const Job& job);
void check_response_memory(const Job& job);
void check_eviction(const Job& job);
void check_connection_limit(const Job& job);

}  // namespace grey::testkit::api

#endif  // GREY_TESTKIT_CHECK_API_PROTECTIONS_H_

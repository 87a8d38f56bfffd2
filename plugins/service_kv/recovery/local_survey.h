// One event loop's share of a survey.
#ifndef GREY_SERVICE_KV_RECOVERY_LOCAL_SURVEY_H_
#define GREY_SERVICE_KV_RECOVERY_LOCAL_SURVEY_H_

#include <vector>

#include "recovery/survey.h"
#include "request/router.h"

namespace grey::kv {

// Carries out the orders for the router's groups and describes its replicas. On the router's loop.
std::vector<SurveyedReplica> survey_loop(Router* router, RouterShared* shared,
                                         const std::vector<ForceOrder>& orders);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_LOCAL_SURVEY_H_

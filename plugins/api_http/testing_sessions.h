// Sessions for tests, whose connections reach them as the plugin's do.
#ifndef GREY_PLUGINS_API_HTTP_TESTING_SESSIONS_H_
#define GREY_PLUGINS_API_HTTP_TESTING_SESSIONS_H_

#include <memory>

#include "grey/common/memory_budget.h"
#include "grey/testkit/fake_server.h"
#include "session.h"

namespace grey::http {

class TestingSessions final : public testkit::FakeServer<Session> {
 public:
  // All borrowed.
  TestingSessions(testkit::FakeHost* host, const ApiContext* context, RequestMetrics* metrics,
                  const SessionLimits* limits, MemoryBudget* budget)
      : FakeServer(host, [=](Stream* stream) {
          return std::make_shared<Session>(context, metrics, limits, budget->open_account(),
                                           stream);
        }) {}
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_TESTING_SESSIONS_H_

// One client connection: reads commands, has them done, writes the answers in order.
//
// Commands of one pipeline run at the same time unless they touch the same key. What a client may
// have under way, queued or half-sent is bounded.
#ifndef GREY_PLUGINS_API_RESP_SESSION_H_
#define GREY_PLUGINS_API_RESP_SESSION_H_

#include <deque>
#include <memory>
#include <string>

#include "context.h"
#include "dialog.h"
#include "grey/common/pipelined_connection.h"
#include "grey/glue/answer_forecast.h"
#include "request_metrics.h"
#include "request_parser.h"
#include "work.h"

namespace grey::resp {

// All on its loop.
class Session final : public PipelinedConnection {
 public:
  Session(Context* context, RequestMetrics* metrics, ByteBudget* budget, Stream* stream);
  ~Session() override;

  bool half_closed() override;
  bool can_be_spared(uint64_t now_ns) const override;
  void refuse() override;

 private:
  // A command that is not answered yet.
  struct Pending {
    Call call;
    uint64_t since_ns = 0;
    bool begun = false;
    bool done = false;
  };

  // PipelinedConnection.
  Load load() const override;
  bool parse(ByteView* bytes) override;
  void advance() override;
  bool input_ended() const override;
  uint64_t write_timeout_ns() const override;
  void check_timeouts(uint64_t now_ns) override;
  void continue_drain() override;
  void abandon_requests() override;

  void begin_ready();
  bool must_wait(size_t index) const;
  bool may_answer(const Call& call);
  void begin(const std::shared_ptr<Pending>& pending);
  void answered(Pending* pending);
  void write_answers();

  Context* context_;
  RequestMetrics* metrics_;
  RequestParser parser_;
  Dialog dialog_;
  std::deque<std::shared_ptr<Pending>> pending_;  // in order of arrival
  AnswerForecast answers_;
  uint64_t held_ = 0;         // of commands and answers in pending_
  bool half_closed_ = false;  // the client sends nothing more
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_SESSION_H_

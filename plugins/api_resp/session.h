// One client connection: reads commands, has them done, writes the answers in order.
//
// What a client may have under way, queued or half-sent is bounded. Complete commands still run
// after the client has gone.
#ifndef GREY_PLUGINS_API_RESP_SESSION_H_
#define GREY_PLUGINS_API_RESP_SESSION_H_

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "context.h"
#include "dialog.h"
#include "grey/common/accounted_connection.h"
#include "pipeline.h"
#include "request_parser.h"
#include "work.h"

namespace grey::resp {

// All on its loop.
class Session final : public AccountedConnection, private PipelineOwner {
 public:
  Session(Context* context, Ref<MemoryAccount> account, Stream* stream);
  ~Session() override;

  bool half_closed() override;
  bool can_be_spared(uint64_t now_ns) const override;
  void refuse() override;

 private:
  // PipelinedConnection.
  Load load() const override;
  bool parse(ByteView* bytes) override;
  void advance() override;
  uint64_t write_timeout_ns() const override;
  void check_timeouts(uint64_t now_ns) override;
  void continue_drain() override;
  uint64_t read_ahead_bytes() const override;
  void abandon_requests() override;
  bool outlives_client() const override;

  // AccountedConnection.
  Footprint footprint() const override;
  void refuse_input() override;
  void report_eviction() override;

  // PipelineOwner.
  bool may_start(const Call& call) override;
  std::function<void()> starting(const std::shared_ptr<Pending>& pending) override;
  void retry_later(uint64_t delay_ns) override;

  void enqueue(Call call);
  void answered(Pending* pending);
  void write_answers(bool even_if_blocked);
  void limit_long_reads(uint64_t now_ns);
  void push(const Buffer& bytes);
  void disconnect(std::string_view reason);
  void report_slow_client(const char* why);

  Context* context_;
  std::shared_ptr<void> hold_;  // keeps the plugin from stopping
  RequestParser parser_;
  Dialog dialog_;
  Pipeline pipeline_;
  std::vector<Buffer> pushes_;  // shared with the other subscribers
  uint64_t push_bytes_ = 0;
  uint64_t command_bytes_ = 0;  // in the pipeline
  uint64_t reply_bytes_ = 0;
  bool input_held_ = false;   // by a call
  bool retry_due_ = false;
  bool is_half_closed_reader_ = false;  // counted in Context::half_closed_readers
  bool is_closing_ = false;            // the last reply is in the pipeline
  uint64_t start_by_ns_ = UINT64_MAX;  // for commands, once the client has gone
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_SESSION_H_

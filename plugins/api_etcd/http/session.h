// One connection. Its first bytes select the version of HTTP. It reports its memory, and is
// disconnected if it holds memory that others need and makes no progress.
#ifndef GREY_PLUGINS_API_ETCD_HTTP_SESSION_H_
#define GREY_PLUGINS_API_ETCD_HTTP_SESSION_H_

#include <memory>
#include <string>

#include "grey/glue/server_session.h"
#include "grey/host_load.h"
#include "http/protocol.h"

namespace grey::etcd {

class Session final : public ServerSession, private Task {
 public:
  Session(Endpoint* endpoint, Ref<MemoryAccount> memory, Stream* stream);

  void received(ByteView bytes) override;
  void writable() override;
  void drain() override;
  bool half_closed() override;
  void check_time(uint64_t now_ns) override;
  bool can_be_spared(uint64_t now_ns) const override;
  void gone() override;

 private:
  void parse(std::string_view bytes);
  void parse_postponed();
  void resume_parsing();
  void wake();
  bool must_yield();
  void run() noexcept override;
  void flush_again(bool has_progressed);
  bool should_use_another_node();

  Client client_;
  const Ref<LoopLoad> loop_load_;              // may be null
  std::string postponed_;                      // input that waits for the loop's time
  std::shared_ptr<ServerSession> postponing_;  // itself, until resume_parsing() has ended
  FunctionTask resume_task_{[this] { resume_parsing(); }};
  bool waits_for_time_ = false;
  std::string first_bytes_;
  std::unique_ptr<Protocol> protocol_;     // once the version is known
  std::shared_ptr<ServerSession> waking_;  // itself, until run()
  const uint64_t opened_ns_;
  uint64_t flushed_ns_ = 0;  // identifies the loop iteration of the last run()
  bool is_http2_ = false;
  bool holds_input_ = false;  // because the client does not read
  uint64_t received_bytes_ = 0;
  uint64_t transferred_at_check_ = 0;
  uint32_t slow_checks_ = 0;
  FunctionTask retry_task_{[this] {
    is_retry_armed_ = false;
    wake();
  }};
  bool is_retry_armed_ = false;
  Ref<Timer> retry_timer_;
  uint64_t retry_ns_ = 0;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_HTTP_SESSION_H_

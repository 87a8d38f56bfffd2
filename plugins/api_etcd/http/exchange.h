// One HTTP request and its response, in either version of HTTP. It carries one call, framed for
// gRPC or as the JSON of the gateway.
#ifndef GREY_PLUGINS_API_ETCD_HTTP_EXCHANGE_H_
#define GREY_PLUGINS_API_ETCD_HTTP_EXCHANGE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "calls/methods.h"
#include "grey/common/memory_hold.h"
#include "grey/glue/plugin.h"
#include "http/client.h"
#include "http/request_head.h"
#include "monitoring/call_stats.h"
#include "wire/json_mapping.h"

namespace grey::etcd {

class Responder {
 public:
  // A gRPC response has status 200.
  virtual void begin(unsigned http_status, bool is_stream) = 0;
  virtual void write(std::string bytes) = 0;
  // Only in a stream.
  virtual void write(std::string before, SharedBytes shared, std::string after) = 0;
  // Only gRPC sends the status; otherwise an error makes the response end abnormally.
  // It must not destroy the exchange before it returns.
  virtual void end(const RpcStatus& status) = 0;
  // Exchange::writable() follows.
  virtual bool is_blocked() const = 0;

  const char* content_type = "application/json";  // of the next response, unless it is gRPC

 protected:
  ~Responder() = default;
};

// On the connection's loop. The arguments outlive it, and destroying it cancels its call.
class Exchange final : private RpcChannel {
 public:
  Exchange(Client* client, Responder* responder);
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;
  ~Exchange();

  void start(const RequestHead& head);
  // These do nothing once it has responded.
  void add_input(std::string_view bytes);
  void end_input();
  void writable();
  void tick();
  void drain();

  bool is_stream() const { return method_ && method_->is_stream; }
  // It may stay idle for any time, and ends when its client closes its side.
  bool is_long_lived() const { return is_stream() || (method_ && method_->waits); }
  // Its deadline has passed, and so has the time to send the status.
  bool is_overdue() const { return client_->loop()->now_ns() >= overdue_ns_; }
  bool renews_leases() const { return is_stream() && method_->response == Message::lease_response; }

 private:
  std::string new_message(uint64_t expected_bytes) override;
  void send(std::string message) override;
  bool is_json() const override { return !is_grpc_; }
  std::string encode_fields(std::string protobuf) const override;
  void send(std::string message, SharedBytes fields) override;
  void begin_parts(uint64_t total_bytes) override;
  void send_part(std::string protobuf) override;
  void finish(const RpcStatus& status) override;
  void respond_with(Page page) override;
  bool is_blocked() const override { return responder_->is_blocked(); }
  Stream* connection() const override { return client_->stream(); }

  const Method* choose_method(const RequestHead& head);
  bool admit();
  // Returns the timeout of each request to the service.
  uint64_t set_deadline(std::optional<uint64_t> timeout_ns);
  void refuse_with(unsigned http_status, const char* message);
  void respond_with_json(unsigned http_status, std::string body);
  void begin_response(unsigned http_status);
  void begin_json_parts();
  void send_as_json_parts(std::string message);
  void convert_to_json();
  void drop_unconverted();
  void finish_as_json(const RpcStatus& status);
  // Returns the rest.
  std::string_view deliver_frames(std::string_view bytes);
  void deliver_compressed(std::string_view message);
  void deliver_json();
  void reserve_input(uint64_t bytes);
  void release_input();
  bool is_open() const { return call_ && call_->is_open(); }

  Client* const client_;
  Responder* const responder_;
  const Method* method_ = nullptr;
  std::shared_ptr<RpcCall> call_;
  CallMeter meter_;
  bool is_retained_ = false;  // its state is charged as that of a long-lived call
  bool is_grpc_ = false;
  bool is_gzip_ = false;
  bool has_begun_ = false;
  bool has_ended_ = false;
  std::string input_;  // an incomplete message
  MemoryHold input_memory_;
  std::optional<JsonWriter> json_parts_;
  std::string unconverted_;  // a large response, which json_parts_ is working on
  FunctionTask expiry_{[this] { finish(deadline_exceeded()); }};
  Ref<Timer> deadline_timer_;
  uint64_t overdue_ns_ = UINT64_MAX;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_HTTP_EXCHANGE_H_

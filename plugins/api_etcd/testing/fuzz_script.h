// Runs an input as a script for one connection to the etcd port. Each step is one byte, modulo 32:
// below 16 it sends something that depends on the protocol, and otherwise it is an Action.
#ifndef GREY_PLUGINS_API_ETCD_TESTING_FUZZ_SCRIPT_H_
#define GREY_PLUGINS_API_ETCD_TESTING_FUZZ_SCRIPT_H_

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>

#include "calls/methods.h"
#include "testing/messages.h"
#include "testing/test_server.h"

namespace grey::etcd {

struct FuzzedCall {
  const char* path;  // of the gateway
  const char* json;
};

inline constexpr FuzzedCall kFuzzedCalls[] = {
    {"/v3/watch", R"({"create_request":{"key":"YQ==","progress_notify":true}})"},
    {"/v3/watch", R"({"create_request":{"key":"YQ==","start_revision":1,"prev_kv":true}})"},
    {"/v3/watch", R"({"cancel_request":{}})"},
    {"/v3/watch", R"({"progress_request":{}})"},
    {"/v3/lease/keepalive", R"({"ID":1})"},
    {"/v3/kv/range", R"({"key":"YQ=="})"},
    {"/v3/kv/put", R"({"key":"YQ==","value":"YQ=="})"},
    {"/v3/kv/deleterange", R"({"key":"YQ=="})"},
    {"/v3/kv/txn", R"({"success":[{"request_txn":{}},{"request_range":{"key":"YQ=="}}]})"},
    {"/v3/kv/compaction", R"({"revision":1})"},
    {"/v3/lease/grant", R"({"TTL":5})"},
    {"/v3/lease/revoke", R"({"ID":1})"},
    {"/v3/lease/timetolive", R"({"ID":1,"keys":true})"},
    {"/v3/lease/leases", "{}"},
    {"/v3/lock/lock", R"({"name":"YQ==","lease":1})"},
    {"/v3/election/campaign", R"({"name":"YQ==","value":"YQ=="})"},
    {"/v3/election/proclaim", R"({"leader":{"key":"YQ==","rev":1}})"},
    {"/v3/election/observe", R"({"name":"YQ=="})"},
    {"/v3/maintenance/status", "{}"},
    {"/v3/auth/authenticate", R"({"name":"a","password":"b"})"},
};

class FuzzScript {
 public:
  FuzzScript(const uint8_t* data, size_t size) : rest_(reinterpret_cast<const char*>(data), size) {
    server_.holds_service = true;
    server_.service.range_value.assign(20'000, 'v');
  }

  // Zero after the end.
  uint8_t byte() {
    const std::string_view next = take(1);
    return next.empty() ? 0 : static_cast<uint8_t>(next.front());
  }
  // As many as the next byte says.
  std::string_view bytes() { return take(byte()); }
  const FuzzedCall& call() { return kFuzzedCalls[byte() % std::size(kFuzzedCalls)]; }

  // `words` returns the bytes for a step from 1 to 15.
  template <typename Words>
  void run(std::string_view preface, Words words) {
    client_.write(preface);
    while (!rest_.empty() && client_.is_connected()) {
      const uint8_t step = byte() % 32;
      if (step == 0) {
        server_.settle();
      } else if (step < send_bytes) {
        client_.write(words(step));
      } else {
        act(static_cast<Action>(step));
      }
    }
    server_.holds_service = false;
    server_.settle();
    const std::string problem = server_.stop();
    if (problem.empty()) return;
    std::fprintf(stderr, "%s\n", problem.c_str());
    std::abort();
  }

 private:
  enum Action : uint8_t {
    send_bytes = 16,
    deliver,
    set_piece_size,
    set_readable,
    step_service,
    step_watch,
    fail_request,
    end_watch,
    put_small,
    put_large,
    occupy_memory,
    pass_time,
    iterate,
    serve_all,
    send_padding,
    end_connection,
  };

  static constexpr uint64_t kBudgetBytes = 64 << 10;
  static constexpr size_t kMostRevisions = 16;

  std::string_view take(size_t count) {
    const std::string_view taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  KvCode error() { return static_cast<KvCode>(1 + byte() % kKvLeaseExists); }

  void act(Action action) {
    ScriptedService& service = server_.service;
    if (action == send_bytes) client_.write(bytes());
    if (action == send_padding) client_.write(std::string(size_t{32} * byte(), ' '));
    if (action == deliver) client_.deliver();
    if (action == set_piece_size) client_.piece_bytes = 1 + byte();
    if (action == set_readable) client_.readable_bytes = (uint64_t{1} << byte() % 32) - 1;
    if (action == occupy_memory) server_.occupy(byte() % 4 * kBudgetBytes);
    if (action == iterate) server_.loop().run_once();
    if (action == pass_time) server_.loop().run_once(1'000'000'000);
    if (action == step_service || action == serve_all) service.step();
    if (action == serve_all) server_.settle();
    if (action == fail_request && !service.requests.empty()) {
      const size_t index = byte() % service.requests.size();
      service.respond(index, error());
    }
    if ((action == step_watch || action == end_watch) && !service.watches.empty()) {
      ScriptedWatch* watch = service.watches[byte() % service.watches.size()];
      action == end_watch ? watch->end(error()) : void(watch->step());
    }
    if ((action == put_small || action == put_large) && service.history.size() < kMostRevisions) {
      service.put("a", std::string(action == put_small ? byte() : 2000 + 300 * byte(), 'x'));
    }
    if (action == end_connection) byte() % 2 == 0 ? server_.drain() : client_.half_close();
  }

  std::string_view rest_;
  TestServer server_{kBudgetBytes, {.max_request_bytes = 8 << 10, .max_streams = 12}};
  TestConnection& client_ = server_.connect();
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_TESTING_FUZZ_SCRIPT_H_

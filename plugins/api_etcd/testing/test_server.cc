#include "testing/test_server.h"

#include <dlfcn.h>
#include <malloc.h>

#include <algorithm>
#include <utility>

#include "calls/list_admission.h"
#include "http/session.h"

namespace grey::etcd {

bool TestConnection::deliver() {
  produce();
  size_t used = 0;
  while (used < output_.size() && is_connected() && !socket.paused && !socket.closed &&
         !is_half_closed_) {
    const std::string_view piece = std::string_view(output_).substr(used, piece_bytes);
    used += piece.size();
    socket.receive(piece);
  }
  if (used != 0) output_.substr(used).swap(output_);
  return used != 0;
}

void TestConnection::half_close() {
  deliver();
  if (!is_connected() || socket.closed || std::exchange(is_half_closed_, true)) return;
  if (!socket.end()) disconnect();
}

void TestConnection::disconnect() {
  if (!is_connected()) return;
  has_ended_ = true;
  socket.break_off();
}

bool TestConnection::transfer() {
  constexpr uint64_t kWritableBytes = 512 << 10;
  if (!is_connected()) return false;
  most_unsent_bytes = std::max(most_unsent_bytes, socket.unsent);
  const uint64_t count = std::min(readable_bytes, socket.unsent);
  if (count != 0) {
    consume(std::string_view(socket.sent).substr(0, count));
    socket.sent.substr(count).swap(socket.sent);
    readable_bytes -= count;
    if (socket.sent.size() < kWritableBytes) socket.take();
    socket.unsent = socket.sent.size();
  }
  if (!socket.closed || socket.unsent != 0) return deliver() || count != 0;
  disconnect();
  return true;
}

TestServer::TestServer(uint64_t memory_bytes, const Settings& settings)
    : memory_(&loop(), memory_bytes),
      endpoint_(&host_, settings, kDefaultKeyspace, ""),
      server_(&host_, [this](Stream* stream) {
        return std::make_shared<Session>(&endpoint_, memory_.budget.open_account(), stream);
      }) {
  endpoint_.access = service.access();
  endpoint_.service = &service;
  endpoint_.shared_events = {&shared_events_};
  endpoint_.lists = {std::make_shared<ListAdmission>()};
  endpoint_.totals = {std::make_shared<LoopTotals>()};
  (void)server_.listen("grpc", "", nullptr);
}

TestServer::~TestServer() {
  (void)stop();
}

void TestServer::settle() {
  for (bool is_active = true; is_active;) {
    is_active = false;
    for (const auto& connection : connections_) is_active = connection->transfer() || is_active;
    if (!holds_service) is_active = service.step() || is_active;
    is_active = loop().run_once() || is_active;
  }
}

void TestServer::pass_ms(uint64_t ms) {
  constexpr uint64_t kStepMs = 50;
  settle();
  for (; ms != 0; ms -= std::min(ms, kStepMs)) {
    loop().run_once(std::min(ms, kStepMs) * 1'000'000);
    settle();
  }
}

void TestServer::occupy(uint64_t bytes, uint64_t retained_bytes) {
  const ConnectionLoad load{.bytes = bytes, .retained_bytes = retained_bytes};
  other_client_->report(&load);
}

void TestServer::drain() {
  if (std::exchange(is_draining_, true)) return;
  server_.drain(completion([this](Status) { has_drained = true; }));
}

std::string TestServer::stop() {
  loop().on_next_defer = nullptr;
  for (const auto& connection : connections_) connection->disconnect();
  if (!service.watches.empty()) return "a watch outlives its connection";
  holds_service = false;
  occupy(0);
  settle();
  if (is_draining_ && !has_drained) return "the drain has not completed";
  return used_bytes() == 0 ? "" : std::to_string(used_bytes()) + " bytes are still charged";
}

uint64_t heap_bytes() {
  // A sanitizer replaces malloc.
  void* sanitizer = dlsym(RTLD_DEFAULT, "__sanitizer_get_current_allocated_bytes");
  if (sanitizer) return reinterpret_cast<size_t (*)()>(sanitizer)();
  const struct mallinfo2 info = mallinfo2();
  return info.uordblks + info.hblkhd;
}

}  // namespace grey::etcd

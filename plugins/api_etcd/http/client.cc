#include "http/client.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "grey/common/client_identity.h"
#include "grey/common/memory_budget.h"

namespace grey::etcd {

Client::Client(Endpoint* served, Stream* stream, Ref<MemoryAccount> memory,
               std::function<void()> wake)
    : endpoint(served),
      stream_(Ref<Stream>::share(stream)),
      load_(std::make_shared<ClientLoad>()),
      wake_(std::move(wake)),
      loop_totals_(served->totals[stream->loop()->index()]) {
  load_->memory = std::move(memory);
}

const Caller& Client::caller_for(std::string_view token) {
  constexpr std::string_view kBearer = "Bearer ";
  if (token.starts_with(kBearer)) token.remove_prefix(kBearer.size());
  if (caller_.rights && token == token_) return caller_;
  token_ = token;
  caller_.has_token = !token.empty();
  caller_.rights = sign_in(endpoint->access, stream_.get(),
                           token.empty() ? std::nullopt : std::optional(Token{token}));
  caller_.keyspaces = query_interface<KvVersioned>(caller_.rights.get());
  charge_caller_to(caller_.rights.get(), memory());
  return caller_;
}

void Client::hold_input() {
  if (input_holds_++ == 0 && is_connected_) stream_->pause_reading();
}

void Client::release_input() {
  if (--input_holds_ == 0 && is_connected_) stream_->resume_reading();
}

void Client::write(std::string_view bytes) {
  if (!is_connected_ || bytes.empty()) return;
  written_bytes_ += bytes.size();
  // A broken connection must still be read, because that is how its end is noticed.
  is_congested_ = stream_->write(view_of(bytes)).code == StatusCode::busy;
}

void Client::disconnect() {
  set_copying(false);
  is_connected_ = false;
}

void Client::set_copying(bool is_copying) {
  if (!is_connected_ || std::exchange(is_copying_, is_copying) == is_copying) return;
  is_copying ? ++loop_totals_->copying_clients : --loop_totals_->copying_clients;
}

// The copying clients divide a quarter of the budget among them. With whole windows, many slow
// ones would fill the budget with copies of a single batch.
uint64_t Client::write_window() const {
  // A socket is congested above 1 MiB.
  constexpr uint64_t kWholeWindowBytes = 5 << 18;
  constexpr uint64_t kSmallWindowBytes = 32 << 10;
  constexpr uint64_t kSmallestWindowBytes = 4 << 10;
  if (output.shared_bytes == 0) return UINT64_MAX;
  const uint64_t clients = loop_totals_->copying_clients + (is_copying_ ? 0 : 1);
  uint64_t window = std::max(memory()->limit_bytes() / 4 / clients, kSmallWindowBytes);
  if (memory()->may_keep(kWholeWindowBytes) == 0) {
    window = memory()->may_keep(kSmallWindowBytes) != 0 ? kSmallWindowBytes : kSmallestWindowBytes;
  }
  if (window >= kWholeWindowBytes) return UINT64_MAX;
  return window - std::min(window, stream_->unsent_bytes());
}

void Client::add_call() {
  call_bytes += kCallStateBytes;
  ++loop_totals_->open_calls;
}

void Client::remove_call() {
  call_bytes -= kCallStateBytes;
  --loop_totals_->open_calls;
}

// The budget lets small holders exceed its limit, so that large responses cannot block them. A
// flood of calls would use all of that margin.
bool Client::has_too_many_calls() const {
  constexpr uint64_t kFewCalls = 16;
  return call_bytes > kFewCalls * kCallStateBytes &&
         loop_totals_->open_calls * kCallStateBytes > memory()->limit_bytes() / 2;
}

void Client::report_load() const {
  // Beyond it, the client's reads get no memory until it has taken some of its responses.
  constexpr uint64_t kUnreadResponseBytes = 8 << 20;
  ConnectionLoad load;
  if (is_connected_) {
    load.response_bytes = output.own_bytes + stream_->unsent_bytes();
    load.bytes = load.response_bytes + load_->queued_bytes + call_bytes;
    load.retained_bytes = stream_bytes;
    load.is_blocked = load.response_bytes - output.streamed_bytes >= kUnreadResponseBytes ? 1 : 0;
  }
  memory()->report(&load);
}

}  // namespace grey::etcd

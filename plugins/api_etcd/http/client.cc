#include "http/client.h"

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
      wake_(std::move(wake)) {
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
  is_congested_ = !stream_->write(view_of(bytes)).ok();
}

}  // namespace grey::etcd

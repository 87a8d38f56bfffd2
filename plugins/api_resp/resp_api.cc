#include "resp_api.h"

#include <algorithm>

#include "grey/glue/memory_share.h"
#include "session.h"

namespace grey::resp {

RespApi::RespApi(Host* host)
    : PluginBase(host), face_(this), server_(host, [this](Stream* stream) {
        ByteBudget* budget = budgets_[stream->loop()->index()].get();
        return std::make_shared<Session>(&context_, metrics_.get(), budget, stream);
      }) {
  expose(ClientApi::kInterfaceId, &face_);
}

Status RespApi::start(ErrorText* error) noexcept {
  ConfigView* config = host()->config();
  context_.host = host();
  auto* kv = static_cast<KvService*>(host()->interface_of(KvService::kInterfaceId));
  context_.kv = kv;
  context_.access = query_interface<KvAccess>(kv).get();  // lives as long as the service
  context_.txns = static_cast<KvTxns*>(host()->interface_of(KvTxns::kInterfaceId));
  context_.calls = std::make_unique<KvCalls>(host(), kv);
  context_.most_bytes = config->size_bytes("limits.batch", 16 << 20);
  context_.clients = [this] { return server_.count(); };
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host()->identity(&identity);
  context_.version = identity.version;
  context_.seed = identity.boot_nonce;
  metrics_ = std::make_unique<RequestMetrics>(host());
  const uint64_t limit_bytes = size_or_share(config, "buffer_limit", {8, 0, 512 << 20});
  const uint64_t buffer_bytes =
      std::max(limit_bytes / host()->loop_count(), 4 * context_.most_bytes);
  log_line(host(), LogLevel::info, "client buffers are limited to ", size_text(buffer_bytes),
           " per event loop");
  for (uint32_t i = 0; i < host()->loop_count(); ++i) {
    budgets_.push_back(std::make_unique<ByteBudget>(buffer_bytes));
  }
  server_.limit(static_cast<uint64_t>(config->integer("max_connections", 10000)));
  face_.text = config->text("address") ? config->text("address") : "";
  ErrorText reason = empty_error_text();
  const Status status = server_.listen("api", face_.text, &reason);
  if (!status.ok()) set_error(error, std::string("plugins.options.resp.address: ") + reason.text);
  return status;
}

void RespApi::drain(Completion* done) noexcept {
  server_.drain(done);
}

void RespApi::stop(Completion* done) noexcept {
  server_.stop(completion([this, done](Status status) {
    if (!context_.calls) return done->complete(status);
    context_.calls->end(done);
  }));
}

}  // namespace grey::resp

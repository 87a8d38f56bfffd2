#include "http_api.h"

#include <algorithm>

#include "grey/common/memory_budget.h"
#include "watch_memory.h"

namespace grey::http {

HttpApi::HttpApi(Host* host)
    : PluginBase(host), face_(this), server_(host, [this](Stream* stream) {
        auto account = Ref<MemoryAccount>::adopt(memory_->open_account(stream->loop()));
        return std::make_shared<Session>(&context_, metrics_.get(), &limits_, std::move(account),
                                         stream, &reserves_[stream->loop()->index()]);
      }) {
  expose(ClientApi::kInterfaceId, &face_);
}

Status HttpApi::start(ErrorText* error) noexcept {
  ConfigView* config = host()->config();
  context_.host = host();
  context_.kv = static_cast<KvService*>(host()->interface_of(KvService::kInterfaceId));
  context_.txns = query_interface<KvTransactions>(context_.kv).get();
  context_.watches = query_interface<KvWatches>(context_.kv).get();
  context_.leases = query_interface<KvLeases>(context_.kv).get();
  context_.namespaces = query_interface<KvNamespaces>(context_.kv).get();
  context_.backups = static_cast<KvBackups*>(host()->interface_of(KvBackups::kInterfaceId));
  context_.access = query_interface<KvAccess>(context_.kv).get();  // lives as long as the service
  context_.latency = query_interface<KvLatency>(context_.kv).get();
  context_.max_key_bytes = config->size_bytes("limits.key", 32 << 10);
  context_.max_value_bytes = config->size_bytes("limits.value", 8 << 20);
  context_.max_batch_bytes = config->size_bytes("limits.batch", 16 << 20);
  for (uint32_t i = 0; i < config->count("hosts"); ++i) {
    context_.hosts.emplace_back(config->text_at("hosts", i));
  }
  context_.has_console = config->boolean("console", true);
  context_.plus_is_space = config->boolean("plus_is_space", false);
  context_.member_hosts = &member_hosts_;
  // A key may come with every byte as %XX; a body is a value or a batch.
  limits_.parser.header_bytes = static_cast<uint32_t>(3 * context_.max_key_bytes + (32 << 10));
  limits_.parser.body_bytes = std::max(context_.max_value_bytes, context_.max_batch_bytes);
  limits_.held_bytes = limits_.parser.body_bytes;
  limits_.max_pipelined = static_cast<uint32_t>(config->integer("max_pipelined", 128));
  limits_.request_timeout_ns = config->duration_ns("request_timeout", limits_.request_timeout_ns);
  limits_.idle_timeout_ns = config->duration_ns("idle_timeout", limits_.idle_timeout_ns);
  server_.limit(static_cast<uint64_t>(config->integer("max_connections", 30000)));
  reserves_.resize(host()->loop_count());
  metrics_ = std::make_unique<RequestMetrics>(host());

  memory_ = join_client_memory(host(), context_.kv);
  const uint64_t buffer_bytes =
      std::max(buffer_limit_bytes(host()) / host()->loop_count(), 4 * limits_.parser.body_bytes);
  for (uint32_t i = 0; i < host()->loop_count(); ++i) {
    watch_memory_.push_back(
        std::make_shared<WatchMemory>(buffer_bytes / 2, memory_.get(), host()->loop(i)));
  }
  context_.watch_memory = watch_memory_;
  face_.text = config->text("network.api_addr") ? config->text("network.api_addr") : "";
  ErrorText reason = empty_error_text();
  const Status status = server_.listen("api", face_.text, &reason);
  if (!status.ok()) set_error(error, std::string("network.api_addr: ") + reason.text);
  if (status.ok()) learn_member_hosts();
  return status;
}

void HttpApi::learn_member_hosts() {
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host()->identity(&identity);
  member_hosts_.set_own_address(identity.api_address);
  if (host()->peers()) host()->peers()->add_observer(host()->loop(0), &member_hosts_);
}

void HttpApi::drain(Completion* done) noexcept {
  server_.drain(done);
}

// Whoever is told `done` calls nobody, and is called by nobody.
void HttpApi::stop(Completion* done) noexcept {
  if (host()->peers()) host()->peers()->remove_observer(host()->loop(0), &member_hosts_);
  server_.stop(done);
}

}  // namespace grey::http

#include "resp_api.h"

#include <optional>
#include <utility>

#include "grey/common/memory_budget.h"
#include "pubsub/pubsub_limits.h"
#include "scripting/script_cache.h"
#include "session.h"

namespace grey::resp {
namespace {

Settings read_settings(Host* host) {
  ConfigView* config = host->config();
  Settings settings;
  settings.most_bytes = config->size_bytes("limits.batch", settings.most_bytes);
  settings.value_bytes = config->size_bytes("limits.value", settings.value_bytes);
  settings.pipeline_bytes = config->size_bytes("pipeline_limit", settings.pipeline_bytes);
  settings.subscriber_bytes = config->size_bytes("subscriber_limit", settings.subscriber_bytes);
  settings.max_connections = static_cast<uint64_t>(config->integer("max_connections", 10000));
  settings.script_timeout_ns = config->duration_ns("script_timeout", settings.script_timeout_ns);
  settings.script_memory_bytes = config->size_bytes("script_memory", settings.script_memory_bytes);
  settings.script_cache_bytes = script_cache_limit(config);
  settings.message_queue_bytes = message_queue_limit(config, settings.most_bytes);
  settings.slowlog_ns = config->duration_ns("slowlog_threshold", settings.slowlog_ns);
  const char* order = config->text("pipeline_order");
  settings.strict_order = !order || std::string_view(order) != "per_key";
  settings.cross_shard_pipelines =
      config->boolean("cross_shard_pipelines", settings.cross_shard_pipelines);
  settings.allow_flush = config->boolean("allow_flush", settings.allow_flush);
  settings.scripting = config->boolean("scripting", settings.scripting);
  settings.address = config->text("address") ? config->text("address") : "";
  return settings;
}

std::optional<NotificationFlags> read_notification_flags(Host* host, std::string* error) {
  const char* text = host->config()->text("notify_keyspace_events");
  if (!text || *text == '\0') return NotificationFlags();
  const auto flags = NotificationFlags::parse(text, error);
  if (!flags || flags->is_enabled()) return flags;
  *error = "these flags select no notifications; combine K or E with g, $, x or A";
  return std::nullopt;
}

}  // namespace

RespApi::RespApi(Host* host)
    : PluginBase(host), face_(this), server_(host, [this](Stream* stream) {
        auto account = Ref<MemoryAccount>::adopt(memory_->open_account(stream->loop()));
        return std::make_shared<Session>(context_.get(), std::move(account), stream);
      }) {
  expose(ClientApi::kInterfaceId, &face_);
}

Status RespApi::start(ErrorText* error) noexcept {
  auto* kv = static_cast<KvService*>(host()->interface_of(KvService::kInterfaceId));
  // The interfaces live as long as the service.
  const Services services{kv, query_interface<KvTransactions>(kv).get(),
                          query_interface<KvNamespaces>(kv).get(),
                          query_interface<KvAccess>(kv).get()};
  if (!services.txns || !services.namespaces) {
    set_error(error, "the key-value service is older than this plugin; install matching versions");
    return make_status(StatusCode::incompatible);
  }
  std::string problem;
  const auto notifications = read_notification_flags(host(), &problem);
  if (!notifications) {
    set_error(error, std::string(kNotificationOption) + ": " + problem);
    return make_status(StatusCode::invalid_argument);
  }
  Settings settings = read_settings(host());
  settings.notifications = *notifications;
  context_ = std::make_unique<Context>(host(), services, std::move(settings));
  memory_ = join_client_memory(host(), kv);
  server_.limit(context_->settings.max_connections);
  face_.text = context_->settings.address;
  ErrorText reason = empty_error_text();
  const Status status = server_.listen("api", face_.text, &reason);
  if (!status.ok()) set_error(error, std::string("plugins.options.resp.address: ") + reason.text);
  return status;
}

void RespApi::drain(Completion* done) noexcept {
  server_.drain(done);
}

void RespApi::stop(Completion* done) noexcept {
  if (context_) context_->stopping = true;
  server_.stop(completion(
      [this, done](Status status) { context_ ? context_->stop(done) : done->complete(status); }));
}

}  // namespace grey::resp

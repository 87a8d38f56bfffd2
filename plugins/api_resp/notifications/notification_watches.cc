#include "notifications/notification_watches.h"

#include <utility>

#include "connection.h"
#include "grey/glue/plugin.h"

namespace grey::resp {
namespace {

constexpr uint64_t kNotificationOverheadBytes = 2 << 10;
// Opening a watch can cost a log entry in every shard.
constexpr size_t kMaxOpeningWatches = 16;

bool is_outage(KvCode code) {
  return code == KvCode::no_quorum || code == KvCode::read_only || code == KvCode::starting;
}

}  // namespace

std::optional<WatchedKeys> NotificationWatches::keys_of(Topic topic, std::string_view name) const {
  return keys_to_watch(connection_->context->settings.notifications, topic, name);
}

void NotificationWatches::open(Topic topic, std::span<const std::string_view> names, Opened done) {
  std::map<std::string_view, WatchedKeys> needed;
  for (const std::string_view name : names) {
    if (auto keys = keys_of(topic, name)) needed.emplace(name, std::move(*keys));
    if (subscription_count_ + needed.size() > kMaxNotifiedSubscriptions) {
      return done("ERR too many subscriptions to keyspace notifications: a connection can have " +
                  std::to_string(kMaxNotifiedSubscriptions) + ". Use a pattern instead");
    }
  }
  if (needed.empty()) return done("");
  const Login& login = connection_->authentication.login();
  service_ = login.caller ? query_interface<KvWatches>(login.caller.get())
                          : query_interface<KvWatches>(login.kv);
  if (!service_) return done("ERR keyspace notifications need a key-value service with watches");
  opening_count_ = 0;
  for (auto& [name, keys] : needed) queued_.push_back(std::move(keys));
  opened_ = std::move(done);
  open_more();
}

void NotificationWatches::open_more() {
  for (; !queued_.empty() && opening_count_ < kMaxOpeningWatches; queued_.pop_front()) {
    const WatchedKeys& keys = queued_.front();
    if (watches_.contains(keys)) continue;
    Owner* owner = this;
    watches_[keys] = std::make_shared<NotificationWatch>(connection_, owner, service_, keys);
    ++opening_count_;
  }
  if (opening_count_ != 0) return;
  const Opened done = std::exchange(opened_, nullptr);
  done("");
  close_unused();
}

void NotificationWatches::add(Topic topic, std::string_view name) {
  const auto keys = keys_of(topic, name);
  if (!keys) return;
  watches_.at(*keys)->add(topic, name);
  ++subscription_count_;
}

void NotificationWatches::remove(Topic topic, std::string_view name) {
  const auto keys = keys_of(topic, name);
  if (!keys) return;
  NotificationWatch& watch = *watches_.at(*keys);
  watch.remove(topic, name);
  --subscription_count_;
  if (watch.subscription_count() != 0) return;
  watch.close();
  watches_.erase(*keys);
}

// The callback is posted because the caller may be in the middle of ending the connection.
void NotificationWatches::cancel_opening() {
  if (!opened_) return;
  close_unused();
  post(connection_->loop, [done = std::exchange(opened_, nullptr)] {
    done("ERR the connection is closing; reconnect and subscribe again");
  });
}

uint64_t NotificationWatches::held_bytes() const {
  return subscription_count_ * kNotificationOverheadBytes;
}

void NotificationWatches::watch_opened() {
  --opening_count_;
  open_more();
}

void NotificationWatches::watch_ended(const NotificationWatch& watch, KvCode code,
                                      const char* message) {
  const std::string reason = std::string("cannot watch for keyspace notifications: ") + message;
  if (watch.subscription_count() != 0) return connection_->disconnect(reason);
  const Opened done = std::exchange(opened_, nullptr);
  close_unused();
  // read_only gives the same error without the advice to use READONLY, which does not help here.
  done(error_text(code == KvCode::no_quorum ? KvCode::read_only : code, reason.c_str()));
  // A library that subscribes again after reconnecting may ignore the error and then wait forever.
  if (is_outage(code)) connection_->disconnect(reason);
}

void NotificationWatches::close_unused() {
  queued_.clear();
  service_ = {};
  std::erase_if(watches_, [](const auto& entry) {
    if (entry.second->subscription_count() != 0) return false;
    entry.second->close();
    return true;
  });
}

}  // namespace grey::resp

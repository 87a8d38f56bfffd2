// The base class of extensions. Everything runs on loop 0, except the work of run_blocking().
//
// An exception in an on_...() method, or in a function that is passed to a method here, stops only
// this extension on this node. It is logged, and the cluster's status shows it until a restart.
#ifndef GREY_GLUE_EXTENSION_PLUGIN_H_
#define GREY_GLUE_EXTENSION_PLUGIN_H_

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "grey/glue/background_work.h"
#include "grey/glue/kv_calls.h"
#include "grey/kv_extensions.h"
#include "grey/notices.h"

namespace grey {

// The descriptor must need "grey.kv/1".
class ExtensionPlugin : public PluginBase {
 public:
  // `name` is that of the descriptor.
  ExtensionPlugin(Host* plugin_host, std::string name)
      : PluginBase(plugin_host), name_(std::move(name)), handler_(this), work_(plugin_host) {}

  Status start(ErrorText* error) noexcept final {
    Object* service = host()->interface_of(KvService::kInterfaceId);
    const auto extensions = query_interface<KvExtensions>(service);
    if (!extensions) {
      set_error(error,
                "the service does not support extensions, or the descriptor lacks "
                ".needs = {\"grey.kv/1\"}");
      return make_status(StatusCode::unsupported);
    }
    extension_ = Ref<KvExtension>::adopt(extensions->open(name_.c_str(), &handler_));
    calls_.emplace(host(), query<KvService>().get());
    if (const auto exception = catch_exception([this] { on_start(); })) fail(*exception);
    return ok_status();
  }
  void drain(Completion* done) noexcept final {
    end();
    when_closed([done] { done->complete(ok_status()); });
  }
  void stop(Completion* done) noexcept final {
    if (!calls_) return done->complete(ok_status());
    end();
    when_closed([this, done] {
      work_.end(completion([this, done](Status /*status*/) { calls_->end(done); }));
    });
  }
  using PluginBase::query;

 protected:
  // The cluster may not serve requests yet, so be prepared to retry them.
  virtual void on_start() = 0;
  // These two follow request_activation().
  virtual void on_active() {}
  virtual void on_standby() {}
  // Follows subscribe_to_audit(). `json` is borrowed.
  virtual void on_audit_event(std::string_view /*json*/) {}
  // The last call, at shutdown or after an exception. Release watches here.
  virtual void on_stop() {}

  // See KvExtension.
  void request_activation() { extension_->request_activation(); }
  void subscribe_to_audit() { extension_->subscribe_to_audit(); }
  bool is_active() const { return lock_revision_ != 0; }

  // Wraps a callback so that its exceptions are contained, and so that it does nothing once the
  // extension has stopped. Use it for each callback that you pass to calls() or to the SDK.
  template <typename Callback>
  auto guarded(Callback callback) {
    return [this, callback = std::move(callback)](const auto&... arguments) mutable {
      if (has_ended_) return;
      if (const auto exception = catch_exception([&] { callback(arguments...); })) fail(*exception);
    };
  }

  // Requests with the identity plugin:NAME.
  void get(std::string_view key, KvCalls::Answer done) {
    calls_->get(loop(), key, guarded(std::move(done)));
  }
  void put(std::string_view key, std::string_view value, KvCalls::Answer done) {
    calls_->put(loop(), key, value, guarded(std::move(done)));
  }
  void erase(std::string_view key, KvCalls::Answer done) {
    calls_->erase(loop(), key, guarded(std::move(done)));
  }
  // Writes only if this is still the active node; otherwise the code is condition_failed.
  void put_if_active(std::string_view key, std::string_view value,
                     std::function<void(KvCode, const std::string& message)> done) {
    const Buffer key_bytes = Buffer::copy_of(key);
    const Buffer value_bytes = Buffer::copy_of(value);
    const Buffer lock = Buffer::copy_of(lock_key_);
    const KvCompare held{KvCompareKind::revision_is, 0, lock_revision_, lock.ref(), {}};
    const KvTxnOperation write{KvTxnVerb::put, 0, 0, {}, key_bytes.ref(), value_bytes.ref()};
    const KvTxnRequest request{sizeof(request), 0, 0, &held, &write, nullptr, 1, 1, 0, 0};
    auto report = [done = std::move(done)](KvCode code, const char* message, bool is_held,
                                           std::span<const KvTxnResult> results) {
      if (code != KvCode::ok) return done(code, message);
      if (!is_held) return done(KvCode::condition_failed, "this node is not the active one");
      done(results.front().code, "");
    };
    calls_->submit(loop(), query<KvTxns>().get(), request, guarded(std::move(report)));
  }
  // For other requests, with an interface such as KvTransactions or KvWatches.
  KvCalls& calls() { return *calls_; }
  template <typename Interface>
  Ref<Interface> query() {
    return query_interface<Interface>(extension_->caller());
  }
  // The extension may use the keys with this prefix without a grant.
  std::string own_prefix() const { return "plugin/{" + name_ + "}/"; }

  // Calls `callback` once, after the delay.
  void after(uint64_t delay_ms, std::function<void()> callback) {
    if (has_ended_) return;
    const auto timer = timers_.emplace(timers_.end());
    timer->ring = [this, timer, callback = std::move(callback)]() mutable {
      auto call = guarded(std::move(callback));
      timers_.erase(timer);
      call();
    };
    timer->timer = Ref<Timer>::adopt(loop()->make_timer(&*timer));
    timer->timer->arm(loop()->now_ns() + delay_ms * 1'000'000);
  }

  // Runs `work` on a worker thread, where it may block for a bounded time, and then `done` on
  // loop 0. False: too many tasks are queued, and neither is called.
  [[nodiscard]] bool run_blocking(std::function<void()> work, std::function<void()> done) {
    return work_.run(std::move(work), [this, done = guarded(std::move(done))](
                                          const std::optional<std::string>& exception) mutable {
      exception ? fail(*exception) : done();
    });
  }

  // Shows a problem in the cluster's status, and logs it. An empty text withdraws it. Problems with
  // different topics, which are fixed words, are independent.
  void report_problem(const std::string& text, const std::string& topic = "main") {
    if (std::exchange(problems_[topic], text) == text) return;
    if (!text.empty()) log_line(host(), LogLevel::warning, text);
    set_notice("plugins.problem." + name_ + '.' + topic,
               text.empty() ? "" : "extension " + name_ + ": " + text);
  }

  Loop* loop() const { return host()->loop(0); }

 private:
  struct Handler final : KvExtensionHandler {
    explicit Handler(ExtensionPlugin* owner) : plugin(owner) {}
    void activated(ByteView lock_key, uint64_t revision) noexcept override {
      plugin->lock_key_ = string_of(lock_key);
      plugin->lock_revision_ = revision;
      plugin->guarded([this] { plugin->on_active(); })();
    }
    void deactivated() noexcept override {
      plugin->lock_revision_ = 0;
      plugin->guarded([this] { plugin->on_standby(); })();
    }
    void audit_event(ByteView json) noexcept override {
      plugin->guarded([this, json] { plugin->on_audit_event(text_of(json)); })();
    }
    ExtensionPlugin* plugin;
  };
  struct PendingTimer final : Task {
    void run() noexcept override { std::exchange(ring, nullptr)(); }
    std::function<void()> ring;
    Ref<Timer> timer;
  };

  void fail(const std::string& exception) {
    constexpr size_t kShownBytes = 300;
    if (has_ended_) return;
    const std::string text = "the extension " + name_ +
                             " has stopped after an exception: " + exception.substr(0, kShownBytes);
    log_line(host(), LogLevel::error, text);
    for (const auto& problem : problems_) report_problem("", problem.first);
    set_notice("plugins.failed." + name_, text);
    end();
  }

  void end() {
    if (std::exchange(has_ended_, true)) return;
    lock_revision_ = 0;
    timers_.clear();
    if (const auto exception = catch_exception([this] { on_stop(); })) {
      log_line(host(), LogLevel::error, "on_stop() has thrown an exception: ", *exception);
    }
    extension_->close(completion([this](Status /*status*/) {
      is_closed_ = true;
      for (const auto& waiter : std::exchange(close_waiters_, {})) waiter();
    }));
  }

  void when_closed(std::function<void()> waiter) {
    is_closed_ ? waiter() : close_waiters_.push_back(std::move(waiter));
  }

  void set_notice(const std::string& topic, const std::string& text) {
    const auto notices = query_interface<Notices>(host());
    if (notices) notices->set(topic.c_str(), NoticeKind::problem, text.c_str());
  }

  const std::string name_;
  Handler handler_;
  BackgroundWork work_;
  Ref<KvExtension> extension_;
  std::optional<KvCalls> calls_;
  std::list<PendingTimer> timers_;
  std::list<std::function<void()>> close_waiters_;
  std::string lock_key_;
  uint64_t lock_revision_ = 0;
  std::map<std::string, std::string> problems_;  // by topic
  bool has_ended_ = false;
  bool is_closed_ = false;
};

}  // namespace grey

#endif  // GREY_GLUE_EXTENSION_PLUGIN_H_

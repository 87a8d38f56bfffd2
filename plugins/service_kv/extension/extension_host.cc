#include "extension/extension_host.h"

#include <string>
#include <utility>

#include "extension/activation.h"

namespace grey::kv {
namespace {

class OpenExtension final : public Implements<KvExtension> {
 public:
  OpenExtension(Host* host, Scope* scope, AuditFeed* audit, Ref<KvCaller> caller, std::string name,
                KvExtensionHandler* handler)
      : host_(host),
        scope_(scope),
        audit_(audit),
        caller_(std::move(caller)),
        name_(std::move(name)),
        handler_(handler) {}

  KvCaller* caller() noexcept override { return caller_.get(); }

  void request_activation() noexcept override {
    if (handler_ && !competition_) scope_->spawn(compete(Ref<KvExtension>::share(this)));
  }

  void subscribe_to_audit() noexcept override {
    if (handler_) audit_->subscribe(handler_);
  }

  void close(Completion* done) noexcept override {
    audit_->unsubscribe(std::exchange(handler_, nullptr));
    closed_ = done;
    competition_ ? competition_->stop() : complete_close();
  }

 private:
  ~OpenExtension() override = default;

  Async<> compete([[maybe_unused]] Ref<KvExtension> alive) {
    Scope competition(scope_);
    competition_ = &competition;
    Activation activation(host_, &competition, caller_.get(), name_,
                          [this, &activation](uint64_t revision) {
                            if (!handler_) return;
                            if (revision == 0) return handler_->deactivated();
                            handler_->activated(view_of(activation.lock_key()), revision);
                          });
    co_await activation.run();
    co_await competition.join();
    // close() may have resumed this job from inside the scope that is about to be destroyed.
    co_await scope_->yield();
    competition_ = nullptr;
    if (closed_) complete_close();
  }

  void complete_close() {
    post(host_->loop(0), [done = std::exchange(closed_, nullptr)] { done->complete(ok_status()); });
  }

  Host* const host_;
  Scope* const scope_;
  AuditFeed* const audit_;
  const Ref<KvCaller> caller_;
  const std::string name_;
  KvExtensionHandler* handler_;  // null once it is closed
  Scope* competition_ = nullptr;
  Completion* closed_ = nullptr;
};

}  // namespace

void ExtensionHost::start(Scope* scope) {
  scope_ = scope;
  audit_.emplace(scope->loop());
  gateway_->access()->audit->set_listener(
      [this](const std::string& event) { return audit_->publish(event); });
}

KvExtension* ExtensionHost::open(const char* name, KvExtensionHandler* handler) noexcept {
  return make_ref<OpenExtension>(gateway_->access()->host, scope_, &*audit_,
                                 gateway_->sign_in_extension(name), name, handler)
      .detach();
}

}  // namespace grey::kv

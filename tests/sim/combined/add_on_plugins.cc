#include "combined/add_on_plugins.h"

#include "combined/feed_checker.h"
#include "grey/glue/authenticator_plugin.h"
#include "grey/plugin_list.h"

namespace grey::sim {
namespace {

class SimAuthenticator final : public AuthenticatorPlugin {
 public:
  explicit SimAuthenticator(Host* plugin_host) : AuthenticatorPlugin(plugin_host), list_(this) {
    expose(PluginList::kInterfaceId, &list_);
  }

 private:
  struct List final : InterfaceOf<PluginList> {
    using InterfaceOf::InterfaceOf;
    Object* provider(const char* interface_id, uint32_t index,
                     const char** name) noexcept override {
      *name = "sim";
      return index == 0 ? Ref<Object>::adopt(query(interface_id)).get() : nullptr;
    }
  };

  Authentication verify(const std::string& token) override {
    if (host()->random()->next() % 5 == 0) return Authentication::unavailable("the issuer is down");
    if (!token.starts_with(kValidTokenPrefix)) return Authentication::rejected("it is forged");
    return Authentication::accepted(token);
  }

  List list_;
};

class SimFeed final : public ChangeFeedPlugin {
 public:
  SimFeed(Host* plugin_host, FeedChecker* checker)
      : ChangeFeedPlugin(plugin_host, "feed"), checker_(checker) {}

 private:
  void on_start() override {
    if (checker_->is_finished()) return;
    ChangeFeedPlugin::on_start();
    stop_when_finished();
  }

  void stop_when_finished() {
    if (checker_->is_finished()) return drain(completion([](Status /*status*/) {}));
    after(200, [this] { stop_when_finished(); });
  }

  std::string deliver(const std::vector<KeyChange>& changes) override {
    if (host()->random()->next() % 100 == 0) return "the destination is down";
    checker_->on_delivery(changes);
    return "";
  }

  FeedChecker* const checker_;
};

}  // namespace

Ref<Plugin> make_sim_authenticator(Host* host) {
  return Ref<Plugin>::adopt(new SimAuthenticator(host));
}

Ref<Plugin> make_sim_feed(Host* host, FeedChecker* checker) {
  return Ref<Plugin>::adopt(new SimFeed(host, checker));
}

}  // namespace grey::sim

// The authenticator and the extension of simulated nodes. They use the SDK's base classes.
#ifndef GREY_TESTS_SIM_COMBINED_ADD_ON_PLUGINS_H_
#define GREY_TESTS_SIM_COMBINED_ADD_ON_PLUGINS_H_

#include "grey/glue/ref.h"
#include "grey/host.h"

namespace grey::sim {

class FeedChecker;

// It accepts the tokens that start with this, and also provides PluginList.
inline constexpr char kValidTokenPrefix[] = "valid-";
Ref<Plugin> make_sim_authenticator(Host* host);

// A change feed whose deliveries sometimes fail. `checker` is borrowed.
Ref<Plugin> make_sim_feed(Host* host, FeedChecker* checker);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_COMBINED_ADD_ON_PLUGINS_H_

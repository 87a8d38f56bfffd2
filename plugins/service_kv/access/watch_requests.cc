#include "access/watch_requests.h"

#include <memory>
#include <utility>

#include "watch/watch.h"

namespace grey::kv {
namespace {

void start_watch(ClientContext* client, Watch* watch) {
  Authorizer* authorizer = &client->authorizer;
  if (client->router()->serving() &&
      !(authorizer->rules_suffice(false, KvCode::no_quorum) &&
        authorizer->allow_watch(watch->filter().key, watch->filter().is_prefix) &&
        authorizer->within_rate(1))) {
    const Denial denial = client->denial();
    return watch->end(denial.code, denial.message.c_str());
  }
  // The permission is checked again only after a change, so that a denial is audited once.
  auto guard = [client, authorizer, watch, alive = Ref<Object>::share(client->owner),
                checked = authorizer->generation()]() mutable {
    const bool permitted =
        authorizer->rules_suffice(false, KvCode::no_quorum) &&
        (std::exchange(checked, authorizer->generation()) == authorizer->generation() ||
         authorizer->allow_watch(watch->filter().key, watch->filter().is_prefix));
    return permitted ? std::nullopt : std::optional(client->denial());
  };
  watch->start(client->watches, std::move(guard));
}

}  // namespace

KvWatch* open_watch(ClientContext* client, const KvWatchRequest& request, KvWatcher* watcher) {
  KvWatchRequest copy = request;
  copy.deadline_ns = client->deadline_of(request.deadline_ns);
  const auto watch = std::make_shared<Watch>(copy, watcher);
  const auto start = [client, watch, alive = Ref<Object>::share(client->owner)] {
    start_watch(client, watch.get());
  };
  client->must_wait(false) ? client->hold(copy.deadline_ns, start)
                           : client->router()->calls()->soon(start);
  return make_watch_handle(watch);
}

}  // namespace grey::kv

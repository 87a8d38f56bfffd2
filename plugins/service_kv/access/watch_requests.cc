#include "access/watch_requests.h"

#include <memory>
#include <utility>

#include "access/admission.h"
#include "watch/watch.h"

namespace grey::kv {
namespace {

void start_watch(ClientContext* client, Watch* watch) {
  const KeyFilter& filter = watch->filter();
  const KeyUse keys{filter.key, kReadsKey | kIsSampled,
                    filter.is_prefix ? KeyExtent::prefix : KeyExtent::key};
  WatchAdmission admitted =
      admit_watch(client, RequestKind::watch, keys, filter.key.size(), KvCode::busy);
  if (admitted.denial) return watch->end(admitted.denial->code, admitted.denial->message.c_str());
  watch->start(client->watches, std::move(admitted.guard));
}

}  // namespace

KvWatch* open_watch(ClientContext* client, const KvWatchRequest& request, KvWatcher* watcher) {
  KvWatchRequest copy = request;
  copy.deadline_ns = client->deadline_of(request.deadline_ns);
  const auto watch = std::make_shared<Watch>(copy, watcher);
  client->start_later(copy.deadline_ns, [client, watch] { start_watch(client, watch.get()); });
  return make_watch_handle(watch);
}

}  // namespace grey::kv

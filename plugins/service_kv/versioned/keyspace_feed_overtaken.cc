// The part of KeyspaceFeed for watches whose next revision is compacted. Clients resume a watch
// after its last event, so the longer one is idle, the more surely Grey has compacted that.
#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"
#include "versioned/event_page.h"
#include "versioned/keyspace_feed.h"
#include "versioned/keyspace_watch.h"

namespace grey::kv {
namespace {

constexpr uint32_t kMaxRunningChecks = 8;  // of a feed
constexpr uint64_t kCheckRetryNs = 100'000'000;
// A range that cannot be read in time is reported as compacted.
constexpr uint32_t kMaxBusyChecks = 3;

}  // namespace

void KeyspaceFeed::check_overtaken(KeyspaceWatch* watch, const KvKeyspaceStatus& status) {
  if (!has_keyspace_extensions(*router_)) return watch->end(kRevisionCompacted, "", status);
  overtaken_.insert(watch->follower()->number);
  unchecked_.insert(watch->follower()->number);
  if (running_checks_ == kMaxRunningChecks) return;
  ++running_checks_;
  router_->calls()->spawn(serve_overtaken());
}

Async<> KeyspaceFeed::serve_overtaken() {
  const auto alive = shared_from_this();
  while (!unchecked_.empty()) {
    const uint64_t number = *unchecked_.begin();
    unchecked_.erase(number);
    co_await skip_unchanged_history(number);
  }
  --running_checks_;
}

// Like poll(), it ends at shutdown because the watch does.
Async<> KeyspaceFeed::skip_unchanged_history(uint64_t number) {
  uint32_t busy_replies = 0;
  while (overtaken_.contains(number)) {
    const auto watch = watches_.at(number)->shared_from_this();
    Follower* follower = watch->follower();
    keyspace_op::SkipUnchanged skip{.keyspace_id = keyspace_id_,
                                    .from = follower->after + 1,
                                    .with_previous = follower->wants_previous};
    watch->keys().write_to(&skip);
    KeyspaceCall call{keyspace_op::encode(root_, skip), now_ns() + kDefaultTimeoutNs};
    const KeyspaceReply* reply = co_await ask_keyspace(router_, std::move(call));
    note_reply(*reply);
    if (!overtaken_.contains(number)) break;
    if (reply->code == KvCode::ok) {
      overtaken_.erase(number);
      continue_overtaken(watch.get(), EventPage(*reply, true));
    } else if (reply->code == kNoKeyspace || reply->code == KvCode::starting) {
      watch->end(reply->code, reply->message);
    } else if (reply->is_from_replica() ||
               (reply->code == KvCode::busy && ++busy_replies == kMaxBusyChecks)) {
      watch->end(kRevisionCompacted, "", status_);
    } else {
      co_await router_->calls()->sleep(kCheckRetryNs);
    }
  }
}

void KeyspaceFeed::continue_overtaken(KeyspaceWatch* watch, const EventPage& page) {
  Follower* follower = watch->follower();
  if (!page.keys().empty()) {
    GREY_MARK("keyspace: a watch gets a compacted put");
    uint64_t selected_events = 0;
    watch->follow(page, &selected_events);
    // A watcher that has refused the event resumes the watch itself.
    if (!watches_.contains(follower->number) || follower->after < page.through) return;
  }
  follower->after = std::max(follower->after, page.through);
  resume(follower, true);
}

}  // namespace grey::kv

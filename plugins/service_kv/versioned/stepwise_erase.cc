#include "versioned/stepwise_erase.h"

#include <string>
#include <utility>

#include "layout/keyspace_levels.h"
#include "shard/versioned/erase_step.h"
#include "shard/versioned/keyspace_keys.h"

namespace grey::kv {
namespace {

constexpr uint64_t kEraseRetryNs = 200'000'000;
constexpr uint64_t kErasePatienceNs = 30'000'000'000;
constexpr char kEraseIncomplete[] =
    "the range is deleted in several steps, and one has failed; repeat the request";

std::string client_range_end(std::string_view root, std::string_view end) {
  return has_mark(end, root, kKeyMark) ? std::string(end.substr(root.size() + 1))
                                       : std::string(1, '\0');
}

bool may_repeat_erase_step(KvCode code) {
  return code == KvCode::unknown_outcome || code == KvCode::busy || code == KvCode::no_quorum ||
         code == KvCode::read_only;
}

// `command` is that of `whole`, decoded.
Async<> erase_range_in_steps(Router* router, KeyspaceCall whole, KeyspaceCommand command,
                             KeyspaceDone done) {
  const KeyspaceReply* reply = co_await ask_keyspace(router, whole);
  if (reply->code != KvCode::too_large || !reply->is_from_replica() ||
      router->current_topology()->control->cluster.level < kKeyspaceLimitsLevel) {
    co_return done(*reply);
  }

  Scope* scope = router->calls();
  const std::string root(command.root);
  std::string next(text_of(command.first().key).substr(root.size() + 1));
  const std::string end = client_range_end(root, text_of(command.first().end));
  keyspace_op::EraseStep step{.keyspace_id = reply->state.id,
                              .started_at = reply->state.status.revision,
                              .previous_step = reply->state.status.revision,
                              .end = view_of(end)};

  uint64_t progress_ns = scope->now_ns();
  uint64_t deleted = 0;
  bool is_in_doubt = false;  // about the number of deleted keys
  while (true) {
    step.key = view_of(next);
    KeyspaceCall call{keyspace_op::encode(root, step), scope->now_ns() + kDefaultTimeoutNs};
    call.limits = {kEraseStepBytes, whole.limits.history_bytes};
    reply = co_await ask_keyspace(router, std::move(call));
    if (reply->code == KvCode::ok) {
      progress_ns = scope->now_ns();
      step.previous_step = reply->state.status.revision;
      deleted += reply->results.front().count;
      if (reply->results.front().more == 0) break;
      next = string_of(reply->items.front().key) + '\0';
    } else {
      is_in_doubt = is_in_doubt || reply->code == KvCode::unknown_outcome;
      const bool is_overdue = scope->now_ns() >= progress_ns + kErasePatienceNs;
      if (!may_repeat_erase_step(reply->code) || scope->stopping() || is_overdue) break;
      co_await scope->sleep(kEraseRetryNs);
    }
  }

  const bool has_failed = reply->code != KvCode::ok;
  if (is_in_doubt || (has_failed && deleted != 0) || reply->code == kRevisionCompacted) {
    done({KvCode::unknown_outcome, kEraseIncomplete});
  } else if (has_failed) {
    done(*reply);
  } else {
    KeyspaceReply total;
    total.state = reply->state;
    total.results = reply->results;
    total.results.front().count = deleted;
    done(total);
  }
}

}  // namespace

void erase_keyspace_range(Router* router, const KeyspaceCall& call, KeyspaceDone done) {
  KeyspaceCommand command;
  if (!decode_keyspace_command(call.command.view(), &command) || command.first().end.size == 0 ||
      command.first().flags != kKvInParts) {
    return call_keyspace(router, call, std::move(done));
  }
  router->calls()->spawn(erase_range_in_steps(router, call, std::move(command), std::move(done)));
}

}  // namespace grey::kv

// What the interfaces of one caller share.
#ifndef GREY_SERVICE_KV_CLIENT_CONTEXT_H_
#define GREY_SERVICE_KV_CLIENT_CONTEXT_H_

#include <functional>
#include <utility>

#include "access/authorizer.h"
#include "access/bulk_delete_log.h"
#include "access/call_window.h"
#include "access/request_metrics.h"
#include "access/rule_wait.h"
#include "access/watch_key_memory.h"
#include "admin/dispatcher.h"
#include "admin/document_table.h"
#include "backup/backups.h"
#include "cluster/backup_registry.h"
#include "quota/quota_gate.h"
#include "request/router.h"
#include "sampling/request_sampler.h"
#include "versioned/history_limit.h"
#include "versioned/keyspace_feeds.h"
#include "watch/watch.h"
#include "watch/watch_hub.h"

namespace grey::kv {

// The parts of the service that clients reach. They outlive every request.
struct ServiceParts {
  RouterShared* shared = nullptr;
  Backups* const* backups = nullptr;
  const DocumentTable* documents = nullptr;
  ActionDispatcher* const* actions = nullptr;
  const bool* stopping = nullptr;  // on loop 0
  const QuotaGate* quotas = nullptr;
  const HistoryLimit* history = nullptr;
  BackupRegistry* const* backup_registry = nullptr;
};

// On `loop`.
struct ClientContext {
  Object* owner;  // retained while a request is held
  const ServiceParts* service;
  AccessShared* access;
  Loop* loop;
  RuleWait* wait;
  WatchHub* watches;
  KeyspaceFeeds* keyspace_feeds;
  WatchKeyMemory* watch_keys;
  RequestSampler* sampler;
  RequestMetrics* metrics;
  BulkDeleteLog* bulk_deletes;
  Authorizer authorizer;
  bool knows_access_codes;          // false for the unbound interfaces of SDK 1.0
  uint64_t connection = 0;          // a hash of the remote address; 0 for the unbound interfaces
  Ref<MemoryAccount> account = {};  // null: it shares its loop's
  KvCode quota_code = KvCode::no_space;  // see grey/kv_admission.h
  // Separate, because each kind can be unavailable while the next one is served.
  struct KeyspaceWindows {
    CallWindow writes, reads, stale_reads;
    CallWindow keep_alives = CallWindow(128);  // a slow shard must not make it shrink
  } keyspace_windows = {};
  ExternalToken* awaited_token = nullptr;
  bool awaiting_request_survives_cutoff = false;

  Router* router() const { return service->shared->routers[loop->index()].get(); }

  bool rules_are_in_doubt(bool survives_cutoff) const {
    return !access->active.is_confirmed(loop->now_ns()) &&
           !(survives_cutoff && access->active.loaded);
  }
  // A request also waits behind held ones, which preserves the order of requests for one key.
  bool must_wait_for_rules(bool stale) const {
    return (!wait->empty() || rules_are_in_doubt(stale)) && router()->serving();
  }
  // If this or the next method returns true, hold() must follow at once.
  bool must_wait(bool stale) { return awaits_token(stale) || must_wait_for_rules(stale); }
  // For the requests that need no order.
  bool rights_are_in_doubt(bool survives_cutoff) {
    return awaits_token(survives_cutoff) || rules_are_in_doubt(survives_cutoff);
  }
  // The result is kept for hold(), because another thread can finish the verification in between.
  bool awaits_token(bool survives_cutoff) {
    awaiting_request_survives_cutoff = survives_cutoff;
    awaited_token = authorizer.pending_token();
    return awaited_token != nullptr;
  }
  uint64_t deadline_of(uint64_t requested_ns) const {
    return requested_ns != 0 ? requested_ns : loop->now_ns() + kDefaultTimeoutNs;
  }
  // Calls `resume` later: when the identity and the rules are known, or at the deadline.
  void hold(uint64_t deadline_ns, std::function<void()> resume) {
    auto kept = [alive = Ref<Object>::share(owner), resume = std::move(resume)] { resume(); };
    ExternalToken* token = std::exchange(awaited_token, nullptr);
    if (!token) return wait->hold(deadline_ns, std::move(kept));
    const bool stale = awaiting_request_survives_cutoff;
    token->hold(deadline_ns, [this, deadline_ns, stale, kept = std::move(kept)] {
      must_wait_for_rules(stale) ? wait->hold(deadline_ns, kept) : kept();
    });
  }
  // Never inside the call, and after the rules if they are in doubt.
  template <typename Start>
  void start_later(uint64_t deadline_ns, Start start) {
    if (must_wait(false)) return hold(deadline_ns, std::move(start));
    router()->calls()->soon(
        [alive = Ref<Object>::share(owner), start = std::move(start)] { start(); });
  }
  // The authorizer's last one, as this client can understand it.
  Denial denial() const {
    Denial denied = authorizer.denial();
    const bool is_new = denied.code == kUnauthenticated || denied.code == kForbidden;
    if (is_new && !knows_access_codes) denied.code = KvCode::bad_request;
    return denied;
  }
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLIENT_CONTEXT_H_

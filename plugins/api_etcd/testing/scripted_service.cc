#include "testing/scripted_service.h"

#include <algorithm>
#include <span>
#include <utility>

#include "grey/glue/bytes.h"

namespace grey::etcd {

namespace {

KvVersionedItem item_of(const ScriptedService::Change& change) {
  if (change.value.empty()) return {view_of(change.key), {}, 0, change.revision, 0, 0};
  return {view_of(change.key), view_of(change.value), change.revision, change.revision, 1, 0};
}

}  // namespace

ScriptedWatch::ScriptedWatch(ScriptedService* service, const KvVersionedWatchRequest& request,
                             KvVersionedWatcher* watcher)
    : key(text_of(request.key)),
      range_end(text_of(request.end)),
      flags(request.flags),
      service_(service),
      watcher_(watcher),
      after_(request.start - 1) {
  service_->watches.push_back(this);
}

ScriptedWatch::~ScriptedWatch() {
  std::erase(service_->watches, this);
}

uint64_t ScriptedWatch::silent_ms() noexcept {
  return service_->leader_silent_ms;
}

bool ScriptedWatch::step() {
  const KvKeyspaceStatus& status = service_->status;
  if (!std::exchange(is_open, true)) {
    if (after_ < 0) after_ = status.revision;
    watcher_->opened(&status);
    return true;
  }
  if (is_paused || after_ >= status.revision) return false;
  const int64_t through = std::min(status.revision, after_ + service_->revisions_per_batch);
  std::vector<KvVersionedEvent> events;
  for (const ScriptedService::Change& change : service_->history) {
    const bool is_in_range =
        range_end.empty() ? change.key == key : change.key >= key && change.key < range_end;
    if (!is_in_range || change.revision <= after_ || change.revision > through) continue;
    const bool has_previous = (flags & kKvWithItems) != 0 && change.previous;
    events.push_back(
        {item_of(change), has_previous ? item_of(*change.previous) : KvVersionedItem{}});
  }
  const auto alive = Ref<ScriptedWatch>::share(this);
  is_paused = true;  // before the call, in which the watcher may resume
  if (!events.empty() && !watcher_->events(events.data(), events.size(), &status)) return true;
  is_paused = false;
  after_ = through;
  return true;
}

void ScriptedWatch::end(KvCode code) {
  watcher_->ended(code, "scripted", &service_->status);
}

KvCaller* ScriptedService::Access::sign_in(Loop* /*loop*/,
                                           const KvCredentials* credentials) noexcept {
  last_token = text_of(credentials->token);
  return &caller;
}

void ScriptedService::submit(Loop* loop, const KvVersionedRequest* request,
                             KvVersionedDone* done) noexcept {
  requests.push_back({{request->operations, request->operations + request->operation_count},
                      string_of(request->operations->key),
                      request->consistency,
                      request->deadline_ns - loop->now_ns(),
                      done});
  for (KvVersionedOperation& each : requests.back().operations) {
    each.key = each.end = each.value = {};
  }
}

KvVersionedWatch* ScriptedService::watch(Loop* /*loop*/, const KvVersionedWatchRequest* request,
                                         KvVersionedWatcher* watcher) noexcept {
  // NOLINTNEXTLINE(bugprone-unhandled-exception-at-new): allocation failure ends the process
  return new ScriptedWatch(this, *request, watcher);
}

void ScriptedService::commit(std::vector<Change> changes) {
  ++status.revision;
  for (Change& change : changes) {
    const auto last = std::ranges::find(history.rbegin(), history.rend(), change.key, &Change::key);
    if (last != history.rend() && !last->value.empty()) change.previous = &*last;
    change.revision = status.revision;
    history.push_back(std::move(change));
  }
}

void ScriptedService::respond(size_t index, KvCode code) {
  constexpr uint64_t kTtlMs = 10'000;
  const Request request = std::move(requests.at(index));
  requests.erase(requests.begin() + static_cast<ptrdiff_t>(index));
  if (code == KvCode::ok && !listed_keys.empty() &&
      (request.operations.front().flags & kKvInParts) != 0) {
    return respond_with_part(request);
  }
  const std::vector<Found> found = std::exchange(found_, {});
  std::deque<KvVersionedItem> items;
  std::vector<KvVersionedResult> results;
  std::vector<bool> is_skipped(request.operations.size());
  for (uint32_t i = 0; code == KvCode::ok && i < request.operations.size(); ++i) {
    const KvVersionedOperation& each = request.operations[i];
    if (is_skipped[i] || each.verb == KvVersionedVerb::compare) continue;
    std::fill_n(is_skipped.begin() + i + 1 + each.compare_count + each.then_count, each.else_count,
                true);
    KvVersionedItem item{view_of("k"), view_of(range_value), 1, 1, 1, 0};
    if (each.verb == KvVersionedVerb::range && items.size() < found.size()) {
      item.key = view_of(found[items.size()].key);
      item.create_revision = item.mod_revision = found[items.size()].create_revision;
    }
    const bool is_range = each.verb == KvVersionedVerb::range;
    const uint64_t count = is_range && item.key.size != 0 ? 1 : 0;
    results.push_back({i, each.verb == KvVersionedVerb::txn ? 1U : 0U, status.revision, count,
                       each.lease, kTtlMs, kTtlMs, is_range ? &items.emplace_back(item) : nullptr,
                       count});
  }
  const KvVersionedResponse response{sizeof(response), code,           "scripted", status,
                                     results.data(),   results.size(), 0,          0};
  request.done->done(&response);
}

void ScriptedService::respond_with_part(const Request& request) {
  const uint64_t limit = request.operations.front().limit;
  const std::span rest(std::ranges::lower_bound(listed_keys, request.key), listed_keys.end());
  std::vector<KvVersionedItem> items;
  for (const std::string& key : rest.first(std::min<size_t>(rest.size(), limit == 1 ? 1 : 2))) {
    items.push_back({view_of(key), view_of(range_value), 1, 1, 1, 0});
  }
  const bool more = items.size() < rest.size();
  KvVersionedResult result{};
  result.more = more ? 1 : 0;
  result.count = more && items.size() != limit ? 0 : rest.size();
  result.items = items.data();
  result.item_count = items.size();
  const KvVersionedResponse response{sizeof(response), KvCode::ok, "", status, &result, 1, 0, 0};
  request.done->done(&response);
}

void ScriptedService::respond_with(std::vector<Found> found) {
  found_ = std::move(found);
  respond();
}

bool ScriptedService::step() {
  bool has_acted = !requests.empty();
  while (!requests.empty()) respond();
  // A callback may release or add watches. One that is skipped has its turn in the next step.
  for (size_t i = 0; i < watches.size(); ++i) {
    has_acted = watches[i]->step() || has_acted;
  }
  return has_acted;
}

}  // namespace grey::etcd

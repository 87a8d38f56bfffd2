#include "backup/backup_job.h"

#include <algorithm>

#include "backup/frozen_views.h"
#include "backup/journal_page.h"
#include "backup/revision_bound.h"
#include "grey/backup/part.h"
#include "grey/glue/plugin.h"
#include "grey/glue/string_buffer.h"
#include "layout/placement.h"
#include "layout/short_revisions.h"
#include "runtime/own_identity.h"
#include "shard/journal_records.h"

namespace grey::kv {
namespace {

constexpr uint64_t kJobTickNs = 200'000'000;
// Pages that are being read or wait for whoever takes the backup.
constexpr size_t kPartsAhead = 8;
constexpr uint64_t kLargePartBytes = 1 << 20;  // of a page with one large value
// For how long writes may wait: twice as long after each cut that failed.
constexpr uint64_t kFirstHoldNs = 200'000'000;
constexpr uint64_t kLongestHoldNs = 2'000'000'000;
constexpr uint64_t kCutNs = 15'000'000'000;  // after which no further one is tried
// How many times its longest pause a restore point may spend on cuts that meet a split.
constexpr uint64_t kSplitHolds = 8;
constexpr uint64_t kLeasePeriodNs = 10'000'000'000;
constexpr uint64_t kAnswerNs = 10'000'000'000;  // a page takes no longer, or is asked elsewhere
constexpr uint64_t kPauseNs = 100'000'000;      // when all replicas have failed
// A replica that is behind has not come to the fence yet; one that restarts will not have a view.
constexpr uint64_t kGiveUpNs = 15'000'000'000;
// A longer wait for a retry means that the client was not reading, which does not count.
constexpr uint64_t kRetryGapNs = 500'000'000;

}  // namespace

BackupJob::BackupJob(Host* host, Router* router, PeerRpc* rpc, BackupHost* backups,
                     std::shared_ptr<const Topology> topology, Deliver deliver, Ended ended)
    : scope_(host->loop(0)),
      started_ns_(scope_.now_ns()),
      host_(host),
      router_(router),
      rpc_(rpc),
      backups_(backups),
      topology_(std::move(topology)),
      deliver_(std::move(deliver)),
      ended_(std::move(ended)) {}

// A step that fails calls end(), which also interrupts all waits.
Async<> BackupJob::run(BackupRequest request) {
  request_ = request;
  if (request.chain) co_await prepare_link(*request.chain);
  const bool is_stale = !request.chain && request.consistency == KvConsistency::stale;
  if (is_stale) {
    fence_ = new_fence_id(host_->random());
  } else if (!co_await cut_shards()) {
    co_return;
  }
  scope_.every(kLeasePeriodNs, [this] { backups_->lease(fence_, FrozenViews::kLeaseNs); });
  if (is_stale) co_await survey_replicas();
  for (Shard& shard : shards_) {
    // This node's replica first, since that costs no network.
    const auto own = std::ranges::find(shard.nodes, topology_->own_number);
    if (own != shard.nodes.end()) std::rotate(shard.nodes.begin(), own, own + 1);
  }
  // Every data directory has the level before any node uses it. The control state here may lag.
  if (!over() && own_identity(host_).level >= kTxnLevel) co_await list_txns();
  if (!over()) co_await write_file();
  backups_->lease(fence_, 0);
  co_await scope_.join();
}

// What has failed is tried again at the next tick.
uint64_t BackupJob::next_tick_ns() const {
  const uint64_t now_ns = scope_.now_ns();
  return now_ns + kJobTickNs - (now_ns - started_ns_) % kJobTickNs;
}

// Ends the job if the request needs no cut.
Async<> BackupJob::prepare_link(KvChainRequest request) {
  ChainOutcome outcome = check_chain_request(request, *router_->current_topology()->control);
  const bool closes = request.verb == KvChainVerb::close;
  if (outcome.code == KvCode::ok && request.verb != KvChainVerb::base) {
    marked_rules_ = backups_->access_rules();
    const JournalMark& mark = mark_.emplace(journal_mark_of(request, marked_rules_));
    if (closes) outcome = co_await close_chain(router_, mark.reader);
    if (request.verb == KvChainVerb::advance) outcome = co_await probe_chain(router_, mark);
  }
  if (closes || outcome.code != KvCode::ok || outcome.unchanged) end(outcome.code, outcome.message);
}

PageForm BackupJob::form() const {
  if (mark_) return PageForm::increment;
  return request_.chain ? PageForm::base : PageForm::backup;
}

// A failed cut is repeated: the cluster may be slow, or choosing a leader. False: the job is over.
Async<bool> BackupJob::cut_shards() {
  uint64_t hold_ns = request_.chain ? request_.chain->max_pause_ms * kNsPerMs : kFirstHoldNs;
  while (!over()) {
    const CutResult cut = co_await make_cut(router_, hold_ns, mark_);
    heading_.held_us += cut.held_us;
    if (cut.code == KvCode::ok && !over()) {
      use_cut(cut);
      co_return true;
    }
    backups_->lease(cut.id, 0);
    cut_failed(cut, hold_ns);
    if (cut.held_us != 0 && !request_.chain) hold_ns = std::min(2 * hold_ns, kLongestHoldNs);
    co_await scope_.sleep_until(next_tick_ns());
  }
  co_return false;
}

// Ends the job, unless another cut is worth trying.
void BackupJob::cut_failed(const CutResult& cut, uint64_t hold_ns) {
  const bool late = scope_.now_ns() - started_ns_ > kCutNs;
  const bool may_pause = heading_.held_us * 1000 < kSplitHolds * hold_ns;
  if (cut.met_split && mark_ && !late && may_pause) return;
  // Restore points are frequent, so otherwise the client's next attempt is soon enough.
  if (mark_) {
    const bool broke = cut.code == KvCode::condition_failed || cut.code == KvCode::unknown_outcome;
    return end(broke ? KvCode::no_quorum : cut.code,
               "cannot make a restore point: " +
                   (broke ? "not all shards paused within the allowed time" : cut.message));
  }
  if (!late && cut.code != KvCode::starting) return;
  std::string why = "cannot take a consistent backup: " + cut.message;
  if (cut.code != KvCode::starting) {
    why +=
        ". To save what the reachable nodes have, run greyctl snapshot create --consistency "
        "stale";
  }
  end(cut.code, why);
}

void BackupJob::use_cut(const CutResult& cut) {
  fence_ = cut.id;
  topology_ = cut.topology;
  const ShardMap& map = topology_->map;
  for (const uint32_t group : map.live()) {
    const Topology& latest =
        router_->map().is_live(group) ? *router_->current_topology() : *topology_;
    const GroupTarget& target = latest.control->groups[group];
    Shard& shard = shards_.emplace_back();
    shard.group = group;
    // A child inherits the journal of its parent's slots.
    if (mark_ && map.parent_of(group) != 0) shard.slots = map.slots(group);
    std::vector<uint32_t>& nodes = shard.nodes;
    for (const ReplicaPlacement& replica : target.replicas) nodes.push_back(replica.node_number);
    // While the shard moves, these may hold its only intact replica.
    nodes.insert(nodes.end(), target.former.begin(), target.former.end());
  }
  heading_.taken_ms = host_->clock()->wall_ms();  // listing the locks can take seconds
  heading_.highest_index = cut.highest_index;
  if (request_.chain) {
    heading_.link = {!mark_, mark_ ? mark_->after : kNoJournalId,
                     std::vector<backup::LinkShard>(shards_.size())};
  }
  if (is_full()) {
    log_line(host_, LogLevel::info, "backup started; writes were paused for ", heading_.held_us,
             " us");
  }
}

Async<> BackupJob::survey_replicas() {
  StaleSurvey& survey = survey_.emplace(topology_, started_ns_);
  while (!survey.pending(scope_.now_ns()).empty()) {
    for (const uint32_t node : survey.pending(scope_.now_ns())) {
      if (backups_->ask_offer(node, fence_)) survey.reached(node);
    }
    const bool goes_on = co_await scope_.sleep_until(next_tick_ns());
    if (!goes_on) co_return;
  }
  stale_plan_ = survey.plan();
  StalePlan& plan = stale_plan_;
  if (!plan.error.empty()) {
    co_return end(KvCode::no_quorum, "cannot take a stale backup: " + plan.error);
  }
  uint32_t next_slot = 0;
  for (const StalePiece& piece : plan.pieces) {
    assert(piece.slots.begin == next_slot && "a file numbers its shards in order of their slots");
    next_slot = piece.slots.end;
    Shard& shard = shards_.emplace_back();
    shard.group = piece.group;
    if (!piece.is_whole) shard.slots = piece.slots;
    shard.nodes = piece.nodes;
  }
  assert(next_slot == kSlots && "every slot is in one piece");
  heading_.highest_index = plan.highest_revision;
  heading_.stale = std::move(plan.staleness);
  log_line(host_, LogLevel::info, "stale backup started");
}

void BackupJob::offered(uint32_t node, const StaleOffer& offer) {
  if (survey_ && offer.backup == fence_) survey_->offered(node, offer, scope_.now_ns());
}

Async<> BackupJob::list_txns() {
  for (Shard& shard : shards_) shard.done = heading_.stale && shard.nodes.empty();
  co_await read_shards(Pass::listings);
  if (over() || !heading_.stale) co_return;
  const auto is_inherited = [this](uint32_t group) {
    return stale_plan_.has_heirs_of(group, topology_->map);
  };
  for (const PartialTxn& txn : txns_.maybe_partial(is_inherited)) {
    if (++heading_.stale->partial_count > backup::kListedTransactions) continue;
    heading_.stale->partial.push_back({txn.id.text(), txn.group - group_of_shard(0), txn.key});
  }
}

Async<> BackupJob::write_file() {
  assert(asked_ == 0 && ready_.empty() &&
         "the heading follows all listings, and precedes all parts");
  complete_heading();
  ready_.push_back(writer_.begin(heading_));
  for (uint32_t shard = 0; shard < shards_.size(); ++shard) {
    Shard& each = shards_[shard];
    each.done = false;
    const bool is_idle = each.unchanged && txns_.committed_in(each.group).empty();
    if (is_idle || (heading_.stale && each.nodes.empty())) finish_shard(shard);
  }
  co_await read_shards(Pass::keys);
  if (over()) co_return;
  assert(asked_ == 0 && !ready_.empty() && "the file's end follows the end of its last shard");
  ready_.back() += writer_.end(totals_);
  // The backup is complete when the client asks for more after the last piece.
  while (!over() && !(wanted_ && ready_.empty())) {
    deliver();
    co_await scope_.wait(&progress_);
  }
  end(KvCode::ok, "complete");
}

void BackupJob::complete_heading() {
  assert(!(heading_.stale && heading_.link) && "a restore point is a cut");
  assert(!heading_.stale || heading_.stale->shards.size() == shards_.size());
  assert(!heading_.link || heading_.link->shards.size() == shards_.size());
  const Identity identity = own_identity(host_);
  const ClusterSettings& settings = topology_->record.settings;
  heading_.id = fence_;
  heading_.cluster_id = topology_->record.cluster_id;
  if (heading_.stale) heading_.taken_ms = host_->clock()->wall_ms();
  heading_.highest_index = revision_bound(*topology_, heading_, !heading_.stale);
  heading_.version = identity.version;
  heading_.has_short_revisions = has_short_revisions(*topology_->control);
  heading_.shards = static_cast<uint32_t>(shards_.size());
  heading_.replication_factor = settings.replication_factor;
  heading_.write_quorum = settings.write_quorum;
  heading_.read_quorum = settings.read_quorum;
  heading_.access_rules = mark_ ? marked_rules_ : backups_->access_rules();
  for (uint32_t shard = 0; heading_.link && shard < shards_.size(); ++shard) {
    heading_.link->shards[shard].through = txns_.position_of(shards_[shard].group);
  }
}

void BackupJob::next() {
  wanted_ = true;
  progress_.notify();
}

void BackupJob::deliver() {
  if (ready_.empty() || !std::exchange(wanted_, false)) return;
  deliver_(StringOwner::wrap(std::move(ready_.front())));
  ready_.pop_front();
}

// Keeps the window of pages full, from the lowest shards, until all are done or the job is over.
Async<> BackupJob::read_shards(Pass pass) {
  uint32_t first_open = 0;
  while (!over()) {
    while (first_open < shards_.size() && shards_[first_open].done) ++first_open;
    if (first_open == shards_.size()) break;
    deliver();
    const size_t window = pass == Pass::listings ? kPartsAhead : window_;
    for (uint32_t shard = first_open; shard < shards_.size(); ++shard) {
      if (over() || asked_ + ready_.size() >= window) break;
      const Shard& each = shards_[shard];
      if (each.done || each.asked || each.not_before_ns > scope_.now_ns()) continue;
      scope_.spawn(read_page(pass, shard));
    }
    co_await scope_.wait(&progress_, next_tick_ns());
  }
}

Async<> BackupJob::read_page(Pass pass, uint32_t shard) {
  Shard& each = shards_[shard];
  const uint64_t now_ns = scope_.now_ns();
  if (each.failing_since_ns != 0 && now_ns > each.failed_ns + kRetryGapNs) {
    each.failing_since_ns += now_ns - each.failed_ns - kRetryGapNs;
  }
  const uint32_t node = each.nodes[each.replica % each.nodes.size()];
  const std::string request =
      encode_view_page_request({0, fence_, each.group, each.after, pass == Pass::listings,
                                txns_.committed_in(each.group), form(), each.slots});
  ViewPage page;
  const auto accept = [&page](uint32_t, ByteView reply) {
    return decode_view_page_reply(reply, &page);
  };
  each.asked = true;
  ++asked_;
  const RpcOutcome outcome =
      co_await rpc_->ask_peer(&scope_, node, request, now_ns + kAnswerNs, accept);
  each.asked = false;
  --asked_;
  if (over()) co_return;
  if (outcome != RpcOutcome::replied) page.status = ViewPageStatus::missing;
  if (page.status != ViewPageStatus::ok) {
    failed(shard, page.status);
  } else if (pass == Pass::listings) {
    take_listing(shard, view_of(page.part));
  } else {
    take_keys(shard, std::move(page));
  }
  progress_.notify();
}

void BackupJob::take_listing(uint32_t shard, ByteView listing) {
  Shard& each = shards_[shard];
  LinkListing journal;
  if (heading_.link) {
    if (!take_link_listing(&listing, &journal)) return failed(shard, ViewPageStatus::failed);
    heading_.link->shards[shard] = {journal.after, 0, journal.time,
                                    topology_->map.slots(each.group).begin};
  }
  if (mark_) {
    if (!journal.is_point) {
      const ChainOutcome missing = missing_point(*mark_, shard_of_group(each.group));
      return end(missing.code, missing.message);
    }
    each.after = journal_key_after(journal.after);
    each.unchanged = !journal.changed;
  }
  if (!txns_.add(each.group, listing)) return failed(shard, ViewPageStatus::failed);
  each.done = true;
  each.failing_since_ns = 0;
}

void BackupJob::take_keys(uint32_t shard, ViewPage page) {
  Shard& each = shards_[shard];
  each.failing_since_ns = 0;
  window_ = std::min(window_ + 1, kPartsAhead);
  if (!page.part.empty()) {
    uint32_t of = 0;
    backup::Totals totals;
    if (!backup::read_part_head(view_of(page.part), &of, &totals) ||
        of != shard_of_group(each.group)) {
      return failed(shard, ViewPageStatus::failed);
    }
    backup::renumber_part(shard, &page.part);
    if (totals.bytes > kLargePartBytes) window_ = 2;
    each.totals.items += totals.items;
    each.totals.bytes += totals.bytes;
    ready_.push_back(writer_.part(view_of(page.part)) + page.part);
  }
  each.after = std::move(page.last);
  if (!page.more) finish_shard(shard);
}

void BackupJob::finish_shard(uint32_t shard) {
  Shard& ended = shards_[shard];
  assert(!ended.done && !ended.asked && "a shard ends once, after its last part");
  ended.done = true;
  totals_.items += ended.totals.items;
  totals_.bytes += ended.totals.bytes;
  ready_.push_back(writer_.end_of_shard(shard, ended.totals));
}

// The next replica is asked, after a pause when all have been: the state behind a fence is the same
// everywhere, so another one goes on where this one stopped.
void BackupJob::failed(uint32_t shard, ViewPageStatus status) {
  Shard& each = shards_[shard];
  const uint64_t now_ns = scope_.now_ns();
  each.failed_ns = now_ns;
  if (each.failing_since_ns == 0) each.failing_since_ns = now_ns;
  if (now_ns - each.failing_since_ns > kGiveUpNs) {
    const char* why = status == ViewPageStatus::failed
                          ? "reading it failed; see the node logs"
                          : "no reachable node has its point-in-time view";
    if (survey_ && status == ViewPageStatus::failed) {
      why =
          "reading it failed; see the node logs. Run the command again to skip corrupt replicas, "
          "or first run greyctl repair on their nodes";
    }
    return end(KvCode::no_quorum,
               "cannot back up shard " + std::to_string(shard_of_group(each.group)) + ": " + why);
  }
  ++each.replica;
  if (status == ViewPageStatus::busy || each.replica % each.nodes.size() == 0) {
    each.not_before_ns = now_ns + kPauseNs;
  }
}

void BackupJob::end(KvCode code, const std::string& why) {
  if (over()) return;
  ended_(code, why);
  scope_.stop();  // last, because run() may return, and its caller then destroys the job
}

}  // namespace grey::kv

#include "backup/backup_job.h"

#include <algorithm>

#include "backup/frozen_views.h"
#include "backup/journal_page.h"
#include "backup/revision_bound.h"
#include "grey/backup/part.h"
#include "grey/glue/plugin.h"
#include "grey/glue/string_buffer.h"
#include "layout/placement.h"
#include "shard/journal_records.h"

namespace grey::kv {
namespace {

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

Identity identity_of_node(Host* host) {
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host->identity(&identity);
  return identity;
}

}  // namespace

BackupJob::BackupJob(Host* host, Router* router, PeerRpc* rpc, BackupHost* backups,
                     std::shared_ptr<const Topology> topology, Deliver deliver, Ended ended)
    : host_(host),
      router_(router),
      rpc_(rpc),
      backups_(backups),
      topology_(std::move(topology)),
      deliver_(std::move(deliver)),
      ended_(std::move(ended)),
      hold_ns_(kFirstHoldNs) {}

void BackupJob::start(const BackupRequest& request) {
  request_ = request;
  started_ns_ = host_->loop(0)->now_ns();
  if (request.chain) return start_link(*request.chain);
  if (request.consistency != KvConsistency::stale) return make_cut();
  fence_ = new_fence_id(host_->random());
  survey_.emplace(topology_, started_ns_);
  survey();
}

void BackupJob::start_link(const KvChainRequest& request) {
  const ChainOutcome checked = check_chain_request(request, *router_->current_topology()->control);
  if (checked.code != KvCode::ok) return end(checked.code, checked.message);
  hold_ns_ = request.max_pause_ms * kNsPerMs;
  if (request.verb == KvChainVerb::base) return make_cut();
  marked_rules_ = backups_->access_rules();
  mark_ = journal_mark_of(request, marked_rules_);
  if (request.verb == KvChainVerb::start) return make_cut();
  cutting_ = true;
  const bool closes = request.verb == KvChainVerb::close;
  const auto asked = [self = shared_from_this(), closes](const ChainOutcome& outcome) {
    const bool ends = self->over_ || closes || outcome.code != KvCode::ok || outcome.unchanged;
    ends ? self->end(outcome.code, outcome.message) : self->make_cut();
  };
  closes ? close_chain(router_, mark_->reader, asked) : probe_chain(router_, *mark_, asked);
}

PageForm BackupJob::form() const {
  if (mark_) return PageForm::increment;
  return request_.chain ? PageForm::base : PageForm::backup;
}

void BackupJob::make_cut() {
  cutting_ = true;
  const auto made = [self = shared_from_this()](const CutResult& cut) {
    self->cutting_ = false;
    if (!self->over_) return self->cut_made(cut);
    self->backups_->lease(cut.id, 0);
  };
  Cut::make(router_, host_->random(), hold_ns_, mark_, made);
}

// After one that failed tick() makes the next: the cluster may be slow, or choosing a leader.
void BackupJob::cut_failed(const CutResult& cut) {
  backups_->lease(cut.id, 0);
  held_before_us_ += cut.held_us;
  const bool late = host_->loop(0)->now_ns() - started_ns_ > kCutNs;
  const bool may_pause = held_before_us_ * 1000 < kSplitHolds * hold_ns_;
  if (cut.met_split && mark_ && !late && may_pause) return;
  // Restore points are frequent, so otherwise the client's next attempt is soon enough.
  if (mark_) {
    const bool broke = cut.code == KvCode::condition_failed || cut.code == KvCode::unknown_outcome;
    return end(broke ? KvCode::no_quorum : cut.code,
               "cannot make a restore point: " +
                   (broke ? "not all shards paused within the allowed time" : cut.message));
  }
  if (cut.held_us != 0 && !request_.chain) hold_ns_ = std::min(2 * hold_ns_, kLongestHoldNs);
  if (!late && cut.code != KvCode::starting) return;
  std::string why = "cannot take a consistent backup: " + cut.message;
  if (cut.code != KvCode::starting) {
    why +=
        ". To save what the reachable nodes have, run greyctl snapshot create --consistency "
        "stale";
  }
  end(cut.code, why);
}

void BackupJob::cut_made(const CutResult& cut) {
  if (cut.code != KvCode::ok) return cut_failed(cut);
  fence_ = cut.id;
  leased_ns_ = host_->loop(0)->now_ns();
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
  backup::Heading heading;
  heading.taken_ms = host_->clock()->wall_ms();  // listing the locks can take seconds
  heading.highest_index = cut.highest_index;
  heading.held_us = held_before_us_ + cut.held_us;
  if (request_.chain) {
    heading.link = {!mark_, mark_ ? mark_->after : kNoJournalId,
                    std::vector<backup::LinkShard>(shards_.size())};
  }
  if (is_full()) {
    log_line(host_, LogLevel::info, "backup started; writes were paused for ", heading.held_us,
             " us");
  }
  begin_reading(std::move(heading));
}

void BackupJob::survey() {
  const std::vector<uint32_t> pending = survey_->pending(host_->loop(0)->now_ns());
  for (const uint32_t node : pending) {
    if (backups_->ask_offer(node, fence_)) survey_->reached(node);
  }
  if (!pending.empty()) return;
  stale_plan_ = survey_->plan();
  StalePlan& plan = stale_plan_;
  if (!plan.error.empty())
    return end(KvCode::no_quorum, "cannot take a stale backup: " + plan.error);
  for (const StalePiece& piece : plan.pieces) {
    Shard& shard = shards_.emplace_back();
    shard.group = piece.group;
    if (!piece.is_whole) shard.slots = piece.slots;
    shard.nodes = piece.nodes;
  }
  backup::Heading heading;
  heading.highest_index = plan.highest_revision;
  heading.stale = std::move(plan.staleness);
  log_line(host_, LogLevel::info, "stale backup started");
  begin_reading(std::move(heading));
}

void BackupJob::offered(uint32_t node, const StaleOffer& offer) {
  if (survey_ && offer.backup == fence_) survey_->offered(node, offer, host_->loop(0)->now_ns());
}

void BackupJob::begin_reading(backup::Heading heading) {
  reading_ = true;
  for (Shard& shard : shards_) {
    // This node's replica first, since that costs no network.
    const auto own = std::ranges::find(shard.nodes, topology_->own_number);
    if (own != shard.nodes.end()) std::rotate(shard.nodes.begin(), own, own + 1);
    shard.listed = heading.stale && shard.nodes.empty();
  }
  // Every data directory has the level before any node uses it. The control state here may lag.
  if (identity_of_node(host_).level < kTxnLevel || std::ranges::all_of(shards_, &Shard::listed)) {
    return begin_file(std::move(heading));
  }
  pending_heading_ = std::move(heading);
  ask_more();
}

// False: the job has ended, or asks another replica.
bool BackupJob::take_link_listing_of(uint32_t shard, ByteView* listing) {
  LinkListing journal;
  if (!take_link_listing(listing, &journal) || !pending_heading_ || !pending_heading_->link) {
    failed(shard, ViewPageStatus::failed);
    return false;
  }
  const uint32_t group = shards_[shard].group;
  pending_heading_->link->shards[shard] = {journal.after, 0, journal.time,
                                           topology_->map.slots(group).begin};
  if (!mark_) return true;
  shards_[shard].after = journal_key_after(journal.after);
  shards_[shard].unchanged = !journal.changed;
  if (journal.is_point) return true;
  const ChainOutcome missing = missing_point(*mark_, shard_of_group(group));
  end(missing.code, missing.message);
  return false;
}

void BackupJob::listed(uint32_t shard, const ViewPage& page) {
  ByteView listing = view_of(page.part);
  if (request_.chain && !take_link_listing_of(shard, &listing)) return;
  if (!txns_.add(shards_[shard].group, listing)) return failed(shard, ViewPageStatus::failed);
  shards_[shard].listed = true;
  shards_[shard].failing_since_ns = 0;
  if (!pending_heading_ || !std::ranges::all_of(shards_, &Shard::listed)) return;
  backup::Heading heading = std::move(*pending_heading_);
  pending_heading_.reset();
  if (heading.stale) {
    const auto is_inherited = [this](uint32_t group) {
      return stale_plan_.has_heirs_of(group, topology_->map);
    };
    for (const PartialTxn& txn : txns_.maybe_partial(is_inherited)) {
      if (++heading.stale->partial_count > backup::kListedTransactions) continue;
      heading.stale->partial.push_back({txn.id.text(), txn.group - group_of_shard(0), txn.key});
    }
  }
  begin_file(std::move(heading));
}

void BackupJob::begin_file(backup::Heading heading) {
  const Identity identity = identity_of_node(host_);
  const ClusterSettings& settings = topology_->record.settings;
  heading.id = fence_;
  heading.cluster_id = topology_->record.cluster_id;
  if (heading.stale) heading.taken_ms = host_->clock()->wall_ms();
  heading.highest_index = revision_bound(*topology_, heading, !heading.stale);
  heading.version = identity.version;
  heading.shards = static_cast<uint32_t>(shards_.size());
  heading.replication_factor = settings.replication_factor;
  heading.write_quorum = settings.write_quorum;
  heading.read_quorum = settings.read_quorum;
  heading.access_rules = mark_ ? marked_rules_ : backups_->access_rules();
  for (uint32_t shard = 0; heading.link && shard < shards_.size(); ++shard) {
    heading.link->shards[shard].through = txns_.position_of(shards_[shard].group);
  }
  put(writer_.begin(heading));
  for (uint32_t shard = 0; shard < shards_.size(); ++shard) {
    const Shard& each = shards_[shard];
    const bool is_idle = each.unchanged && txns_.committed_in(each.group).empty();
    if (is_idle || (heading.stale && each.nodes.empty())) finish_shard(shard);
  }
  ask_more();
}

void BackupJob::next() {
  wanted_ = true;
  deliver();
  ask_more();
}

void BackupJob::put(std::string bytes) {
  ready_.push_back(StringOwner::wrap(std::move(bytes)));
  deliver();
}

void BackupJob::deliver() {
  if (!wanted_ || over_) return;
  if (!ready_.empty()) {
    wanted_ = false;
    const Buffer piece = std::move(ready_.front());
    ready_.pop_front();
    deliver_(piece);
  } else if (complete_) {
    end(KvCode::ok, "complete");
  }
}

void BackupJob::ask_more() {
  if (!reading_ || over_ || complete_) return;
  const uint64_t now_ns = host_->loop(0)->now_ns();
  for (uint32_t shard = first_open_; shard < shards_.size(); ++shard) {
    if (asked_ + ready_.size() >= (pending_heading_ ? kPartsAhead : window_)) return;
    const Shard& each = shards_[shard];
    const bool wanted = pending_heading_ ? !each.listed : !each.done;
    if (wanted && !each.call && each.not_before_ns <= now_ns) ask(shard);
    if (over_) return;
  }
}

void BackupJob::ask(uint32_t shard) {
  Shard& each = shards_[shard];
  const uint64_t now_ns = host_->loop(0)->now_ns();
  if (each.failing_since_ns != 0 && now_ns > each.failed_ns + kRetryGapNs) {
    each.failing_since_ns += now_ns - each.failed_ns - kRetryGapNs;
  }
  const auto encode = [&](uint64_t id) {
    return encode_view_page_request({id, fence_, each.group, each.after,
                                     pending_heading_.has_value(), txns_.committed_in(each.group),
                                     form(), each.slots});
  };
  const auto replied = [this, shard](ByteView reply) {
    uint64_t id = 0;
    ViewPage received;
    if (!decode_view_page_reply(reply, &id, &received)) return false;
    page(shard, std::move(received));
    return true;
  };
  const auto lost = [this, shard](RpcFailure) {
    page(shard, {ViewPageStatus::missing, false, {}, {}});
  };
  each.call = rpc_->call({each.nodes[each.replica % each.nodes.size()],
                          MessageType::view_page_reply, now_ns + kAnswerNs, encode, replied, lost});
  if (!each.call) return failed(shard, ViewPageStatus::missing);
  ++asked_;
}

void BackupJob::page(uint32_t shard, ViewPage page) {
  shards_[shard].call = nullptr;
  --asked_;
  if (page.status == ViewPageStatus::ok) {
    pending_heading_ ? listed(shard, page) : take(shard, std::move(page));
  } else {
    failed(shard, page.status);
  }
  ask_more();
}

void BackupJob::take(uint32_t shard, ViewPage page) {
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
    std::string piece = writer_.part(view_of(page.part));
    piece += page.part;
    put(std::move(piece));
  }
  each.after = std::move(page.last);
  if (!page.more) finish_shard(shard);
}

void BackupJob::finish_shard(uint32_t shard) {
  Shard& ended = shards_[shard];
  ended.done = true;
  totals_.items += ended.totals.items;
  totals_.bytes += ended.totals.bytes;
  while (first_open_ < shards_.size() && shards_[first_open_].done) ++first_open_;
  std::string bytes = writer_.end_of_shard(shard, ended.totals);
  complete_ = first_open_ == shards_.size();
  if (complete_) bytes += writer_.end(totals_);
  put(std::move(bytes));
}

// The next replica is asked, after a pause when all have been: the state behind a fence is the same
// everywhere, so another one goes on where this one stopped.
void BackupJob::failed(uint32_t shard, ViewPageStatus status) {
  Shard& each = shards_[shard];
  const uint64_t now_ns = host_->loop(0)->now_ns();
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

void BackupJob::tick() {
  if (over_) return;
  if (!reading_ && !survey_) {
    if (!cutting_) make_cut();
    return;
  }
  const uint64_t now_ns = host_->loop(0)->now_ns();
  if (now_ns - leased_ns_ >= kLeasePeriodNs) {
    leased_ns_ = now_ns;
    backups_->lease(fence_, FrozenViews::kLeaseNs);
  }
  if (!reading_) return survey();
  ask_more();
}

void BackupJob::end(KvCode code, const std::string& why) {
  if (over_) return;
  over_ = true;
  ready_.clear();
  for (Shard& shard : shards_) shard.call = nullptr;
  if (reading_ || survey_) backups_->lease(fence_, 0);
  ended_(code, why);
}

}  // namespace grey::kv

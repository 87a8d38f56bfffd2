#include "shard/sweep_handler.h"

#include <algorithm>
#include <set>
#include <vector>

#include "grey/common/keyspace_names.h"
#include "grey/glue/mark.h"
#include "shard/lease_edits.h"
#include "shard/versioned/keyspace_expiry.h"

namespace grey::kv {
namespace {

// The leader asks a reference's home when it finds the timer, and again after this time.
constexpr uint64_t kAskHomeAgainMs = 1'000;
constexpr uint64_t kNotifyAgainMs = 2'000;
constexpr uint64_t kLockedKeyRetryMs = 50;

class Sweep {
 public:
  Sweep(const ApplyContext& context, const std::vector<DueKey>& due)
      : context_(context), due_(due), stored_(due.size()), leases_(context.batch, context.keys) {}

  Status read() {
    Reads reads;
    for (size_t i = 0; i < due_.size(); ++i) {
      const DueKey& item = due_[i];
      if (item.kind != DueKind::key) leases_.add(item.lease);
      if (!item.key.empty()) reads.add(context_.keys->read(view_of(item.key), 0, 0, &stored_[i]));
    }
    reads.add(leases_.load());
    if (!reads.status().ok()) return reads.status();
    for (size_t i = 0; i < due_.size(); ++i) {
      if (due_[i].kind == DueKind::attachment && stored_[i].lease == due_[i].lease) {
        reads.add(keyspaces_.read(due_[i].key, stored_[i].value_size));
      }
    }
    return reads.status();
  }

  uint64_t run() {
    for (size_t i = 0; i < due_.size(); ++i) {
      const DueKey& item = due_[i];
      if (!context_.clock->has_expired(item.expires)) continue;
      if (item.kind == DueKind::key) {
        sweep_key(item, stored_[i]);
        continue;
      }
      std::optional<LeaseRecord>& lease = leases_.at(item.lease);
      const bool current = lease && lease->timer == item.expires;
      if (item.kind != DueKind::attachment) {
        current ? sweep_lease(item, &lease) : erase_stale_timer(item);
      } else if (current) {
        sweep_attachment(item, stored_[i], *lease);
      }
    }
    leases_.save();
    keyspaces_.save();
    if (!revoked_.empty()) context_.outcome->value = Buffer::copy_of(revoked_);
    if (erased_ != 0) GREY_MARK("time: keys that have expired are erased");
    return erased_;
  }

 private:
  void sweep_key(const DueKey& item, const StoredKey& stored) {
    if (stored.timer != item.expires) {
      GREY_MARK("time: a timer whose key was written again");
      return context_.keys->erase_timer(view_of(item.key), item.expires);
    }
    if (context_.txns->postpone_sweep(item.key, item.expires)) return;
    context_.keys->expire(view_of(item.key), item.expires);
    ++erased_;
  }

  void sweep_attachment(const DueKey& item, const StoredKey& stored, const LeaseRecord& lease) {
    if (!lease.loses_keys()) return;
    if (stored.lease == item.lease) {
      // A prepared transaction relies on the key. No new one can lock it.
      if (context_.txns->conflicts({item.key, true})) {
        GREY_MARK("lease: a key of an ended lease is locked");
        blocked_.insert(item.lease);
        return;
      }
      const KeyspaceExpiry::Outcome outcome = keyspaces_.expire(item.key);
      if (outcome == KeyspaceExpiry::Outcome::postponed) {
        blocked_.insert(item.lease);
        return;
      }
      if (outcome == KeyspaceExpiry::Outcome::ordinary_key) {
        // Such as a keyspace's alias of the lease.
        is_keyspace_key(lease.owner)
            ? context_.keys->write_unwatched(view_of(item.key), 0, std::nullopt)
            : context_.keys->expire(view_of(item.key), 0);
      }
      ++erased_;
    }
    context_.keys->detach(view_of(item.key), item.lease);
  }

  // Normally it is gone already, but a repair may have lost its lease.
  void erase_stale_timer(const DueKey& item) const {
    const std::string timer =
        lease_timer_key(item.expires, std::min(item.kind, DueKind::ended_lease), item.lease);
    context_.batch->erase(context_.batch->copy(view_of(timer)));
  }

  // Moving an unfinished lease's timer lets other timers run before its next keys.
  void sweep_lease(const DueKey& item, std::optional<LeaseRecord>* record) {
    LeaseRecord& lease = **record;
    const ShardTime now = context_.clock->now();
    if (lease.state == LeaseState::notifying) {
      report_revoked(item.lease, lease);
      lease.state = LeaseState::deleting;
      lease.timer = now;
    } else if (lease.loses_keys()) {
      const bool blocked = blocked_.contains(item.lease);
      if (item.kind == DueKind::emptied_lease && !blocked) return finish_emptied(record);
      lease.timer = blocked ? now + kLockedKeyRetryMs : now;
      context_.keys->recheck_timer(lease.timer);
    } else if (!lease.home) {
      lease.timer = now + kAskHomeAgainMs;
    } else if (lease.expires > now) {
      lease.timer = lease.expires;
    } else {
      GREY_MARK("lease: a lease expires");
      lease.state = LeaseState::ended;
      lease.timer = now;
    }
  }

  // A notification may be lost, and a repeated revoke still needs the list of shards.
  void finish_emptied(std::optional<LeaseRecord>* record) const {
    LeaseRecord& lease = **record;
    const ShardTime now = context_.clock->now();
    if (lease.state == LeaseState::ended || lease.expires <= now) return record->reset();
    lease.state = LeaseState::notifying;
    lease.timer = std::min(lease.expires, now + kNotifyAgainMs);
  }

  void report_revoked(const LeaseId& id, const LeaseRecord& lease) {
    GREY_MARK("lease: the sweep takes a revoke over");
    WireWriter writer(&revoked_);
    writer.raw({id.data(), id.size()});
    write_groups(lease.groups, &writer);
  }

  const ApplyContext& context_;
  const std::vector<DueKey>& due_;
  std::vector<StoredKey> stored_;  // by item
  LeaseEdits leases_;
  KeyspaceExpiry keyspaces_{context_};
  std::set<LeaseId> blocked_;
  std::string revoked_;
  uint64_t erased_ = 0;
};

}  // namespace

Status apply_sweep(const ApplyContext& context) {
  std::vector<DueKey> due;
  ShardTime stamp = 0;
  Status status = decode_sweep(context.command(), &stamp, &due);
  if (!status.ok()) return status;
  context.advance_clock(stamp);
  Sweep sweep(context, due);
  status = sweep.read();
  if (status.ok()) context.outcome->revision = sweep.run();
  return status;
}

std::vector<std::pair<uint32_t, LeaseId>> revoked_references(ByteView sweep_result) {
  std::vector<std::pair<uint32_t, LeaseId>> references;
  for (WireReader reader(sweep_result); reader.remaining() != 0;) {
    const LeaseId id = read_lease_id(&reader);
    for (const uint32_t group : read_groups(&reader)) references.emplace_back(group, id);
  }
  return references;
}

}  // namespace grey::kv

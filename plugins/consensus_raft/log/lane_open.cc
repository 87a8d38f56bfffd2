// A lane's beginning: what was found on the disk, and what must be made sure of before it counts.
#include <utility>

#include "grey/glue/mark.h"
#include "log/lane.h"
#include "log/lane_recovery.h"

namespace grey::raft {

Result<StoredLane> read_stored_lane(Host* host, const LaneOptions& options) {
  Result<Manifest> loaded = load_manifest(host->files(), options.folder);
  if (loaded.status().code == StatusCode::not_found) return StoredLane{};
  if (!loaded.ok()) return loaded.status();
  Manifest& manifest = loaded.value();
  if (manifest.lane != options.lane || manifest.segments.empty()) {
    return make_status(StatusCode::corruption, "a log manifest belongs to another lane");
  }
  Result<RecoveredLane> found =
      recover_lane(host->files(), query_interface<DataKeys>(host).get(), options.folder, manifest,
                   options.kept_bytes, options.doubt, options.kept_groups);
  if (!found.ok()) return found.status();
  return StoredLane{std::move(manifest), std::move(found).value()};
}

Result<std::unique_ptr<Lane>> Lane::open(Host* host, const LaneOptions& options) {
  return open(host, options, read_stored_lane(host, options));
}

Result<std::unique_ptr<Lane>> Lane::open(Host* host, const LaneOptions& options,
                                         Result<StoredLane> stored) {
  if (!stored.ok()) return stored.status();
  auto& [manifest, found] = stored.value();
  std::unique_ptr<Lane> lane(new Lane(host, options));
  const Status status =
      manifest ? lane->take_over(std::move(*manifest), std::move(found)) : lane->create();
  if (!status.ok()) return status;
  return lane;
}

std::unique_ptr<Lane> Lane::unusable(Host* host, const LaneOptions& options, Status why) {
  std::unique_ptr<Lane> lane(new Lane(host, options));
  lane->context_.failed = true;
  lane->failure_ = describe(why);
  return lane;
}

Status Lane::create() {
  SegmentKeeper& keeper = context_.keeper;
  if (!context_.options.may_create) {
    return make_status(StatusCode::corruption, "the manifest of a log lane is missing");
  }
  const Status status = keeper.create(context_.options.lane, context_.host->random()->next());
  if (!status.ok()) return status;
  LogEnd end{0, seed_crc(keeper.key()), 0};
  if (context_.options.lost) {
    context_.lost = context_.options.lost;
    context_.max_term = context_.lost->term.value() + 1;
    if (const Status marked = restart_after_damage(&end); !marked.ok()) return marked;
  }
  writer_.go_on_at(end);
  return tail_.open(writer_.synced(), 0);
}

Status Lane::take_over(Manifest manifest, RecoveredLane found) {
  damage_ = found.damage;
  context_.lost = found.lost;
  context_.max_term = found.max_term;
  for (auto& [number, recovered] : found.groups) {
    auto group = std::make_unique<LaneGroup>();
    group->number = number;
    group->problem = recovered.finish();
    group->state = recovered.state();
    group->runs = recovered.runs();
    group->last = recovered.last().index;
    group->restored.emplace(std::move(recovered.restored()));
    context_.groups.emplace(number, std::move(group));
  }
  Status status = context_.keeper.adopt(std::move(manifest), found.current, !damage_.empty());
  if (!status.ok()) return status;
  if (damage_.empty()) {
    status = write_again(found.last_batch, found.end.offset);
  } else {
    GREY_MARK("recovery: the log goes on behind damage, in a new segment");
    status = restart_after_damage(&found.end);
  }
  if (!status.ok()) return status;
  writer_.go_on_at(found.end);
  return tail_.open(writer_.synced(), found.tail_serial);
}

// What was read of the last batch may be in the page cache only: after a crash of the process
// alone on its way to the disk, after a failed sync not even that. Only a new write makes sure.
Status Lane::write_again(uint64_t offset, uint64_t end) {
  std::vector<uint8_t> bytes(end - offset);
  if (bytes.empty()) return ok_status();
  File* file = context_.keeper.current().file.get();
  uint64_t got = 0;
  if (const Status status = file->read(offset, bytes.data(), bytes.size(), &got); !status.ok()) {
    return status;
  }
  if (const Status status = file->write(offset, {bytes.data(), got}); !status.ok()) return status;
  return file->sync();
}

// Nothing may be written behind damage: the log goes on in a new segment, which also records where
// the old one ends and that the groups are damaged. Until that is durable, what tells of the damage
// stays where it is.
Status Lane::restart_after_damage(LogEnd* end) {
  SegmentKeeper& keeper = context_.keeper;
  GatheredBatch batch;
  put_segment_header(context_, {keeper.current().info.generation, end->offset, end->crc},
                     &batch.bytes);
  if (const Status synced = keeper.current().file->sync(); !synced.ok()) return synced;
  const Status prepared = keeper.prepare_blocking(batch_extent(batch.body_size()));
  if (!prepared.ok()) return prepared;
  const SegmentKey key = keeper.ready_key();
  const uint32_t crc = seal_batch(key, seed_crc(key), 0, context_.max_term, &batch.bytes);
  File* file = keeper.ready().file.get();
  if (const Status status = file->write(0, batch.bytes.view()); !status.ok()) return status;
  if (const Status status = file->sync(); !status.ok()) return status;
  *end = {align_batch(batch.bytes.size()), crc, 0};
  return keeper.set_aside();
}

}  // namespace grey::raft

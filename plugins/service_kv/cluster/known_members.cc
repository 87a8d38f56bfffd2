#include "cluster/known_members.h"

#include <utility>

#include "cluster/genesis_store.h"
#include "grey/glue/plugin.h"
#include "grey/glue/wire.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

constexpr uint8_t kMembersVersion = 1;

using Places = std::vector<std::pair<uint32_t, std::string>>;

Places places_of(const std::vector<ClusterMember>& members) {
  Places places;
  for (const ClusterMember& each : members) places.emplace_back(each.number, each.raft_address);
  return places;
}

}  // namespace

Status KnownMembers::load(Files* files, Saved* out) {
  std::vector<uint8_t> bytes;
  const Status status = load_small_file(files, kMembersPath, &bytes);
  if (!status.ok()) return status;
  WireReader reader({bytes.data(), bytes.size()});
  if (reader.number<uint8_t>() != kMembersVersion) return make_status(StatusCode::incompatible);
  out->revision = reader.number<uint64_t>();
  return reader.ok() ? decode_genesis_record(reader.rest(), &out->record)
                     : make_status(StatusCode::corruption);
}

Status KnownMembers::save(Files* files, const Saved& saved) {
  std::vector<uint8_t> bytes;
  WireWriter writer(&bytes);
  writer.number(kMembersVersion);
  writer.number(saved.revision);
  const std::vector<uint8_t> record = encode_genesis_record(saved.record);
  writer.raw({record.data(), record.size()});
  return save_small_file(files, kMembersPath, bytes);
}

// It reads first, or an older state might replace a newer one.
Async<> KnownMembers::maintain(Scope* scope, Uuid cluster_id, Recalled recalled) {
  Saved file;
  bool loaded = false;  // otherwise the file will be written anew
  const auto read = [&] { loaded = load(host_->files(), &file).ok(); };
  co_await on_worker(scope->loop(), host_->workers(), read);
  Places written;
  if (loaded && file.record.cluster_id == cluster_id && !scope->stopping()) {
    written = places_of(file.record.members);
    if (file.revision > wanted_.revision) {
      wanted_ = file;
      recalled(file.record.members);
    }
  }
  while (!scope->stopping()) {
    file = wanted_;
    const Places places = places_of(file.record.members);
    bool saved = false;
    if (file.revision != 0 && places != written) {
      const auto write = [&] { saved = save(host_->files(), file).ok(); };
      co_await on_worker(scope->loop(), host_->workers(), write);
    }
    if (saved) {
      written = places;
    } else {
      co_await scope->wait(&changed_);  // also after a failure, such as a full disk
    }
  }
}

void KnownMembers::remember(const Topology& topology) {
  if (topology.control->revision <= wanted_.revision) return;
  const ReplicaPlacement* replica = topology.control->groups[kControlGroup].on(topology.own_number);
  if (!replica) return;
  wanted_ = {topology.control->revision,
             topology.record_for(topology.own_number, replica->replica_id)};
  changed_.notify();
}

}  // namespace grey::kv

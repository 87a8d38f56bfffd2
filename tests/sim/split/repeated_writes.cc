#include "split/repeated_writes.h"

#include <string>

#include "grey/glue/mark.h"

namespace grey::sim {
namespace {

constexpr uint32_t kFirstRepeatingClient = 0xF000'0000;  // above the sessions of other clients
// Well within the shortest session retention.
constexpr uint64_t kRepeatWithinNs = 15 * testkit::kSecondNs;

}  // namespace

// A recovery may lose the first write, so nothing is checked while machines are lost.
void RepeatedWrites::write_to(uint32_t parent) {
  const kv::SlotRange slots = cluster_->map().slots(parent);
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  if (!daemon || slots.size() == 0 || cluster_->has_lost_machines()) return;
  Write write;
  write.sent_ns = cluster_->world().now_ns();
  write.request.kind = OpKind::put;
  write.request.value = write.request.serial = 1;
  std::string& key = write.request.key;
  while (key.empty() || !slots.contains(kv::slot_of(view_of(key)))) {
    key = "repeated-" + std::to_string(++keys_);
  }
  write.request.client = kFirstRepeatingClient + keys_;
  daemon->serve(write.request, [this, parent, write](const ClientAnswer& response) {
    if (response.kind != ClientAnswer::Kind::done) return;
    acknowledged_.emplace(parent, write)->second.revision = response.revision;
  });
}

void RepeatedWrites::repeat_writes_to(uint32_t parent) {
  while (const auto node = acknowledged_.extract(parent)) repeat(node.mapped());
}

void RepeatedWrites::repeat(const Write& write) {
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  if (!daemon) return;
  daemon->serve(write.request, [this, write](const ClientAnswer& response) {
    if (response.kind != ClientAnswer::Kind::done || cluster_->has_lost_machines() ||
        cluster_->world().now_ns() > write.sent_ns + kRepeatWithinNs) {
      return;
    }
    GREY_MARK("split: sim: a write is repeated at a child");
    if (response.revision == write.revision) return;
    cluster_->fail("written twice: " + write.request.key + " at revisions " +
                   std::to_string(write.revision) + " and " + std::to_string(response.revision));
  });
}

}  // namespace grey::sim

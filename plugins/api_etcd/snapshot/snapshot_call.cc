#include "snapshot/snapshot_call.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "grey/common/memory_hold.h"
#include "grey/kv_watch.h"
#include "snapshot/snapshot_file.h"

namespace grey::etcd {

namespace {

class SnapshotCall final : public RpcCall {
 public:
  using RpcCall::RpcCall;

  void received(std::string_view /*request*/) override { start(); }
  // The gateway's request may have an empty body.
  void input_ended() override { start(); }
  void writable() override { proceed(); }
  void tick() override {
    if (!file_) return;
    if (++idle_ticks_ > kMaxIdleTicks) {
      return finish(failure_.value_or(
          RpcStatus{GrpcCode::unavailable, "the client has not read the snapshot for a minute"}));
    }
    if (failure_ && !is_reading_ && !channel()->is_blocked()) read_page();
  }
  void drain() override { finish(server_stopping()); }

 private:
  // Of one endpoint. Each holds memory until its client has read it.
  static constexpr uint32_t kMaxSnapshots = 4;
  static constexpr uint32_t kMaxIdleTicks = 60;
  static constexpr uint64_t kPageBytes = 512 << 10;
  static constexpr uint64_t kMaxPageKeys = 4096;

  void closed() override {
    if (std::exchange(is_counted_, false)) --endpoint().snapshots;
    file_.reset();
    memory_.close();
  }

  // A snapshot counts only once its client has read the lowest key, which ordinary prefix grants do
  // not cover. The lists of leases of a flood would delay the running snapshots.
  void start() {
    if (std::exchange(has_started_, true)) return;
    if (endpoint().snapshots >= kMaxSnapshots) return finish(too_many_requests());
    constexpr std::string_view kLowestKey{"\0", 1};
    KvVersionedOperation probe = operation_of(KvVersionedVerb::range);
    probe.key = view_of(kLowestKey);
    probe.flags = kKvCountOnly;
    submit({&probe, 1}, KvConsistency::linearizable,
           [this](const KvVersionedResponse& response) { probed(response); });
  }

  // The list of leases fixes the revision, so it has every lease that a key can have.
  void probed(const KvVersionedResponse& response) {
    if (response.code != KvCode::ok) return finish(status_of(response.code, response.message));
    is_counted_ = true;
    if (++endpoint().snapshots > kMaxSnapshots) return finish(too_many_requests());
    const KvVersionedOperation list = operation_of(KvVersionedVerb::list_leases);
    submit(
        {&list, 1}, KvConsistency::linearizable,
        [this](const KvVersionedResponse& listed) { leases_listed(listed); }, kKvContinuesRead);
  }

  void leases_listed(const KvVersionedResponse& response) {
    if (response.code != KvCode::ok) return finish(status_of(response.code, response.message));
    const std::span leases(response.results->items, response.results->item_count);
    if (!leases.empty() && leases.front().version == 0) {
      return finish({GrpcCode::failed_precondition,
                     "the leader of the keyspace's shard runs a release without snapshots; "
                     "upgrade all nodes"});
    }
    memory_.open(setting().load->memory.get());
    if (!memory_.try_resize_first(SnapshotFile::memory_bytes(leases.size())))
      return finish(too_many_requests());
    status_ = response.status;
    file_.emplace(status_, leases);
    read_page();
  }

  // Any replica that has reached the revision has the same keys at it.
  void read_page() {
    constexpr std::string_view kNoEnd{"\0", 1};
    KvVersionedOperation range = operation_of(KvVersionedVerb::range);
    range.key = view_of(next_key_);
    range.end = view_of(kNoEnd);
    range.number = status_.revision;
    range.flags = kKvInParts;
    range.limit = page_keys_;
    is_reading_ = true;
    submit({&range, 1}, KvConsistency::stale, [this](const KvVersionedResponse& response) {
      is_reading_ = false;
      response.code == KvCode::ok ? page_read(*response.results) : page_failed(response);
    });
  }

  // Once the client has received a part, a failover or a rate limit only delays the rest.
  void page_failed(const KvVersionedResponse& response) {
    if (response.code == static_cast<KvCode>(kKvCompacted)) {
      return finish({GrpcCode::out_of_range,
                     "the keyspace was compacted past the snapshot's revision while it was being "
                     "sent; retry, or compact less often"});
    }
    const RpcStatus status = status_of(response.code, response.message);
    const bool may_pass = status.code == GrpcCode::unavailable || response.code == KvCode::busy;
    if (!may_pass || !has_sent_) return finish(status);
    failure_ = status;
    page_keys_ = std::max<uint64_t>(page_keys_ / 2, 1);
  }

  // Where the values grow, a page can be far too large for one event-loop iteration. The rest of it
  // is then read again.
  void page_read(const KvVersionedResult& result) {
    failure_.reset();
    uint64_t count = 0;
    uint64_t bytes = 1;
    for (; count < result.item_count && bytes < 2 * kPageBytes; ++count) {
      const KvVersionedItem& item = result.items[count];
      if (!add(item)) return;
      bytes += item.key.size + item.value.size;
    }
    if (count != 0) next_key_ = string_of(result.items[count - 1].key) + '\0';
    has_more_keys_ = result.more != 0 || count < result.item_count;
    page_keys_ =
        std::clamp<uint64_t>(count * kPageBytes / bytes, 1, std::min(4 * page_keys_, kMaxPageKeys));
    send_written();
    proceed();
  }

  bool add(const KvVersionedItem& item) {
    const SnapshotFile::Added added = file_->add(item);
    if (added == SnapshotFile::Added::too_much_data) {
      finish({GrpcCode::internal,
              "the keyspace is larger than its totals, as after a repair that has lost data; "
              "use greyctl snapshot create, then greyctl etcd keyspace restore"});
    } else if (added == SnapshotFile::Added::too_many_ended_leases) {
      finish({GrpcCode::unavailable, "many leases were ending at the snapshot's revision; retry"});
    }
    return added == SnapshotFile::Added::ok;
  }

  void proceed() {
    while (is_open() && file_ && !is_reading_ && !failure_ && !channel()->is_blocked()) {
      if (has_more_keys_) return read_page();
      const bool has_more = file_->write_rest();
      send_written();
      if (has_more || !is_open()) continue;
      const std::string checksum = file_->checksum();
      if (checksum.empty()) return finish({GrpcCode::internal, "OpenSSL cannot compute SHA-256"});
      send_blob(checksum, 0);
      finish();
    }
  }

  void send_written() {
    constexpr size_t kBlobBytes = 64 << 10;
    idle_ticks_ = 0;
    const std::string written = file_->take();
    const uint64_t remaining_bytes = file_->remaining_bytes();
    for (std::string_view rest = written; !rest.empty() && is_open();) {
      const std::string_view blob = rest.substr(0, kBlobBytes);
      rest.remove_prefix(blob.size());
      send_blob(blob, remaining_bytes + rest.size());
    }
  }

  void send_blob(std::string_view blob, uint64_t remaining_bytes) {
    std::string message = new_message(blob.size());
    MessageWriter<Message::snapshot_response> out(&message);
    if (!std::exchange(has_sent_, true)) write_header(&out, status_.revision, status_.term);
    out.integer("remaining_bytes", remaining_bytes);
    out.bytes("blob", blob);
    send(std::move(message));
  }

  MemoryHold memory_;
  KvKeyspaceStatus status_{};
  std::optional<SnapshotFile> file_;
  std::string next_key_;
  uint64_t page_keys_ = 1;
  uint32_t idle_ticks_ = 0;
  std::optional<RpcStatus> failure_;  // of the last read, which each tick repeats
  bool has_started_ = false;
  bool is_counted_ = false;
  bool is_reading_ = false;
  bool has_more_keys_ = true;
  bool has_sent_ = false;
};

}  // namespace

constexpr MakeCall kMakeSnapshot = make_call<SnapshotCall>;

}  // namespace grey::etcd

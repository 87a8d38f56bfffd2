// The size of the keys and values under some prefixes, in one replica. Each prefix is scanned once,
// page by page, and each batch then adds its difference. The figures are only in memory and never
// affect the outcome of an entry.
#ifndef GREY_SERVICE_KV_PREFIX_USAGE_H_
#define GREY_SERVICE_KV_PREFIX_USAGE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"
#include "shard/engine_calls.h"
#include "shard/machine_part.h"

namespace grey::kv {

// On the group's loop. An expired key counts until it is swept.
class PrefixUsage final : public MachinePart, private Task {
 public:
  // `measured` follows each measure() that has returned false.
  PrefixUsage(EngineCalls* engine, std::function<void()> measured);

  // A prefix that is tracked already keeps its figure.
  void track(const std::vector<std::string>& prefixes);
  // Nothing unless the prefix is tracked and has been scanned to its end.
  std::optional<uint64_t> bytes_of(std::string_view prefix) const;

  // Scans one page of an unfinished prefix, and then calls `done`, even after close().
  // False: no page can be scanned now, and `done` is not called.
  bool scan_page(std::function<void()> done);

  // Reads the sizes that a batch replaces. Call it before the batch is written, and write only
  // after true or the callback. The operations stay valid until batch_written() or invalidate().
  bool measure(std::span<const WriteOp> operations);
  void batch_written();
  // Starts all scans again: the data was replaced, or a batch has failed.
  void invalidate();
  void close() { retry_->cancel(); }

 private:
  // Keys are engine keys.
  struct Counter {
    std::string cursor;  // `bytes` covers the keys below it
    uint64_t bytes = 0;
    bool complete = false;
  };
  struct Change {
    std::string_view key;
    uint64_t old_bytes = 0;
    uint64_t new_bytes = 0;
  };
  enum class Stage : uint8_t { between_batches, measuring, writing };
  struct Page;
  struct SizeRead;

  void collect_changes(std::span<const WriteOp> operations);
  bool read_sizes();
  void size_read(size_t change, Status status, ByteView record);
  void run() noexcept override;  // continues read_sizes()
  void add_changes();
  void note_for_page(const Change& change);
  void page_read(const Page& page, Status status, std::span<const ScanItem> items, bool more);
  void restart_scans();

  EngineCalls* const engine_;
  const std::function<void()> measured_;
  Ref<Timer> retry_;
  std::map<std::string, Counter, std::less<>> counters_;  // by prefix, as an engine key

  Page* page_ = nullptr;  // in flight, and still wanted
  uint64_t next_page_ns_ = 0;

  Stage stage_ = Stage::between_batches;
  bool batch_misses_prefix_ = false;  // one was added after changes_ was collected
  std::vector<Change> changes_;       // of this batch, one per tracked key
  std::vector<size_t> unread_;        // indexes into changes_
  uint32_t reading_ = 0;
  bool read_failed_ = false;
  uint64_t busy_until_ns_ = 0;  // a busy engine is retried until then; 0: it was not busy
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_PREFIX_USAGE_H_

// An engine for the tests of greyd-plugin-check: the one in memory, which each flush writes into
// one file. With a `fault` it does one thing wrong.
#ifndef GREY_TESTS_WRONG_PLUGINS_KEPT_STORAGE_H_
#define GREY_TESTS_WRONG_PLUGINS_KEPT_STORAGE_H_

#include <cstdlib>
#include <functional>
#include <map>
#include <string>

#include "grey/glue/plugin.h"
#include "grey/storage.h"
#include "memory_storage.h"

namespace grey::kept {

inline constexpr StorageLimits kLimits{sizeof(StorageLimits), 0, 5000, 4 << 20};

// Everything on loop 0.
class KeptStorage final : public PluginBase {
 public:
  explicit KeptStorage(Host* host);

  Status start(ErrorText* error) noexcept override;
  void stop(Completion* done) noexcept override {
    if (has("trusts-start") && !started_) std::abort();
    done->complete(ok_status());
  }

  bool has(const char* fault) const { return fault_ == fault; }
  // Whether it puts its caller off, as it may: each second time, with "waits" instead of a fault.
  bool waits() { return has("waits") && (waited_ = !waited_); }
  Storage& inner() { return *inner_; }
  Loop* loop() { return host()->loop(0); }
  // As the engine in memory has it, with what it does not remember.
  PartitionState state_of(uint32_t partition);
  ByteView label_of(uint32_t partition);
  void set_label(uint32_t partition, ByteView label) { parts_[partition].label = string_of(label); }
  // The key that the partition's last batch of several ends with.
  const std::string& last_of_batch(uint32_t partition) { return parts_[partition].last_of_batch; }
  // A key of a refused batch that goes into the file all the same, or empty.
  const std::string& refused_key(uint32_t partition) { return parts_[partition].refused_key; }
  bool file_is_corrupt();
  // Writes all partitions into the file, and tells `done`.
  void save(std::function<void(Status)> done);

 private:
  class Face final : public InterfaceOf<Storage> {
   public:
    explicit Face(KeptStorage* owner) : InterfaceOf(owner), all_(*owner) {}

    void limits(StorageLimits* out) noexcept override;
    Status open_partition(uint32_t partition, PartitionState* state) noexcept override;
    Status try_write(const WriteBatch* batch) noexcept override;
    void submit_write(Loop* loop, const WriteBatch* batch, Completion* done) noexcept override;
    Status try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept override;
    void submit_get(Loop* loop, uint32_t partition, ByteView key,
                    ValueDone* done) noexcept override;
    void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override;
    Status open_view(uint32_t partition, StorageView** out) noexcept override;
    Status begin_import(uint32_t partition, uint64_t applied_index, uint64_t applied_term,
                        ByteView label, StorageImport** out) noexcept override;
    ByteView import_label(uint32_t partition) noexcept override;
    void submit_flush(Loop* loop, Completion* done) noexcept override;
    uint64_t durable_index(uint32_t partition) noexcept override;
    void submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept override;
    void statistics(StorageStatistics* out) noexcept override { all_.inner().statistics(out); }
    void submit_verify(Loop* loop, ErrorText* error, Completion* done) noexcept override {
      all_.inner().submit_verify(loop, error, done);
    }

   private:
    KeptStorage& all_;
  };

  // What the engine in memory does not know of a partition.
  struct Part {
    uint64_t generations = 0;  // before this start
    std::string label;         // of an import before this start
    uint64_t durable_index = 0;
    std::string last_of_batch;
    std::string refused_key;
  };

  std::string path() const { return home_ + "/all"; }
  Status read_file(std::string* image);
  bool take_in(ByteView image);
  Status write_file(const std::string& image);
  Status make_room();
  Status write(const WriteBatch& batch, bool submitted);
  // kept_partial.cc. Ok if the write goes on as usual.
  Status fail_midway(const WriteBatch& batch, bool submitted);
  void apply_first(const WriteBatch& batch, uint32_t count);
  Status append_to_journal(const WriteBatch& batch, uint32_t* written);
  void note(const WriteBatch& batch);

  Ref<memory::MemoryStorage> memory_;
  Ref<Storage> inner_;
  std::string fault_;
  std::string home_ = "kept";
  bool started_ = true;  // or there was nothing to read
  bool waited_ = false;
  std::map<uint32_t, Part> parts_;
  // For a fault: values by partition, which only single writes keep up to date.
  std::map<uint32_t, std::map<std::string, std::string, std::less<>>> caches_;
  uint64_t unsaved_bytes_ = 0;
  bool saving_ = false;
  bool full_ = false;
  Face face_;
};

}  // namespace grey::kept

#endif  // GREY_TESTS_WRONG_PLUGINS_KEPT_STORAGE_H_

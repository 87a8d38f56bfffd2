// Brings keys to a wanted state without touching the ones that have a lease.
#ifndef GREY_CLI_IMPORT_CONDITIONAL_WRITER_H_
#define GREY_CLI_IMPORT_CONDITIONAL_WRITER_H_

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "api.h"
#include "import/import_check.h"
#include "import/import_options.h"
#include "import/import_report.h"
#include "import/key_reader.h"
#include "import/record.h"

namespace greyctl {

struct ImportCounts {
  uint64_t added = 0;
  uint64_t changed = 0;
  uint64_t deleted = 0;
  uint64_t unchanged = 0;
  // Skipped keys:
  uint64_t leased = 0;
  uint64_t markers = 0;    // They reserve a namespace.
  uint64_t contended = 0;  // Other clients won every attempt.
};

// Reads a batch of keys, and writes those that differ on the condition that their revisions are
// unchanged. Attaching a lease changes the revision, and a retry cannot apply a write twice.
// Each key may be passed once. Methods throw Failure.
class ConditionalWriter {
 public:
  // `taken_ms` is the Unix time at which the records' TTLs were measured, or 0 if unknown.
  // With `check`, it writes nothing: it counts the writes, and passes them to that.
  ConditionalWriter(Api& api, const ImportOptions& options, ImportReport& report, uint64_t taken_ms,
                    ImportCheck* check = nullptr)
      : api_(api), options_(options), report_(report), taken_ms_(taken_ms), check_(check) {}

  void put(ImportRecord record);
  void erase(std::string key);
  // Returns when every key is counted.
  void flush();

  const ImportCounts& counts() const { return counts_; }
  // Whether a write had an unknown outcome.
  bool is_uncertain() const { return is_uncertain_; }

 private:
  struct Change {
    ImportRecord record;
    bool is_delete = false;
    std::string revision;  // When it was last read; empty if the key was missing.
    uint64_t live_ttl_ms = 0;
    uint64_t live_bytes = 0;
    bool may_be_applied = false;
    int conflicts = 0;
  };
  using Changes = std::span<Change* const>;
  enum class Outcome { applied, conflict, refused, skipped };

  void enqueue(ImportRecord record, bool is_delete);
  void settle(Changes changes);
  void read(Changes changes, const std::function<void(Change*, const KeyState&)>& visit);
  bool needs_write(Change* change, const KeyState& state);
  bool is_equal(const ImportRecord& record, const KeyState& state) const;
  void drop_leased(std::vector<Change*>* changes);
  void plan(Changes changes);
  void reject_oversized(const std::string& problem);
  void write(Changes changes);
  Outcome attempt(Changes changes);
  HttpRequest request_for(Changes changes) const;
  void count_applied(const Change& change);

  Api& api_;
  const ImportOptions& options_;
  ImportReport& report_;
  const uint64_t taken_ms_;
  ImportCheck* const check_;
  std::vector<Change> pending_;
  size_t pending_bytes_ = 0;
  ImportCounts counts_;
  bool is_uncertain_ = false;
};

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_CONDITIONAL_WRITER_H_

// Writes imported records to the cluster, with several batches in flight.
#ifndef GREY_CLI_IMPORT_IMPORT_PIPELINE_H_
#define GREY_CLI_IMPORT_IMPORT_PIPELINE_H_

#include <cstdint>
#include <deque>
#include <exception>
#include <memory>
#include <vector>

#include "api.h"
#include "import/record.h"

namespace greyctl {

// Of two records with the same key, the later one wins. add() and flush() throw the Failure of the
// earliest batch that has failed, after which the pipeline only reports its state.
class ImportPipeline {
 public:
  static constexpr size_t kBatchesInFlight = 4;

  // `skip`, if set, takes the records that the cluster rejects for their size, in order.
  ImportPipeline(Api& api, InvalidRecordSink skip);
  ~ImportPipeline();
  ImportPipeline(const ImportPipeline&) = delete;
  ImportPipeline& operator=(const ImportPipeline&) = delete;

  void add(ImportRecord record);
  // Returns when the cluster has acknowledged every record.
  void flush();

  // As in BatchWriter. All records before first_pending() are acknowledged.
  uint64_t written() const { return written_; }
  uint64_t detached() const { return detached_; }
  bool is_uncertain() const { return is_uncertain_; }
  const ImportRecord* first_pending() const { return first_pending_; }

 private:
  struct Lane;
  struct Sizes {
    size_t key = 0;
    size_t value = 0;
  };

  void send();
  void add_lane(const Api& original);
  void finish_oldest();
  std::exception_ptr await_oldest();

  Api& api_;
  const InvalidRecordSink skip_;
  std::vector<std::unique_ptr<Lane>> lanes_;
  std::vector<Lane*> idle_;
  std::deque<Lane*> in_flight_;  // in the order of the input
  std::vector<ImportRecord> gathered_;
  size_t gathered_bytes_ = 0;
  Sizes largest_sent_;
  uint64_t written_ = 0;
  uint64_t detached_ = 0;
  bool is_uncertain_ = false;
  const ImportRecord* first_pending_ = nullptr;
};

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_IMPORT_PIPELINE_H_

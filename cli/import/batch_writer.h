// Writes imported records to the cluster in batches.
#ifndef GREY_CLI_IMPORT_BATCH_WRITER_H_
#define GREY_CLI_IMPORT_BATCH_WRITER_H_

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "api.h"
#include "import/record.h"

namespace greyctl {

// Appends the JSON fields of a put, without braces.
void append_put_fields(const ImportRecord& record, std::string* body);
// An unconditional PUT of the record.
HttpRequest put_request(const Api& api, const ImportRecord& record);

// Writes one batch at a time. Retries transient errors; of two records with the same key, the later
// one wins. write() throws Failure, after which the writer only reports its state.
// A key stays attached to its lease if the record has that lease's TTL.
class BatchWriter {
 public:
  // `skip`, if set, takes the records that the cluster rejects for their size.
  BatchWriter(Api& api, InvalidRecordSink skip) : api_(api), skip_(std::move(skip)) {}

  struct Counts {
    uint64_t written = 0;  // Acknowledged records.
    // Leased keys that got a plain TTL, because their values are too large for a transaction.
    uint64_t detached = 0;
  };

  // Returns when the cluster has acknowledged every record.
  void write(std::vector<ImportRecord> records);

  // Since the last call.
  Counts take_counts() { return std::exchange(counts_, {}); }
  // Whether records that are not acknowledged may have been written.
  bool is_uncertain() const { return uncertain_records_ > 0; }
  // The first record that is not acknowledged, or null.
  const ImportRecord* first_pending() const { return pending_.empty() ? nullptr : &pending_[0]; }

 private:
  HttpResponse call(const HttpRequest& request, size_t count);
  void find_leased_keys();
  bool send_keeping_lease(const ImportRecord& record);
  bool send_plain(const ImportRecord& record);
  void send_single();
  void send_batch(size_t count);

  Api& api_;
  const InvalidRecordSink skip_;
  std::vector<ImportRecord> pending_;
  std::set<std::string> leased_;  // Keys of `pending_` that must keep their TTL or lease.
  size_t batch_records_ = SIZE_MAX;
  bool is_bulk_ = true;  // Nodes before version 0.5.0 reject that parameter.
  Counts counts_;
  size_t uncertain_records_ = 0;  // Length of the part of `pending_` that may be written.
};

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_BATCH_WRITER_H_

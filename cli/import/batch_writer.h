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

// Holds at most one batch. Retries transient errors; of two records with the same key, the later
// one wins. add() and flush() throw Failure, after which the writer only reports its state.
// A key stays attached to its lease if the record has that lease's TTL.
class BatchWriter {
 public:
  // `skip`, if set, takes the records that the cluster rejects for their size.
  BatchWriter(Api& api, InvalidRecordSink skip) : api_(api), skip_(std::move(skip)) {}

  void add(ImportRecord record);
  // Returns when the cluster has acknowledged every record.
  void flush();

  // The number of acknowledged records.
  uint64_t written() const { return written_; }
  // Leased keys that got a plain TTL, because their values are too large for a transaction.
  uint64_t detached() const { return detached_; }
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
  size_t batch_records_ = 4000;
  size_t pending_bytes_ = 0;
  uint64_t written_ = 0;
  uint64_t detached_ = 0;
  size_t uncertain_records_ = 0;  // Length of the part of `pending_` that may be written.
};

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_BATCH_WRITER_H_

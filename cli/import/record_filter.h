// Selects, renames and checks the records of kv import.
#ifndef GREY_CLI_IMPORT_RECORD_FILTER_H_
#define GREY_CLI_IMPORT_RECORD_FILTER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "api.h"
#include "import/import_options.h"
#include "import/import_report.h"
#include "import/record.h"

namespace greyctl {

class RecordFilter {
 public:
  // `api` is null if the import must not contact a cluster.
  RecordFilter(const ImportOptions& options, ImportReport& report, Api* api)
      : options_(options), report_(report), api_(api) {}

  // Whether to import the record, which then has its destination key. Throws SourceError for a key
  // that the cluster reserves.
  bool admit(ImportRecord* record);
  // Reports what admit() has left out or altered.
  void finish();

  // The records that a dry run has admitted although they exceed a default limit.
  uint64_t oversized() const { return oversized_; }

 private:
  bool check_default_limits(const ImportRecord& record);
  bool admit_reserved(ImportRecord* record);
  void check_new_name(const ImportRecord& record, bool is_renamed);
  bool cluster_reserves(const std::string& key);

  const ImportOptions& options_;
  ImportReport& report_;
  Api* api_;
  std::optional<bool> has_real_limits_;
  std::optional<bool> cluster_reserves_;
  std::map<std::string, bool> new_names_;  // Whether each is that of a renamed key.
  uint64_t renamed_keys_ = 0;
  uint64_t lock_keys_ = 0;
  uint64_t keyspace_keys_ = 0;
  uint64_t markers_ = 0;
  uint64_t empty_keys_ = 0;
  uint64_t shortened_ttls_ = 0;
  uint64_t oversized_ = 0;
};

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_RECORD_FILTER_H_

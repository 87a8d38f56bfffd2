// Holds any number of import records in bounded memory, and returns them by key.
#ifndef GREY_CLI_IMPORT_SORTED_RECORDS_H_
#define GREY_CLI_IMPORT_SORTED_RECORDS_H_

#include <memory>

#include "chain/external_sort.h"
#include "import/record.h"

namespace greyctl {

// Methods throw Failure if a temporary file fails.
class SortedRecords {
 public:
  explicit SortedRecords(const ScratchFactory& make_scratch);

  void add(const ImportRecord& record);
  // Passes on the last record of each key, in ascending order. It can be repeated.
  void for_each(const RecordSink& sink);

 private:
  ImportRecord decode(std::string key, std::string_view fields);

  const ScratchFactory make_scratch_;
  ExternalSort sort_;
  std::shared_ptr<Scratch> large_values_;  // The sort takes only small records.
};

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_SORTED_RECORDS_H_

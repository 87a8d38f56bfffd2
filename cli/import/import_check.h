// Finds out, without writing, whether the cluster would accept every write of a staged import.
#ifndef GREY_CLI_IMPORT_IMPORT_CHECK_H_
#define GREY_CLI_IMPORT_IMPORT_CHECK_H_

#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <vector>

#include "context.h"
#include "import/capacity.h"
#include "import/import_report.h"
#include "import/record.h"

namespace greyctl {

// Pass it the writes in their order. Methods throw Failure if one would be refused.
class ImportCheck {
 public:
  explicit ImportCheck(Context& context) : context_(context) {}

  void require_permission(const ImportRecord& record);
  // Why the value is too large, or "".
  std::string size_problem(const ImportRecord& record);
  // `replaced_bytes` is the size of the key and its present value, or 0 if it is missing.
  void add_put(const ImportRecord& record, uint64_t replaced_bytes);
  // Checks the puts against disk space and quotas.
  void finish(ImportReport& report);

 private:
  void load_capacity();

  Context& context_;
  // Both are fetched at their first use: an import without changes needs no write permission.
  std::optional<std::vector<std::string>> writable_prefixes_;
  std::optional<boost::json::value> capacity_;
  uint64_t max_value_bytes_ = UINT64_MAX;
  std::vector<std::string> quota_prefixes_;
  CapacityDemand demand_;
};

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_IMPORT_CHECK_H_

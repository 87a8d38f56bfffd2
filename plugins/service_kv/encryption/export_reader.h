// The action encryption/decrypt, which reads a replica's copy in the quarantine directory. Only the
// node that wrote the file has its key.
#ifndef GREY_SERVICE_KV_ENCRYPTION_EXPORT_READER_H_
#define GREY_SERVICE_KV_ENCRYPTION_EXPORT_READER_H_

#include "admin/cluster_arguments.h"
#include "admin/dispatcher.h"
#include "grey/encryption.h"
#include "runtime/component.h"

namespace grey::kv {

// The response to the action. `keys` may be null. Blocks.
Document read_export_page(Files* files, DataKeys* keys, const action::DecryptExport& arguments);

// On loop 0. Reads one page at a time.
class ExportReader final : public JobComponent {
 public:
  explicit ExportReader(Host* host) : JobComponent(host->loop(0)), host_(host) {}

  void add_actions(ActionDispatcher* actions);

 private:
  Async<Document> read(const action::DecryptExport& arguments);

  Host* const host_;
  bool is_reading_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ENCRYPTION_EXPORT_READER_H_

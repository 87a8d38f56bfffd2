// Wires up the components behind the documents cluster/stats and cluster/diagnostics.
#ifndef GREY_SERVICE_KV_DIAGNOSTICS_DIAGNOSTICS_H_
#define GREY_SERVICE_KV_DIAGNOSTICS_DIAGNOSTICS_H_

#include "admin/document_table.h"
#include "backup/last_backup.h"
#include "cluster/gatherer.h"
#include "runtime/component.h"
#include "sampling/request_sampler.h"

namespace grey::kv {

// All borrowed.
struct DiagnosticsInputs {
  RouterShared* shared;
  Gatherer* gatherer;
  Membership* membership;  // may be null
  const LastBackup* last_backup;
  const std::vector<RequestSampler>* samplers;  // by loop
  std::function<ReadableKeys(const Presented&)> readable_keys;
};

void add_diagnostics(const DiagnosticsInputs& inputs, Components* components,
                     DocumentTable* documents);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DIAGNOSTICS_DIAGNOSTICS_H_

// Serves grey/kv_keyspace_probe.h.
#ifndef GREY_SERVICE_KV_ACCESS_KEYSPACE_PROBE_H_
#define GREY_SERVICE_KV_ACCESS_KEYSPACE_PROBE_H_

#include "access/client_context.h"
#include "grey/kv_keyspace_probe.h"

namespace grey::kv {

// On the client's loop.
void probe_keyspace(ClientContext* client, const KvProbeRequest& request, KvProbeDone* done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_KEYSPACE_PROBE_H_

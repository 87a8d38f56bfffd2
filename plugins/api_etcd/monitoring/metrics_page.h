// /metrics: those of etcd's series that have a meaning for one keyspace (docs/etcd.md).
#ifndef GREY_PLUGINS_API_ETCD_MONITORING_METRICS_PAGE_H_
#define GREY_PLUGINS_API_ETCD_MONITORING_METRICS_PAGE_H_

#include "calls/page.h"
#include "endpoint.h"
#include "grey/kv_keyspace_probe.h"

namespace grey::etcd {

// It leaves out the series whose values are unknown.
Page metrics_page(Endpoint* endpoint, const KvKeyspaceReport& report, uint64_t now_ns);

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_MONITORING_METRICS_PAGE_H_

// The base of calls that report the keyspace's condition. They read it for each response, because
// another node may have reported a higher term or revision than this one has seen.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_PROBE_CALL_H_
#define GREY_PLUGINS_API_ETCD_CALLS_PROBE_CALL_H_

#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "calls/rpc_call.h"
#include "grey/kv_keyspace_probe.h"

namespace grey::etcd {

inline bool has_fact(const KvKeyspaceReport& report, KvKeyspaceFact fact) {
  return (report.facts & fact) != 0;
}
inline std::span<const KvClusterMember> members_of(const KvKeyspaceReport& report) {
  return {report.members, report.member_count};
}
// The keyspace's keys, values and history, uncompressed.
uint64_t database_bytes(const KvKeyspaceStatus& status);

// An alarm lasts as long as its cause, and belongs to the node that reports it.
struct Alarm {
  uint32_t type;
  std::string_view name;
};
std::vector<Alarm> alarms_of(const KvKeyspaceReport& report);

class ProbeCall : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 protected:
  enum class Quorum : uint8_t {
    unused,
    preferred,  // after a short wait, the node's own state suffices
    awaited,    // for most of the call's time
  };
  using Reported = std::function<void(const KvKeyspaceReport&)>;

  // `flags` are KvProbeFlag. `done` runs only if the call is still open.
  void probe(Quorum quorum, uint32_t flags, Reported done);

  // It leaves out a term or a revision that may be lower than an earlier response's.
  template <Message kResponse>
  void write_header_of(const KvKeyspaceReport& report, MessageWriter<kResponse>* response,
                       bool has_revision = true) {
    const Endpoint::Ids ids = endpoint().ids();
    MessageWriter<Message::header> header(response, "header");
    header.integer("cluster_id", ids.cluster);
    header.integer("member_id", ids.member);
    if (report.read_code != KvCode::ok || has_fact(report, kKvUnsettled)) return;
    if (has_revision && has_fact(report, kKvHasTotals))
      header.integer("revision", endpoint().raise_revision(report.status.revision));
    header.integer("raft_term", endpoint().raise_term(report.status.term));
  }

 private:
  struct Pending;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_PROBE_CALL_H_

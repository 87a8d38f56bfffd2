#include "locks/candidate_call.h"

#include <string>
#include <utility>

namespace grey::etcd {

void CandidateCall::with_lease(int64_t lease, std::string_view value, WithLease next) {
  constexpr int64_t kSessionTtlMs = 60'000;
  if (lease != 0) return next(lease, value);
  if (!enqueue(value.size())) return;
  KvVersionedOperation grant = operation_of(KvVersionedVerb::grant);
  grant.number = kSessionTtlMs;
  submit({&grant, 1}, KvConsistency::linearizable,
         [this, kept = std::string(value),
          next = std::move(next)](const KvVersionedResponse& response) {
           dequeue(kept.size());
           if (!has_failed(response)) next(response.results->lease, kept);
         });
}

bool CandidateCall::has_failed(const KvVersionedResponse& response) {
  if (response.code == KvCode::ok) return false;
  RpcStatus status = status_of(response.code, response.message);
  // As in etcd, where these services are clients of their own server and lose its code.
  if (status.code == GrpcCode::not_found) status.code = GrpcCode::unknown;
  finish(status);
  return true;
}

void CandidateCall::respond_with_header(const KvKeyspaceStatus& status) {
  endpoint().note_write(setting().loop->now_ns());
  std::string message = new_message();
  MessageWriter<Message::header_response> out(&message);
  write_header(&out, status.revision, status.term);
  respond(std::move(message));
}

void CandidateCall::send_leader(const KvVersionedItem& item, int64_t revision, uint64_t term) {
  std::string message = new_message(item.key.size + item.value.size);
  MessageWriter<Message::leader_response> out(&message);
  write_header(&out, revision, term);
  {
    MessageWriter<Message::key_value> kv(&out, "kv");
    write_item(item, &kv);
  }
  send(std::move(message));
}

}  // namespace grey::etcd

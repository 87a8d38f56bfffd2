#include "access/lease_requests.h"

#include <algorithm>
#include <span>

#include "access/admission.h"
#include "lease/lease_job.h"

namespace grey::kv {
namespace {

OwnerCheck make_owner_check(ClientContext* client) {
  return [client, alive = Ref<Object>::share(client->owner)](std::string_view owner) {
    client->authorizer.update();
    return client->authorizer.allow_lease_of(owner) ? std::nullopt
                                                    : std::optional(client->denial());
  };
}

using AdmittedLease = AdmittedRequest<KvLeaseDone, KvLeaseResponse>;

void serve_lease(ClientContext* client, const LeaseRequest& request, AdmittedLease* done) {
  if (std::optional<Denial> denial =
          done->admit(client, {.uses = {&kLeaseUse, 1}, .keeps_lease = request.has_priority()})) {
    return post(client->loop, [denial = std::move(*denial), done] {
      refuse_lease_request(denial.code, denial.message.c_str(), done);
    });
  }
  const Authorizer& authorizer = client->authorizer;
  const Principal& principal = authorizer.principal();
  const bool only_own = authorizer.mode() == KvAccessMode::enforced && !principal.admin;
  start_lease_job(client->service->shared, client->router(), request,
                  {principal.identity, only_own, make_owner_check(client)}, done);
}

}  // namespace

void submit_lease_request(ClientContext* client, const KvLeaseRequest& request,
                          const KvSession& session, KvLeaseDone* done) {
  LeaseRequest copy(request, session);
  copy.deadline_ns = client->deadline_of(request.deadline_ns);
  auto* admitted = new AdmittedLease(client, RequestKind::lease, done);
  if (!client->must_wait(false)) return serve_lease(client, copy, admitted);
  client->hold(copy.deadline_ns, [client, copy, admitted] { serve_lease(client, copy, admitted); });
}

OwnerCheck owner_check_for(ClientContext* client, const KvTxnRequest& request) {
  const auto has_lease = [](const KvTxnOperation& each) {
    return lease_id_at(each.lease) != kNoLease;
  };
  const bool needed =
      std::ranges::any_of(std::span(request.then_operations, request.then_count), has_lease) ||
      std::ranges::any_of(std::span(request.else_operations, request.else_count), has_lease);
  return needed ? make_owner_check(client) : nullptr;
}

}  // namespace grey::kv

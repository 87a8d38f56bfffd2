#include "leased_put.h"

#include <algorithm>
#include <utility>

#include "grey/glue/plugin.h"

namespace grey::http {
namespace {

void respond_to_put(KvDone* done, KvCode code, const std::string& message, uint64_t revision = 0) {
  KvResponse response = {};
  response.struct_size = sizeof(response);
  response.code = code;
  response.revision = revision;
  response.message = message.c_str();
  done->done(&response);
}

// Translates the transaction's response, and then deletes itself.
class LeasedPutDone final : public KvTransactionDone {
 public:
  LeasedPutDone(const LeaseId& lease, bool puts_if_held, KvDone* done)
      : lease_(lease), puts_if_held_(puts_if_held), done_(done) {}

  void done(const KvTxnResponse* response) noexcept override {
    const bool ran = response->code == KvCode::ok;
    const uint64_t revision = ran && response->result_count > 0 ? response->results->revision : 0;
    if (!ran && response->code != KvCode::condition_failed) {
      respond_to_put(done_, response->code, response->message);
    } else if (ran && (response->held != 0) != puts_if_held_) {
      respond_to_put(done_, KvCode::condition_failed, kConditionFailed, revision);
    } else if (!ran || response->aborted != 0) {
      respond_to_put(done_, KvCode::condition_failed, lease_ended_message(lease_));
    } else {
      respond_to_put(done_, KvCode::ok, "", revision);
    }
    delete this;
  }

 private:
  const LeaseId lease_;
  const bool puts_if_held_;
  KvDone* const done_;
};

// For none_of, the opposite of the condition.
KvCompare compare_for(const KvRequest& put) {
  KvCompare compare{KvCompareKind::revision_is, 0, put.revision, put.key, {}};
  if (put.condition == KvCondition::exists) compare.kind = KvCompareKind::exists;
  if (put.condition == KvCondition::missing) compare.kind = KvCompareKind::missing;
  if (put.condition == KvCondition::none_of) compare.revision = *put.revisions;
  return compare;
}

KvTxnOptions options_for(const KvRequest& put) {
  KvTxnOptions options = {};
  options.struct_size = sizeof(options);
  options.abort_on_error = 1;
  options.has_session = put.has_session;
  std::ranges::copy(put.session_id, options.session_id);
  options.serial = put.serial;
  return options;
}

}  // namespace

void submit_leased_put(KvTransactions* txns, Loop* loop, const KvRequest& put, const LeaseId& lease,
                       KvDone* done) {
  const auto refuse = [loop, done](KvCode code, const std::string& message) {
    post(loop, [done, code, message] { respond_to_put(done, code, message); });
  };
  if (!txns) return refuse(KvCode::not_implemented, "this service does not support leases");
  if (put.revision_count > 1) {
    return refuse(KvCode::not_implemented,
                  "a put with a lease supports only * or one ETag as its condition; use POST "
                  "/v1/txn for more");
  }
  if (is_null_lease(lease)) return refuse(KvCode::condition_failed, lease_ended_message(lease));

  KvTxnOperation write{KvTxnVerb::put, 0, 0, {}, put.key, put.value};
  std::ranges::copy(lease, write.lease);
  // It always fails, and reports the key's revision. A get would need read permission.
  const KvTxnOperation probe{KvTxnVerb::put, kOnlyIfMissing | kOnlyIfPresent, 0, {}, put.key, {}};
  const KvCompare compare = compare_for(put);
  const bool puts_if_held = put.condition != KvCondition::none_of;

  KvTxnRequest request = {};
  request.struct_size = sizeof(request);
  request.deadline_ns = put.deadline_ns;
  request.compares = &compare;
  request.then_operations = puts_if_held ? &write : &probe;
  request.else_operations = puts_if_held ? &probe : &write;
  request.then_count = 1;
  request.compare_count = request.else_count = put.condition == KvCondition::none ? 0 : 1;
  const KvTxnOptions options = options_for(put);
  txns->submit(loop, &request, &options, new LeasedPutDone(lease, puts_if_held, done));
}

}  // namespace grey::http

#include "calls/cluster_calls.h"

#include <utility>

#include "grey/certificate.h"
#include "grey/common/client_identity.h"
#include "member_directory.h"

namespace grey::etcd {

namespace {

// A call that the plugin serves without the keyspace's shard.
class LocalCall : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 protected:
  // Otherwise it finishes the call.
  bool may_connect(KvCaller* caller, const char* operation) {
    const std::optional<Denial> denial =
        check_permission(caller, KvPermission::connect, operation, true);
    if (denial) finish(status_of(denial->code, denial->message.c_str()));
    return !denial;
  }

  void respond_with_header() {
    std::string message = new_message();
    MessageWriter<Message::header_response> out(&message);
    write_header(&out, 0);
    respond(std::move(message));
  }
};

// Like etcd 3.5, it needs no credentials: clients discover the members before they authenticate.
class MemberListCall final : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 private:
  void serve(std::string_view /*request*/) override {
    if (endpoint().ids().member == 0) return finish(no_leader());
    const bool is_encrypted = bool{query_interface<EncryptedStream>(channel()->connection())};
    const std::string scheme = is_encrypted ? "https://" : "http://";
    std::string message = new_message();
    MessageWriter<Message::member_list_response> out(&message);
    write_header(&out, 0);
    for (const MemberDirectory::Member& each : endpoint().members->members(endpoint().keyspace)) {
      MessageWriter<Message::member> member(&out, "members");
      member.integer("ID", endpoint().member_id(each.number));
      member.bytes("name", each.node_id);
      member.bytes("peerURLs", scheme + each.peer_address);
      member.bytes("clientURLs", scheme + each.address);
    }
    respond(std::move(message));
  }
};

class StatusCall final : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 private:
  void serve(std::string_view /*request*/) override {
    const KvVersionedOperation read = operation_of(KvVersionedVerb::status);
    submit({&read, 1}, local_consistency(), [this](const KvVersionedResponse& response) {
      if (response.code != KvCode::ok) return finish(status_of(response.code, response.message));
      const KvKeyspaceStatus& status = response.status;
      std::string message = new_message();
      MessageWriter<Message::status_response> out(&message);
      write_header(&out, status.revision, status.term);
      out.bytes("version", kEtcdVersion);
      // Tools divide by the size.
      const uint64_t bytes = std::max<uint64_t>(status.bytes + status.history_bytes, 1);
      out.integer("dbSize", bytes);
      if (response.leader != 0) out.integer("leader", endpoint().member_id(response.leader));
      out.integer("raftIndex", status.revision);
      out.integer("raftTerm", endpoint().raise_term(status.term));
      out.integer("raftAppliedIndex", status.revision);
      out.integer("dbSizeInUse", bytes);
      respond(std::move(message));
    });
  }
};

// There are never any: a keyspace takes writes again as soon as it is below its quota.
class AlarmCall final : public LocalCall {
 public:
  using LocalCall::LocalCall;

 private:
  void serve(std::string_view request) override {
    constexpr int64_t kActivate = 1;
    const MessageView<Message::alarm_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    if (view.integer("action") == kActivate) {
      return finish(
          {GrpcCode::unimplemented, "Grey has no alarms to raise; use greyctl quota set"});
    }
    if (may_connect(setting().caller.rights.get(), "etcd alarm")) respond_with_header();
  }
};

class DefragmentCall final : public LocalCall {
 public:
  using LocalCall::LocalCall;

 private:
  void serve(std::string_view /*request*/) override {
    if (may_connect(setting().caller.rights.get(), "etcd defragment")) respond_with_header();
  }
};

// The token that it returns is the secret itself, so every node accepts it and nothing is stored.
class AuthenticateCall final : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::authenticate_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    const Ref<KvCaller> caller = sign_in(endpoint().access, channel()->connection(),
                                         Token{view.bytes("password"), view.bytes("name")});
    const std::optional<Denial> denial =
        check_permission(caller.get(), KvPermission::connect, "etcd authenticate", true);
    if (denial && denial->code == KvCode::starting)
      return finish(status_of(denial->code, denial->message.c_str()));
    const bool is_known = caller->identity() != std::string_view(kUnknownIdentity);
    // A valid token is accepted before access control is enforced, so that clients can prepare.
    if (!is_known && caller->mode() != KvAccessMode::enforced)
      return finish(etcd_error(GrpcCode::failed_precondition, "authentication is not enabled"));
    if (denial || view.bytes("name").empty())
      return finish(invalid_request("authentication failed, invalid user ID or password"));
    std::string message = new_message();
    MessageWriter<Message::authenticate_response> out(&message);
    write_header(&out, 0);
    out.bytes("token", view.bytes("password"));
    respond(std::move(message));
  }
};

// A read of the keyspace shows whether its shard serves. A client that may not read gets the
// readiness of the whole cluster instead.
class HealthCall final : public UnaryCall, private KvDocumentDone {
 public:
  using UnaryCall::UnaryCall;

 private:
  void serve(std::string_view /*request*/) override {
    KvCaller* caller = setting().caller.rights.get();
    if (caller->mode() != KvAccessMode::off) {
      self_ = shared_from_this();
      ++setting().load->requests;
      return query_interface<KvService>(caller)->document(setting().loop, "readyz", this);
    }
    const KvVersionedOperation read = operation_of(KvVersionedVerb::status);
    submit({&read, 1}, KvConsistency::linearizable, [this](const KvVersionedResponse& response) {
      finish(status_of(response.code, response.message));
    });
  }

  void done(uint32_t http_status, ByteView /*json*/) noexcept override {
    const std::shared_ptr<RpcCall> self = std::move(self_);
    --setting().load->requests;
    finish(http_status == 200 ? RpcStatus{} : no_leader());
  }

  std::shared_ptr<RpcCall> self_;  // while the document is requested
};

}  // namespace

constexpr MakeCall kMakeMemberList = make_call<MemberListCall>;
constexpr MakeCall kMakeStatus = make_call<StatusCall>;
constexpr MakeCall kMakeAlarm = make_call<AlarmCall>;
constexpr MakeCall kMakeDefragment = make_call<DefragmentCall>;
constexpr MakeCall kMakeAuthenticate = make_call<AuthenticateCall>;
constexpr MakeCall kMakeHealthCheck = make_call<HealthCall>;

}  // namespace grey::etcd

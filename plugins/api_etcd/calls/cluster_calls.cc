#include "calls/cluster_calls.h"

#include <utility>

#include "calls/probe_call.h"
#include "grey/certificate.h"
#include "grey/common/client_identity.h"
#include "grey/glue/sign_in.h"
#include "member_directory.h"

namespace grey::etcd {

namespace {

class ClusterCall : public ProbeCall {
 public:
  using ProbeCall::ProbeCall;

 protected:
  // Finishes the call if the probe is refused, or misses a quorum that it has waited for.
  void prepare_response(Quorum quorum, uint32_t flags, Reported write) {
    probe(quorum, flags | kKvProbeCreates,
          [this, quorum, write = std::move(write)](const KvKeyspaceReport& report) {
            if (report.code != KvCode::ok) return finish(status_of(report.code, report.message));
            if (quorum == Quorum::awaited && !has_fact(report, kKvConfirmed))
              return finish(no_leader());
            write(report);
          });
  }
};

// Like etcd 3.5, it needs no credentials: clients discover the members before they authenticate.
class MemberListCall final : public ClusterCall {
 public:
  using ClusterCall::ClusterCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::member_list_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    if (endpoint().ids().member == 0) return finish(no_leader());
    scheme_ = query_interface<EncryptedStream>(channel()->connection()) ? "https://" : "http://";
    prepare_response(view.flag("linearizable") ? Quorum::awaited : Quorum::preferred, 0,
                     [this](const KvKeyspaceReport& report) { list(report); });
  }

  void list(const KvKeyspaceReport& report) {
    std::string message = new_message();
    MessageWriter<Message::member_list_response> out(&message);
    write_header_of(report, &out, false);
    for (const auto& each : endpoint().members->members(endpoint().keyspace, members_of(report))) {
      MessageWriter<Message::member> member(&out, "members");
      member.integer("ID", endpoint().member_id(each.number));
      member.bytes("name", each.node_id);
      member.bytes("peerURLs", scheme_ + each.peer_address);
      if (!each.address.empty()) member.bytes("clientURLs", scheme_ + each.address);
    }
    respond(std::move(message));
  }

  const char* scheme_ = "";
};

class StatusCall final : public ClusterCall {
 public:
  using ClusterCall::ClusterCall;

 private:
  void serve(std::string_view /*request*/) override {
    prepare_response(Quorum::preferred, kKvProbeAsRequest,
                     [this](const KvKeyspaceReport& report) { describe(report); });
  }

  void describe(const KvKeyspaceReport& report) {
    if (report.read_code != KvCode::ok) return finish(status_of(report.read_code, report.message));
    if (has_fact(report, kKvUnsettled) || !has_fact(report, kKvHasTotals))
      return finish(no_leader());
    const int64_t revision = endpoint().raise_revision(report.status.revision);
    const uint64_t term = endpoint().raise_term(report.status.term);
    std::string message = new_message();
    MessageWriter<Message::status_response> out(&message);
    write_header(&out, revision, term);
    out.bytes("version", endpoint().settings.version);
    out.integer("dbSize", database_bytes(report.status));
    if (report.leader != 0) out.integer("leader", endpoint().member_id(report.leader));
    out.integer("raftIndex", revision);
    out.integer("raftTerm", term);
    out.integer("raftAppliedIndex", report.status.revision);
    if (report.leader == 0) out.bytes("errors", no_leader().message);
    const std::string member = "memberID:" + std::to_string(endpoint().ids().member);
    for (const Alarm& alarm : alarms_of(report)) {
      out.bytes("errors", member + " alarm:" + std::string(alarm.name) + ' ');
    }
    out.integer("dbSizeInUse", database_bytes(report.status));
    respond(std::move(message));
  }
};

// Disarming changes nothing, so its response lists no alarm.
class AlarmCall final : public ClusterCall {
 public:
  using ClusterCall::ClusterCall;

 private:
  void serve(std::string_view request) override {
    constexpr int64_t kActivate = 1;
    const MessageView<Message::alarm_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    if (view.integer("action") == kActivate) {
      return finish({GrpcCode::unimplemented, "Grey raises alarms itself; use greyctl quota set"});
    }
    lists_ = view.integer("action") == 0;
    type_ = view.integer("alarm");
    prepare_response(Quorum::awaited, kKvProbeAsRequest,
                     [this](const KvKeyspaceReport& report) { list(report); });
  }

  void list(const KvKeyspaceReport& report) {
    std::string message = new_message();
    MessageWriter<Message::alarm_response> out(&message);
    write_header_of(report, &out);
    for (const Alarm& alarm : alarms_of(report)) {
      if (!lists_ || (type_ != 0 && type_ != alarm.type)) continue;
      MessageWriter<Message::alarm_member> member(&out, "alarms");
      member.integer("memberID", endpoint().ids().member);
      member.integer("alarm", alarm.type);
    }
    respond(std::move(message));
  }

  bool lists_ = false;
  int64_t type_ = 0;  // 0: any
};

class DefragmentCall final : public ClusterCall {
 public:
  using ClusterCall::ClusterCall;

 private:
  void serve(std::string_view /*request*/) override {
    prepare_response(Quorum::preferred, kKvProbeAsRequest, [this](const KvKeyspaceReport& report) {
      std::string message = new_message();
      MessageWriter<Message::header_response> out(&message);
      write_header_of(report, &out);
      respond(std::move(message));
    });
  }
};

// The token that it returns is the secret itself, so every node accepts it and nothing is stored.
class AuthenticateCall final : public ClusterCall {
 public:
  using ClusterCall::ClusterCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::authenticate_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    const Ref<KvCaller> caller = sign_in(endpoint().access, channel()->connection(),
                                         Token{view.bytes("password"), view.bytes("name")});
    const bool has_name = !view.bytes("name").empty();
    token_ = view.bytes("password");
    if (!is_signing_in(caller.get())) return conclude(caller.get(), has_name);
    ++setting().load->requests;
    after_sign_in(caller.get(), [this, self = shared_from_this(), caller, has_name] {
      --setting().load->requests;
      if (is_open()) conclude(caller.get(), has_name);
    });
  }

  void conclude(KvCaller* caller, bool has_name) {
    const std::optional<Denial> denial =
        check_permission(caller, KvPermission::connect, "etcd authenticate", true);
    if (denial && (denial->code == KvCode::starting || denial->code == KvCode::busy))
      return finish(status_of(denial->code, denial->message.c_str()));
    const bool is_known = caller->identity() != std::string_view(kUnknownIdentity);
    // A valid token is accepted before access control is enforced, so that clients can prepare.
    if (!is_known && caller->mode() != KvAccessMode::enforced)
      return finish(etcd_error(GrpcCode::failed_precondition, "authentication is not enabled"));
    if (denial && denial->message == kTokenNeedsTls)
      return finish(status_of(denial->code, denial->message.c_str()));
    if (denial || !has_name)
      return finish(invalid_request("authentication failed, invalid user ID or password"));
    prepare_response(Quorum::preferred, 0, [this](const KvKeyspaceReport& report) {
      std::string message = new_message();
      MessageWriter<Message::authenticate_response> out(&message);
      write_header_of(report, &out);
      out.bytes("token", token_);
      respond(std::move(message));
    });
  }

  std::string token_;
};

// It needs no credentials: the error of any other call shows whether they are required.
class AuthStatusCall final : public ClusterCall {
 public:
  using ClusterCall::ClusterCall;

 private:
  void serve(std::string_view /*request*/) override {
    prepare_response(Quorum::awaited, 0, [this](const KvKeyspaceReport& report) {
      std::string message = new_message();
      MessageWriter<Message::auth_status_response> out(&message);
      write_header_of(report, &out);
      out.integer("enabled", report.access_mode == KvAccessMode::enforced);
      // That of a new etcd is 1.
      if (has_fact(report, kKvHasTotals)) out.integer("authRevision", report.access_generation + 1);
      respond(std::move(message));
    });
  }
};

}  // namespace

constexpr MakeCall kMakeMemberList = make_call<MemberListCall>;
constexpr MakeCall kMakeStatus = make_call<StatusCall>;
constexpr MakeCall kMakeAlarm = make_call<AlarmCall>;
constexpr MakeCall kMakeDefragment = make_call<DefragmentCall>;
constexpr MakeCall kMakeAuthenticate = make_call<AuthenticateCall>;
constexpr MakeCall kMakeAuthStatus = make_call<AuthStatusCall>;

}  // namespace grey::etcd

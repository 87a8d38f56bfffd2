#include "access/admin_requests.h"

#include <memory>
#include <string>

#include "access/admission.h"
#include "access/lease_requests.h"
#include "access/repository_access.h"
#include "cluster/backup_status.h"

namespace grey::kv {
namespace {

constexpr uint64_t kDocumentWaitNs = 350'000'000;

// Callable on any loop.
DocumentSource::Respond responder(Loop* loop, KvDocumentDone* done) {
  return [loop, done](Document document) {
    if (document.http_status != 200) document.json = redact_secrets(document.json, SIZE_MAX);
    post(loop, [done, document = std::move(document)] {
      done->done(document.http_status, view_of(document.json));
    });
  };
}

Document denial_document(const Denial& denial) {
  return error_document(denial.code, denial.message);
}

bool works_without_quorum(AdminKind kind) {
  return kind == AdminKind::report || kind == AdminKind::recovery;
}

Document not_started() {
  return error_document(503, "starting", "this node is shutting down", true);
}

DocumentSource::Respond audited(ClientContext* client, const VerbRequest& request,
                                DocumentSource::Respond respond) {
  return [audit = client->access->audit, identity = client->authorizer.principal().identity,
          request, respond = std::move(respond)](Document document) {
    const uint32_t status = document.http_status;
    const char* failure = status == 504 ? "unknown" : "failed";
    audit->record({AuditKind::action, identity, request.client->address, request.name, request.body,
                   status == 200 ? "ok" : failure, status});
    respond(std::move(document));
  };
}

// A preview has its action's need for a quorum, but only its denial is audited.
AdminKind kind_of_request(const ActionDeclaration& action, const VerbRequest& request) {
  if (!request.name.starts_with(kPreviewPrefix)) return action.kind;
  return works_without_quorum(action.kind) ? AdminKind::report : AdminKind::data;
}

// These two respond with the denial if they return false.
bool has_usable_rules(ClientContext* client, AdminKind kind, KvDocumentDone* done) {
  const KvCode unavailable = client->access->active.loaded ? KvCode::no_quorum : KvCode::starting;
  if (client->authorizer.rules_suffice(works_without_quorum(kind), unavailable)) return true;
  responder(client->loop, done)(denial_document(client->authorizer.denial()));
  return false;
}

bool is_permitted(ClientContext* client, KvPermission permission, const std::string& name,
                  std::string_view object, KvDocumentDone* done) {
  client->authorizer.update();
  if (client->authorizer.allow(permission, name.c_str(), object)) return true;
  responder(client->loop, done)(denial_document(client->authorizer.denial()));
  return false;
}

void run_on_first_loop(ClientContext* client, KvDocumentDone* done, std::function<void()> work) {
  post(client->access->host->loop(0),
       [stopping = client->service->stopping, respond = responder(client->loop, done),
        work = std::move(work)] { *stopping ? respond(not_started()) : work(); });
}

// For a client that has the action's permission.
void run_action(ClientContext* client, AdminKind kind, const VerbRequest& request,
                KvDocumentDone* done) {
  DocumentSource::Respond respond = responder(client->loop, done);
  if (kind == AdminKind::change || kind == AdminKind::recovery) {
    respond = audited(client, request, respond);
  }
  const auto call = std::make_shared<ActionCall>();
  if (const std::optional<Document> refusal = parse_action_call(request, call.get())) {
    return run_on_first_loop(client, done, [respond, refusal] { respond(*refusal); });
  }
  const auto dispatch = [actions = client->service->actions, call, respond] {
    (*actions)->run(std::move(*call), respond);
  };
  const auto* report = std::any_cast<action::ReportBackup>(&call->arguments);
  if (!report) return run_on_first_loop(client, done, dispatch);
  // The repository may belong to another identity.
  client->router()->calls()->spawn(authorize_repository_use(
      client, reported_repository(*report), client->deadline_of(request.deadline_ns),
      [client, dispatch, done](const std::optional<Denial>& denial) {
        if (!denial) return run_on_first_loop(client, done, dispatch);
        responder(client->loop, done)(denial_document(*denial));
      }));
}

// Deletes itself after its response.
class AdmittedLeaseListing final : public RequestAdmission, public KvDocumentDone {
 public:
  AdmittedLeaseListing(ClientContext* client, KvDocumentDone* caller)
      : RequestAdmission(client, RequestKind::lease_listing), caller_(caller) {}

  void done(uint32_t http_status, ByteView json) noexcept override {
    const std::unique_ptr<AdmittedLeaseListing> self(this);
    KvCode code = code_of_http_status(http_status);
    const char* message = "";
    finish(&code, &message);
    caller_->done(http_status, json);
  }

 private:
  KvDocumentDone* const caller_;
};

void serve_lease_listing(ClientContext* client, const VerbRequest& request, KvDocumentDone* done) {
  // Admission leaves that to the router, but the listing runs on another loop's.
  if (!client->router()->serving()) {
    return responder(client->loop,
                     done)(denial_document({KvCode::starting, usual_message(KvCode::starting)}));
  }
  auto* admitted = new AdmittedLeaseListing(client, done);
  if (const std::optional<Denial> denial = admitted->admit(client, {{&kLeaseUse, 1}})) {
    return responder(client->loop, admitted)(denial_document(*denial));
  }
  run_action(client, AdminKind::lease_listing, request, admitted);
}

void serve_action(ClientContext* client, const ActionDeclaration& action,
                  const VerbRequest& request, KvDocumentDone* done) {
  const AdminKind kind = kind_of_request(action, request);
  if (kind == AdminKind::lease_listing) return serve_lease_listing(client, request, done);
  const std::string_view object = kind == AdminKind::data ? std::string_view() : request.body;
  if (has_usable_rules(client, kind, done) &&
      is_permitted(client, action.permission, request.name, object, done)) {
    run_action(client, kind, request, done);
  }
}

bool closes_all_chains(const BackupRequest& request) {
  return request.chain && request.is(KvChainVerb::close) &&
         uuid_of(request.chain->chain) == kNoUuid;
}

// Empty unless it concerns one chain.
std::string chain_name(const BackupRequest& request) {
  if (request.is_full() || uuid_of(request.chain->chain) == kNoUuid) return "";
  std::string id = uuid_text(uuid_of(request.chain->chain));
  std::erase(id, '-');
  return id;
}

std::string audit_detail(const BackupRequest& request) {
  if (!request.chain || request.is(KvChainVerb::base)) {
    return request.consistency == KvConsistency::stale ? "stale" : "linearizable";
  }
  if (closes_all_chains(request)) return "end of all chains";
  return (request.is(KvChainVerb::close) ? "end of chain " : "start of chain ") +
         chain_name(request);
}

// Checks the permission before each piece, so that revocation ends a download.
class GuardedBackup final : public Implements<KvBackup> {
 public:
  struct State : std::enable_shared_from_this<State> {
    void begin() {
      if (!sink) return;
      Authorizer& authorizer = client->authorizer;
      const bool stale = request.consistency == KvConsistency::stale;
      const KvCode unavailable =
          client->access->active.loaded ? KvCode::no_quorum : KvCode::starting;
      if (!authorizer.rules_suffice(stale, unavailable) || !allowed()) {
        return refuse(client->denial());
      }
      client->router()->calls()->spawn(authorize_repository_use(
          client, {chain_name(request), !request.is(KvChainVerb::close)}, client->deadline_of(0),
          [self = shared_from_this()](std::optional<Denial> denial) {
            denial ? self->refuse(std::move(*denial)) : self->open();
          }));
    }
    void open() {
      if (!sink) return;
      // A record for each restore point would displace all others.
      if (!request.is(KvChainVerb::advance)) {
        client->authorizer.record_action("backup", audit_detail(request), "started");
      }
      backup = Ref<KvBackup>::adopt((*client->service->backups)->open(client->loop, request, sink));
      if (wanted) backup->next();
    }
    bool allowed() const {
      Authorizer& authorizer = client->authorizer;
      return authorizer.allow(KvPermission::read_all, "backup", "") &&
             (!closes_all_chains(request) ||
              authorizer.allow(KvPermission::cluster_write, "backup", "all chains"));
    }
    void next() {
      wanted = true;
      if (!backup) return;
      client->authorizer.update();
      const bool enforced = client->authorizer.mode() == KvAccessMode::enforced;
      !enforced || allowed() ? backup->next() : refuse(client->denial());
    }
    void refuse(Denial denial) {
      backup = {};
      post(client->loop, [self = shared_from_this(), denial = std::move(denial)] {
        KvBackupSink* last = std::exchange(self->sink, nullptr);
        if (last) last->ended(denial.code, denial.message.c_str());
      });
    }

    ClientContext* client = nullptr;
    BackupRequest request;
    KvBackupSink* sink = nullptr;  // null: released or ended
    Ref<KvBackup> backup;
    bool wanted = false;
  };

  GuardedBackup(ClientContext* client, const BackupRequest& request, KvBackupSink* sink)
      : owner_(Ref<Object>::share(client->owner)) {
    state_->client = client;
    state_->request = request;
    state_->sink = sink;
  }
  void next() noexcept override { state_->next(); }
  const std::shared_ptr<State>& state() const { return state_; }

 private:
  ~GuardedBackup() override {
    state_->sink = nullptr;
    state_->backup = {};
  }

  const Ref<Object> owner_;
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace

void request_document(ClientContext* client, const char* name, KvDocumentDone* done) {
  const DocumentTable& documents = *client->service->documents;
  const auto found = documents.find(name);
  if (documents.empty()) return responder(client->loop, done)(not_started());
  if (found == documents.end()) {
    return responder(client->loop,
                     done)(error_document(404, "not_found", "no such document", false));
  }
  const DocumentSource* source = &found->second;
  const auto run = [client, source, done](const std::string& document) {
    run_on_first_loop(
        client, done,
        [source, request = VerbRequest{document, "", 0, client->authorizer.presented()},
         respond = responder(client->loop, done)] { source->run(request, respond); });
  };
  if (source->permission == KvPermission::none) return run(name);
  // A document is due within a second, so it is then decided by the last known rules.
  const auto serve = [client, source, document = std::string(name), run, done] {
    if (client->access->active.blind && !has_usable_rules(client, AdminKind::report, done)) return;
    if (is_permitted(client, source->permission, document, "", done)) run(document);
  };
  if (!client->router()->serving() || !client->rights_are_in_doubt(true)) return serve();
  client->hold(client->loop->now_ns() + kDocumentWaitNs, serve);
}

void request_action(ClientContext* client, VerbRequest request, KvDocumentDone* done) {
  if (!*client->service->actions) return responder(client->loop, done)(not_started());
  const ActionDeclaration* action = find_action(request.name);
  if (!action) return responder(client->loop, done)(unknown_action(request.name));
  const uint64_t deadline_ns = request.deadline_ns;
  auto serve = [client, action, done, request = std::move(request)]() mutable {
    client->authorizer.update();  // the credentials include an authenticator's latest verdict
    request.client = client->authorizer.presented();
    serve_action(client, *action, request, done);
  };
  if (!client->rights_are_in_doubt(works_without_quorum(action->kind))) return serve();
  client->hold(deadline_ns, std::move(serve));
}

KvBackup* open_backup(ClientContext* client, const BackupRequest& request, KvBackupSink* sink) {
  auto* backup = new GuardedBackup(client, request, sink);
  const auto begin = [state = backup->state()] { state->begin(); };
  if (client->router()->serving() &&
      client->rights_are_in_doubt(request.consistency == KvConsistency::stale)) {
    client->hold(client->loop->now_ns() + kDefaultTimeoutNs, begin);
  } else {
    begin();
  }
  return backup;
}

}  // namespace grey::kv

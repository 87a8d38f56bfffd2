#include "service.h"

#include <cstring>
#include <utility>

#include "access/access_admin.h"
#include "access/audit_query.h"
#include "access/lease_listing.h"
#include "access/restore_admin.h"
#include "backup/replica_checks.h"
#include "backup/restoring/restored_storage.h"
#include "cluster/admissions.h"
#include "cluster/backup_registry.h"
#include "cluster/cluster_operations.h"
#include "cluster/cluster_verbs.h"
#include "cluster/genesis_store.h"
#include "cluster/introductions.h"
#include "cluster/member_encryption.h"
#include "cluster/member_search.h"
#include "cluster/scheduler.h"
#include "cluster/settings_notices.h"
#include "cluster/transfers.h"
#include "cluster/usage_estimator.h"
#include "cluster/wiped_members.h"
#include "diagnostics/diagnostics.h"
#include "encryption/complete_replicas.h"
#include "encryption/encryption_admin.h"
#include "encryption/export_reader.h"
#include "encryption/key_audit.h"
#include "events/event_recorder.h"
#include "grey/glue/memory_share.h"
#include "hot/hot_storage.h"
#include "layout/access_file.h"
#include "lease/lease_limit.h"
#include "quota/quota_admin.h"
#include "quota/quota_problems.h"
#include "recovery/partial_txns.h"
#include "recovery/recovery.h"
#include "request/engine_flusher.h"
#include "runtime/loops.h"
#include "runtime/own_identity.h"
#include "shard/value_record.h"
#include "split/fork/fork_job.h"
#include "split/split_driver.h"
#include "txn/combine/combiner.h"
#include "versioned/import_actions.h"
#include "versioned/keyspace_janitor.h"
#include "versioned/port_admin.h"

namespace grey::kv {
namespace {

constexpr uint64_t kTransferHoldNs = 600'000'000'000;
constexpr uint64_t kWipedAfterNs = 60'000'000'000;
constexpr uint64_t kVerifyNs = 7 * 24 * 3600 * uint64_t{1'000'000'000};
constexpr uint64_t kComplaintNs = 1'000'000'000;

template <typename Interface>
Interface* needed(Host* host) {
  return static_cast<Interface*>(host->interface_of(Interface::kInterfaceId));
}

// Better said at the start than by a replica that stops at a write which the others have taken.
Status check_limits(RouterShared* shared, ErrorText* error) {
  const uint64_t key = shared->max_key_bytes;
  const uint64_t value = shared->max_value_bytes;
  StorageLimits most{};
  most.struct_size = sizeof(most);
  shared->storage->limits(&most);
  shared->max_leased_key_bytes = most.longest_key - kAttachmentPrefixBytes;
  shared->max_leased_value_bytes = most.longest_value - kMaxValueHeaderBytes;
  const auto refuse = [&](const char* name, uint64_t wanted, uint64_t taken) {
    set_error(error, std::string(name) + " is " + std::to_string(wanted) +
                         " bytes, but the storage engine supports at most " +
                         std::to_string(taken));
    return make_status(StatusCode::failed_precondition);
  };
  if (key + kTimerPrefixBytes > most.longest_key) {
    return refuse("limits.key", key, most.longest_key - kTimerPrefixBytes);
  }
  if (value + kValueHeaderBytes <= most.longest_value) return ok_status();
  return refuse("limits.value", value, most.longest_value - kValueHeaderBytes);
}

// An operator may have replaced a lost bootstrap record with another node's.
Status check_restored(Host* host, RestoredStorage* storage, ErrorText* error) {
  const uint32_t number = own_identity(host).number;
  GenesisRecord record;
  if (number == 0 || !load_genesis_record(host->files(), &record).ok() ||
      !storage->lacks_first_revision(record, number)) {
    return ok_status();
  }
  set_error(error, std::string("the file ") + kGenesisPath +
                       " is from a node that joined later, and lacks the revision of this node's "
                       "restored keys; copy it from a node that was restored too, or move the data "
                       "directory away so that this node is rebuilt from the others");
  return make_status(StatusCode::failed_precondition);
}

}  // namespace

KvPlugin::KvPlugin(Host* host)
    : PluginBase(host), restorer_(this, host), upkeep_(this, host), loss_(this, host) {
  expose(Service::kInterfaceId, &service_face_);
  expose(Restorer::kInterfaceId, &restorer_);
  expose(Maintenance::kInterfaceId, &upkeep_);
  expose(ClusterRecord::kInterfaceId, upkeep_.record());
  expose(LossAcceptance::kInterfaceId, &loss_);
  expose(KvKeyspacePorts::kInterfaceId, &port_board_);
  expose(KvExtensions::kInterfaceId, &extensions_);
  shared_.host = host;
}

KvPlugin::~KvPlugin() = default;

Object* KvPlugin::query(const char* interface_id) noexcept {
  if (shared_.memory && std::strcmp(interface_id, ClientMemory::kInterfaceId) == 0) {
    return shared_.memory->query(interface_id);
  }
  Object* found = gateway_.find(interface_id);
  if (!found) return PluginBase::query(interface_id);
  retain();
  return found;
}

Status KvPlugin::start(ErrorText* error) noexcept {
  shared_.storage = needed<Storage>(host());
  shared_.consensus = needed<Consensus>(host());
  if (!shared_.storage || !shared_.consensus) {
    set_error(error, "the key-value service needs a storage and a consensus plugin");
    return make_status(StatusCode::failed_precondition);
  }
  shared_.membership_keys = needed<MembershipKeys>(host());
  ConfigView* config = host()->config();
  shared_.max_key_bytes = config->size_bytes("limits.key", shared_.max_key_bytes);
  shared_.max_value_bytes = config->size_bytes("limits.value", shared_.max_value_bytes);
  const Status fits = check_limits(&shared_, error);
  if (!fits.ok()) return fits;
  if (const Status status = check_access_file_key(host(), error); !status.ok()) return status;
  shared_.session_retention_ms =
      config->duration_ns("session_retention", shared_.session_retention_ms * 1'000'000) /
      1'000'000;
  shared_.max_leases = static_cast<uint64_t>(
      config->integer("max_leases", static_cast<int64_t>(shared_.max_leases)));
  yaml_ = read_settings(config);
  restored_storage_ = make_ref<RestoredStorage>(shared_.storage);
  if (const Status status = check_restored(host(), restored_storage_.get(), error); !status.ok()) {
    return status;
  }
  shared_.storage = restored_storage_.get();
  make_hot_storage();
  make_instruments();
  shared_.memory = make_ref<NodeMemory>(host());
  shared_.corrupt = std::make_unique<CorruptionMarks>(host());
  for (uint32_t i = 0; i < host()->loop_count(); ++i) {
    shared_.routers.push_back(std::make_unique<Router>(&shared_, i));
    shared_.lease_limits.push_back(
        std::make_shared<LeaseLimit>(shared_.routers.back().get(), shared_.max_leases));
  }
  make_combiners(&shared_);
  history_limit_.configure(config->size_bytes("keyspace_history", 0));
  const ServiceParts parts{&shared_,   &backups_,    &documents_,     &actions_,
                           &stopping_, &quota_gate_, &history_limit_, &backup_registry_};
  gateway_.open(parts, [this] {
    if (!stopping_ && rule_sync_) rule_sync_->hurry();
  });
  for (auto& router : shared_.routers) {
    post(router->own_loop(), [listener = router.get()] { listener->listen(); });
  }
  make_components();
  make_access_components();
  extensions_.start(jobs());
  assert(actions_->serves_all_actions());
  host()->peers()->set_handler(kChannelService, this);
  host()->metrics_hub()->add_refresher(this);
  if (expulsion_->start()) return ok_status();
  const Status checked = initial_data_->check(error);
  return checked.ok() ? genesis_->start(error) : checked;
}

void KvPlugin::make_hot_storage() {
  const uint64_t bytes = size_or_share(host()->config(), "hot_records", {32, 1 << 20, 512 << 20});
  if (bytes == 0) return;
  const auto home_of = [this](uint32_t group) { return shared_.consensus->loop_of(group); };
  const auto failed = [this, home_of](uint32_t group, Status status) {
    ShardReplica* replica = shared_.routers[home_of(group)]->replica(group);
    if (replica) replica->machine_failed(status);
  };
  hot_storage_ = make_ref<HotStorage>(host(), shared_.storage, bytes, home_of, failed);
  shared_.storage = hot_storage_.get();
}

void KvPlugin::make_components() {
  ConfigView* config = host()->config();
  rpc_ = std::make_unique<PeerRpc>(host());
  shared_.rpc = rpc_.get();
  components_ = std::make_unique<Components>(rpc_.get());
  Components& parts = *components_;
  // First, so that it stops last and records the actions that the others abort.
  gateway_.access()->audit = parts.add<AuditLog>(host());
  parts.add<EngineFlusher>(&shared_, this);
  control_ = parts.add<Control>(
      &shared_,
      [this](auto topology, auto replicas) {
        if (!stopping_) jobs()->spawn(begin(topology, std::move(replicas)));
      },
      [this](const auto& topology) { set_topology(topology); });
  shared_.drive_split = [this](Router* router, ShardReplica* replica) {
    SplitDriver::start(router, control_, replica);
  };
  shared_.start_forks = [this](Router* router) { start_forks(&shared_, router); };
  actions_ = parts.add<ActionDispatcher>(&shared_, control_);
  auto* split_guard = parts.add<SplitGuard>(host(), yaml_.peers);
  // It uses all partitions from loop 0, before any replica opens, so it needs the engine itself.
  initial_data_ = parts.add<InitialData>(host(), needed<Storage>(host()));
  genesis_ = parts.add<Genesis>(
      host(), yaml_, [this](const GenesisRecord& record) { joined(record); }, split_guard,
      initial_data_);
  auto* usage = parts.add<UsageEstimator>(host(), shared_.storage);
  gatherer_ = parts.add<Gatherer>(&shared_, yaml_, genesis_, needed<Membership>(host()), usage);
  auto* last_backup = parts.add<LastBackup>(host());
  backups_ = parts.add<Backups>(&shared_, last_backup);
  shared_.fences = backups_->views();
  auto* transfers = parts.add<Transfers>(&shared_, gatherer_,
                                         config->duration_ns("transfer_hold", kTransferHoldNs));
  auto* checks = parts.add<ReplicaChecks>(&shared_, backups_->views(),
                                          config->duration_ns("verify_period", kVerifyNs));
  auto* scheduler = parts.add<Scheduler>(&shared_, control_, gatherer_, genesis_);
  parts.add<ClusterVerbs>(&shared_, actions_, scheduler);
  parts.add<Admissions>(&shared_, control_, scheduler);
  auto* introductions = parts.add<Introductions>(host(), control_, yaml_.peers);
  auto* recovery = parts.add<Recovery>(&shared_, control_, introductions->unknown_members());
  auto* partial = parts.add<PartialTxns>(host(), control_);
  shared_.txns.report_partial = [partial](const PartialTxn& txn) { partial->report(txn); };
  parts.add<WipedMembers>(&shared_, control_, scheduler,
                          config->duration_ns("wiped_after", kWipedAfterNs));
  parts.add<MemberSearch>(host(), yaml_.peers);
  parts.add<EncryptionRule>(host());
  expulsion_ = parts.add<Expulsion>(host(), [this](const std::string& why) { expelled(why); });
  departure_ = parts.add<Departure>(&shared_, gatherer_);
  add_cluster_documents(jobs(), gatherer_, checks, &documents_);
  add_diagnostics(
      {&shared_, gatherer_, needed<Membership>(host()), last_backup, gateway_.samplers(),
       [this](const Presented& caller) { return gateway_.readable_keys(caller); }},
      &parts, &documents_);
  serve_verification(jobs(), checks, actions_);
  transfers->add_actions(actions_);
  recovery->add_actions(actions_);
  auto* quotas = parts.add<QuotaMonitor>(&shared_, &quota_gate_);
  parts.add<QuotaAdmin>(host()->loop(0), actions_, quotas);
  gatherer_->watch_quotas([quotas](auto* out) { add_quota_problems(quotas->statuses(), out); });
  parts.add<RestoreAdmin>(&shared_, gateway_.access(), gatherer_, quotas)
      ->add_actions(actions_);
  backup_registry_ = parts.add<BackupRegistry>(host(), control_);
  backup_registry_->add_actions(actions_);
  parts.add<KeyspaceJanitor>(&shared_, &history_limit_);
  add_import_actions(&shared_, &history_limit_, actions_);
  parts.add<PortAdmin>(shared_.routers[0].get(), &history_limit_, control_, gatherer_, &port_board_)
      ->add_actions(actions_);
  parts.add<EventRecorder>(&shared_)->add_documents(&documents_);
}

void KvPlugin::make_access_components() {
  const Identity identity = own_identity(host());
  was_member_ = identity.number != 0;
  Components& parts = *components_;
  AccessShared* access = gateway_.access();
  auto* store = parts.add<RuleStore>(host());
  rule_sync_ = parts.add<RuleSync>(&shared_, control_, &access->active, store,
                                   [this] { gateway_.attempt_ended(); });
  // A node that has yet to load its rules holds requests instead of refusing them.
  gatherer_->watch_rules([&active = access->active, loop = host()->loop(0)] {
    if (active.is_confirmed(loop->now_ns())) return false;
    if (active.loaded && loop->now_ns() < active.enabling_until_ns) return false;
    return active.blind || (active.loaded && active.get()->rules().mode == KvAccessMode::enforced);
  });
  shared_.access_rules = [access] {
    const std::shared_ptr<const Policy> policy = access->active.get();
    return policy->rules().generation != 0 ? encode_access_rules(policy->rules()) : "";
  };
  parts.add<AccessAdmin>(&shared_, access, rule_sync_, store)->add_actions(actions_);
  parts.add<AuditQuery>(host()->loop(0), rpc_.get(), access->audit)
      ->add_actions(actions_);
  add_lease_listing(&shared_, access, actions_);
  make_encryption_components(store);
}

void KvPlugin::make_encryption_components(RuleStore* rules) {
  Components& parts = *components_;
  auto* audit = parts.add<KeyAudit>(host(), gateway_.access()->audit);
  const NodeEncryption::Hooks hooks{
      .rewrite_rules = [rules] { return rules->rewrite(); },
      .await_rules = [rules] { return rules->saved(); },
      .audit_keys = [audit] { return audit->catch_up(); },
      .check_replicas = [this] { return has_complete_replicas(gatherer_); }};
  auto* own = parts.add<NodeEncryption>(host(), hooks);
  parts.add<EncryptionAdmin>(host()->loop(0), rpc_.get(), gatherer_, own)
      ->add_actions(actions_);
  parts.add<ExportReader>(host())->add_actions(actions_);
}

void KvPlugin::make_instruments() {
  Meter* meter = host()->meter();
  const auto make = [meter](MetricKind kind, const char* name, const char* help) {
    return Ref<Instrument>::adopt(meter->instrument(kind, name, help, "", nullptr, 0));
  };
  shared_.txns.start(host());
  used_bytes_ = make(MetricKind::gauge, "grey_storage_used_bytes",
                     "Bytes that the storage engine uses on disk.");
  client_bytes_ =
      make(MetricKind::gauge, "grey_client_memory_bytes",
           "Memory that is held or reserved for clients' requests, responses and subscriptions.");
  client_limit_bytes_ = make(MetricKind::gauge, "grey_client_memory_limit_bytes",
                             "Memory for clients at which large requests start to wait.");
  shared_.forwarded = make(MetricKind::counter, "grey_kv_forwarded_total",
                           "Operations forwarded to their shard's leader.");
  shared_.malformed = make(MetricKind::counter, "grey_kv_malformed_messages_total",
                           "Malformed messages received from other nodes.");
  shared_.waiting =
      make(MetricKind::gauge, "grey_kv_waiting_operations", "Operations waiting for a leader.");
  shared_.sessions =
      make(MetricKind::gauge, "grey_kv_sessions",
           "Client sessions tracked by this node's replicas, counted once per shard.");
  shared_.repeated =
      make(MetricKind::counter, "grey_kv_deduplicated_writes_total",
           "Duplicate session writes proposed on this node that returned the original result.");
  shared_.crowded_out = make(MetricKind::counter, "grey_kv_sessions_crowded_out_total",
                             "Longest-idle sessions evicted from this node's replicas before "
                             "session_retention because a shard reached its session limit.");
  shared_.expired = make(MetricKind::counter, "grey_kv_keys_expired_total",
                         "Expired keys deleted in shards led by this node.");
  shared_.leases_granted = make(MetricKind::counter, "grey_kv_leases_granted_total",
                                "Leases granted to this node's clients.");
}

void KvPlugin::joined(const GenesisRecord& record) {
  const Identity identity = own_identity(host());
  rpc_->set_own_number(identity.number);
  restored_storage_->set_cluster(record);
  if (!was_member_) rule_sync_->joined(record);
  control_->start(record, identity.number,
                  host()->config()->duration_ns("consensus.election_timeout", 1'000'000'000));
}

Async<> KvPlugin::begin(std::shared_ptr<const Topology> topology,
                        Control::ReplicasAtStart replicas) {
  const auto open = [&](uint32_t loop) { shared_.routers[loop]->begin(topology, replicas); };
  co_await on_every_loop(host()->loop(0), host(), open);
  if (stopping_) co_return;
  control_->follow();
  for (const std::string& difference : settings_notices(host()->config(), *topology->control)) {
    log_line(host(), LogLevel::warning, difference);
  }
  if (expulsion_->expelled()) co_return;
  ready_ = true;
  log_line(host(), LogLevel::info, "serving ", topology->shards(), " shards as ",
           topology->node_id(topology->own_number), "; cluster size ", topology->members.size());
}

void KvPlugin::set_topology(const std::shared_ptr<const Topology>& topology) {
  components_->set_topology(topology);
  const Member* own = topology->control->member(topology->own_number);
  if (own && !own->belongs()) {
    expulsion_->expel(own->node_id + " " + why_gone(*topology->control, *own));
  }
}

void KvPlugin::expelled(const std::string& why) {
  ready_ = false;
  shared_.draining = true;
  components_->set_expelled(why);
  for (auto& router : shared_.routers) {
    post(router->own_loop(), [one = router.get()] { one->leave(); });
  }
}

uint32_t KvPlugin::loop_of(uint32_t route) noexcept {
  return route % host()->loop_count();
}

void KvPlugin::on_message(uint32_t from, uint32_t route, const BufferRef* payload,
                          const PeerInfo* info) noexcept {
  const uint32_t loop = loop_of(route);
  if (handle(from, loop, payload, info)) return;
  shared_.malformed->add(1);
  const uint64_t now_ns = host()->loop(loop)->now_ns();
  const uint64_t logged_ns = malformed_logged_ns_.load();
  if (logged_ns != 0 && now_ns - logged_ns < kComplaintNs) return;
  malformed_logged_ns_ = now_ns;
  log_line(host(), LogLevel::warning, "dropped a malformed key-value message from ",
           from != 0 && info ? info->node_id : "an unknown node", " (type ",
           payload->size != 0 ? unsigned{payload->data[0]} : 0U, ")");
}

bool KvPlugin::handle(uint32_t from, uint32_t loop, const BufferRef* payload,
                      const PeerInfo* info) {
  if (payload->size < 2 || from == 0) return false;
  const auto type = static_cast<MessageType>(payload->data[0]);
  if (type == MessageType::forward_requests || type == MessageType::forward_replies) {
    return shared_.routers[loop]->on_message(from, payload);
  }
  return loop == 0 && rpc_->on_message({from, info, view_of(*payload)});
}

void KvPlugin::refresh() noexcept {
  gateway_.metrics()->refresh();
  if (hot_storage_) hot_storage_->refresh_metrics();
  StorageStatistics statistics{};
  statistics.struct_size = sizeof(statistics);
  shared_.storage->statistics(&statistics);
  used_bytes_->set(static_cast<double>(statistics.used_bytes));
  uint64_t client_bytes = 0;
  for (uint32_t i = 0; i < host()->loop_count(); ++i)
    client_bytes += shared_.memory->of_loop(i)->used();
  client_bytes_->set(static_cast<double>(client_bytes));
  client_limit_bytes_->set(
      static_cast<double>(shared_.memory->of_loop(0)->limit() * host()->loop_count()));
}

void KvPlugin::drain(Completion* done) noexcept {
  if (gatherer_) gatherer_->set_drain();
  if (!departure_) return done->complete(ok_status());
  departure_->begin(done);
}

void KvPlugin::stop(Completion* done) noexcept {
  stopping_ = true;
  ready_ = false;
  shared_.draining = true;
  if (!components_) return done->complete(ok_status());
  shutdown_ = shut_down(done);
}

Async<> KvPlugin::shut_down(Completion* done) {
  Loop* home = host()->loop(0);
  host()->peers()->set_handler(kChannelService, nullptr);
  host()->metrics_hub()->remove_refresher(this);
  rpc_->stop();
  gateway_.stop_verifying();
  gateway_.stop_auditing();
  Resumer components_stopped;
  components_->stop([&components_stopped] { components_stopped.resume(); });
  std::vector<Async<>> routers;
  routers.reserve(shared_.routers.size());
  for (auto& router : shared_.routers) routers.push_back(stop_router(router.get()));
  co_await components_stopped;
  co_await when_all(std::move(routers));
  if (hot_storage_) co_await hot_storage_->stop(home);

  // What the loops still hand each other arrives within two rounds: there, and back. After those
  // each router is destroyed on its own loop, where its timers belong.
  const auto nothing = [](uint32_t /*loop*/) {};
  const auto destroy_router = [this](uint32_t loop) { shared_.routers[loop].reset(); };
  co_await on_every_loop(home, host(), nothing);
  co_await on_every_loop(home, host(), nothing);
  co_await on_every_loop(home, host(), destroy_router);
  shared_.routers.clear();
  gatherer_ = nullptr;  // drain() tests these two
  departure_ = nullptr;
  components_.reset();
  rpc_.reset();
  // `done` may destroy the plugin, and this frame with it, so the job must have returned by then.
  post(home, [done] { done->complete(ok_status()); });
}

// Not in_scope(): the router's stop waits for the jobs of its scope.
Async<> KvPlugin::stop_router(Router* router) {
  Resumer stopped;
  const auto report = [&stopped, home = host()->loop(0)](Status) {
    post(home, [&stopped] { stopped.resume(); });
  };
  post(router->own_loop(), [this, router, report] {
    gateway_.stop(router->own_loop());
    backups_->views()->stop(router->own_loop());
    router->stop(completion(report));
  });
  co_await stopped;
}

}  // namespace grey::kv

#include "etcd_api.h"

#include <functional>
#include <utility>

#include "calls/list_admission.h"
#include "grey/common/keyspace_names.h"
#include "grey/common/memory_budget.h"
#include "grey/kv_versioned.h"
#include "http/session.h"

namespace grey::etcd {

namespace {

Settings read_settings(ConfigView* config) {
  Settings settings;
  settings.max_request_bytes = config->size_bytes("max_request_size", settings.max_request_bytes);
  settings.max_txn_ops =
      static_cast<uint32_t>(config->integer("max_txn_ops", settings.max_txn_ops));
  settings.max_streams =
      static_cast<uint32_t>(config->integer("max_streams", settings.max_streams));
  settings.max_connections = static_cast<uint64_t>(
      config->integer("max_connections", static_cast<int64_t>(settings.max_connections)));
  settings.progress_interval_ns =
      config->duration_ns("progress_interval", settings.progress_interval_ns);
  if (config->text("reported_version")) settings.version = config->text("reported_version");
  return settings;
}

// Returns what is wrong, or "".
std::string read_addresses(ConfigView* config, KeyspaceAddresses* out) {
  (*out)[kDefaultKeyspace] = config->text("address") ? config->text("address") : "";
  for (uint32_t i = 0; i < config->count("keyspaces"); ++i) {
    const std::string entry = config->text_at("keyspaces", i);
    const std::string name = entry.substr(0, entry.find('='));
    if (name.size() == entry.size()) return '"' + entry + "\" is not NAME=HOST:PORT";
    if (!is_keyspace_name(name)) return '"' + entry + "\": " + kKeyspaceNameRule;
    if (!out->emplace(name, entry.substr(name.size() + 1)).second)
      return "the keyspace " + name + " already has an address";
  }
  return "";
}

}  // namespace

EtcdApi::EtcdApi(Host* host) : PluginBase(host) {
  expose(ClientApi::kInterfaceId, &face_);
}

Status EtcdApi::start(ErrorText* error) noexcept {
  auto* kv = static_cast<KvService*>(host()->interface_of(KvService::kInterfaceId));
  // The interfaces live as long as the service.
  KvKeyspacePorts* ports = query_interface<KvKeyspacePorts>(kv).get();
  if (!ports || !query_interface<KvAccess>(kv) || !query_interface<KvVersioned>(kv)) {
    set_error(error, "the key-value service is older than this plugin; install matching versions");
    return make_status(StatusCode::incompatible);
  }
  KeyspaceAddresses addresses;
  if (const std::string problem = read_addresses(host()->config(), &addresses); !problem.empty()) {
    set_error(error, "plugins.options.etcd.keyspaces: " + problem);
    return make_status(StatusCode::invalid_argument);
  }
  if (!is_etcd_version(read_settings(host()->config()).version)) {
    set_error(error, "plugins.options.etcd.reported_version: expected a release such as 3.5.24");
    return make_status(StatusCode::invalid_argument);
  }
  face_.text = addresses.at(kDefaultKeyspace);
  memory_ = join_client_memory(host(), kv);
  for (uint32_t i = 0; i < host()->loop_count(); ++i) {
    shared_events_.emplace_back(memory_.get(), host()->loop(i));
    lists_.push_back(std::make_shared<ListAdmission>());
    totals_.push_back(std::make_shared<LoopTotals>());
  }
  members_.emplace(host(), addresses);
  for (const auto& [keyspace, address] : addresses) {
    if (const Status status = listen(keyspace, address, error); !status.ok()) return status;
  }
  assigned_ports_.emplace(host(), ports, addresses, std::bind_front(&EtcdApi::make_server, this),
                          [this](const KeyspaceAddresses& served) { members_->set_own(served); });
  return ok_status();
}

Endpoint* EtcdApi::endpoint_of(const std::string& keyspace, const std::string& address) {
  std::unique_ptr<Endpoint>& endpoint = endpoints_[keyspace];
  if (endpoint) return endpoint.get();
  endpoint = std::make_unique<Endpoint>(host(), read_settings(host()->config()), keyspace, address);
  endpoint->access = query_interface<KvAccess>(host()->interface_of(KvService::kInterfaceId)).get();
  endpoint->service =
      query_interface<KvVersioned>(host()->interface_of(KvService::kInterfaceId)).get();
  endpoint->members = &*members_;
  for (SharedEvents& events : shared_events_) endpoint->shared_events.push_back(&events);
  endpoint->lists = lists_;
  endpoint->totals = totals_;
  return endpoint.get();
}

std::unique_ptr<Server> EtcdApi::make_server(const std::string& keyspace,
                                             const std::string& address) {
  Endpoint* endpoint = endpoint_of(keyspace, address);
  auto server = std::make_unique<Server>(host(), [this, endpoint](Stream* stream) {
    auto account = Ref<MemoryAccount>::adopt(memory_->open_account(stream->loop()));
    return std::make_shared<Session>(endpoint, std::move(account), stream);
  });
  server->limit(endpoint->settings.max_connections);
  return server;
}

Status EtcdApi::listen(const std::string& keyspace, const std::string& address, ErrorText* error) {
  configured_servers_.push_back(make_server(keyspace, address));
  ErrorText reason = empty_error_text();
  const Status status = configured_servers_.back()->listen("grpc", address, &reason);
  if (status.ok()) return status;
  const char* option = keyspace == kDefaultKeyspace ? "address: " : "keyspaces: ";
  set_error(error, std::string("plugins.options.etcd.") + option + reason.text);
  return status;
}

void EtcdApi::for_all_servers(void (Server::*step)(Completion*), Completion* done) {
  std::vector<Server*> servers;
  if (assigned_ports_) servers = assigned_ports_->freeze();
  for (const auto& server : configured_servers_) servers.push_back(server.get());
  const auto waiting = std::make_shared<size_t>(servers.size() + 1);
  const auto ended = [waiting, done](Status) {
    if (--*waiting == 0) done->complete(ok_status());
  };
  for (Server* server : servers) (server->*step)(completion(ended));
  ended(ok_status());
}

void EtcdApi::drain(Completion* done) noexcept {
  for_all_servers(&Server::drain, done);
}

void EtcdApi::stop(Completion* done) noexcept {
  if (members_) members_->stop();
  for_all_servers(&Server::stop, done);
}

}  // namespace grey::etcd

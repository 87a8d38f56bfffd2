#include "etcd_api.h"

#include <utility>

#include "grey/common/keyspace_names.h"
#include "grey/common/kv_versioned.h"
#include "grey/common/memory_budget.h"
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
  KvAccess* access = query_interface<KvAccess>(kv).get();
  if (!access || !query_interface<KvVersioned>(kv)) {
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
  }
  members_.emplace(host(), addresses);
  for (const auto& [keyspace, address] : addresses) {
    if (const Status status = listen(keyspace, address, access, error); !status.ok()) return status;
  }
  return ok_status();
}

Status EtcdApi::listen(const std::string& keyspace, const std::string& address, KvAccess* access,
                       ErrorText* error) {
  Listener& listener = listeners_.emplace_back();
  listener.endpoint =
      std::make_unique<Endpoint>(host(), read_settings(host()->config()), keyspace, address);
  Endpoint* endpoint = listener.endpoint.get();
  endpoint->access = access;
  endpoint->service =
      query_interface<KvVersioned>(host()->interface_of(KvService::kInterfaceId)).get();
  endpoint->members = &*members_;
  for (SharedEvents& events : shared_events_) endpoint->shared_events.push_back(&events);
  listener.server = std::make_unique<Server>(host(), [this, endpoint](Stream* stream) {
    auto account = Ref<MemoryAccount>::adopt(memory_->open_account(stream->loop()));
    return std::make_shared<Session>(endpoint, std::move(account), stream);
  });
  listener.server->limit(endpoint->settings.max_connections);
  ErrorText reason = empty_error_text();
  const Status status = listener.server->listen("grpc", address, &reason);
  if (status.ok()) return status;
  const char* option = keyspace == kDefaultKeyspace ? "address: " : "keyspaces: ";
  set_error(error, std::string("plugins.options.etcd.") + option + reason.text);
  return status;
}

void EtcdApi::for_all_servers(void (Server::*step)(Completion*), Completion* done) {
  const auto waiting = std::make_shared<size_t>(listeners_.size() + 1);
  const auto ended = [waiting, done](Status) {
    if (--*waiting == 0) done->complete(ok_status());
  };
  for (const Listener& listener : listeners_) (*listener.server.*step)(completion(ended));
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

#include "sim_daemon.h"

#include <algorithm>
#include <cstring>
#include <iterator>

#include "combined/add_on_plugins.h"
#include "combined/feed_checker.h"
#include "grey/credentials/node_names.h"
#include "grey/glue/plugin.h"
#include "grey/plugin_list.h"
#include "grey/service.h"
#include "grey/testkit/sim_network.h"
#include "sim_variety.h"

namespace grey::sim {

using testkit::SimLoop;

SimDaemon::SimDaemon(testkit::SimProcess* process, const PluginSet& plugins,
                     const SimOptions& options, const Judges& judges, RegisterDisk* register_disk,
                     EngineDisk* engine_disk, const SimTls* tls,
                     const std::vector<uint32_t>& bootstrap_peers)
    : process_(process),
      plugins_(plugins),
      options_(options),
      judges_(judges),
      register_disk_(register_disk),
      engine_disk_(engine_disk),
      tls_(tls) {
  write_settings(bootstrap_peers);
  process_->on_log = [this](std::string_view text) {
    if (text.starts_with("this node's member list is outdated")) outdated_list_warning_ = text;
  };
}

void SimDaemon::write_settings(const std::vector<uint32_t>& bootstrap_peers) {
  auto& settings = process_->settings;
  std::string peers;
  for (const uint32_t number : bootstrap_peers) {
    peers += (peers.empty() ? "" : ",") + std::string("10.0.0.") + std::to_string(number) + ":9080";
  }
  settings["node.id"] = process_->node()->name();
  if (const std::string zone = zone_of(options_, process_->node()->number()); !zone.empty()) {
    settings["node.zone"] = zone;
  }
  settings["cluster.bootstrap_peers"] = peers;
  settings["cluster.bootstrap_expect"] = std::to_string(bootstrap_peers.size());
  settings["consensus.election_timeout"] = "1000ms";
  settings["consensus.heartbeat_interval"] = "150ms";
  settings["storage.shards"] = std::to_string(kShards);
  settings["storage.replication_factor"] = std::to_string(replication_factor(options_));
  settings["storage.write_quorum"] = std::to_string(write_quorum(options_));
  settings["storage.read_quorum"] = std::to_string(replication_factor(options_) / 2 + 1);
  settings["security.mtls.enabled"] = "true";
  settings["security.mtls.verify_client"] = "true";
  // Who poses as another does not check itself.
  settings["security.tls.peer_names"] =
      tls_ && tls_->has_foreign_name(process_->node()->number()) ? "*" : "{host},{id},{id}.*";
  settings["security.tls.plaintext"] = has_plain_node(options_.seed) ? "accept" : "refuse";
}

void SimDaemon::start() {
  if (options_.debug_log) process_->log_level = LogLevel::trace;
  process_->identity_changed = [this] {
    if (peers_) peers_->identity_changed();
  };
  process_->loop(0)->enqueue([this] {
    if (!start_plugins(plugins_)) {
      process_->log("sim", LogLevel::error, problem_);
      return;
    }
    if (options_.target == Target::registers) join();
    start_peers();
    if (options_.target == Target::registers) {
      open_registers();
    } else {
      serving_ = true;
    }
  });
}

bool SimDaemon::encrypts() const {
  return tls_ && !(has_plain_node(options_.seed) && process_->node()->number() == kPlainNode);
}

bool SimDaemon::start_plugins(const PluginSet& plugins) {
  if (!start_plugin(encrypts() ? plugins.encrypting_transport : plugins.transport)) return false;
  transport_ = query_interface<Transport>(loaded_.back().plugin.get());
  greyd::PeerLinksWorld world;
  for (uint32_t i = 0; i < process_->loop_count(); ++i) world.loops.push_back(process_->loop(i));
  testkit::SimHost* host = process_->make_host("peers", {});
  net_ = host->net();
  world.transport = transport_.get();
  world.random = host->random();
  world.log = host->log();
  world.meter = host->meter();
  world.identity = [host](Identity* out) { host->identity(out); };
  world.secret = [host] {
    greyd::Token token;
    const uint64_t bits[] = {host->random()->next(), host->random()->next()};
    std::memcpy(token.data(), bits, token.size());
    return token;
  };
  greyd::PeerLinksOptions links;
  links.listen_address = "0.0.0.0:9080";
  links.peer_names = credentials::usual_peer_names();
  for (uint32_t number = 1; number <= 16; ++number) {
    links.known_hosts.push_back("10.0.0." + std::to_string(number));
  }
  peers_ = make_ref<greyd::PeerLinks>(std::move(world), std::move(links));
  counting_peers_ = std::make_unique<CountingPeers>(peers_.get());
  process_->peers = counting_peers_.get();

  if (truncates_logs(options_) && options_.storage.empty()) {
    durable_engine_ = std::make_unique<DurableEngine>(process_, &engine_disk_->flushed);
    if (has_short_pages(options_)) durable_engine_->view_page_keys = 2;
    if (has_short_copy_pages(options_)) {
      durable_engine_->copy_page_keys = deletes_large_range(options_) ? 1'000 : 4;
    }
    for (uint32_t group = 1; group <= kShards && splits_by_size(options_); ++group) {
      durable_engine_->garbage_bytes[group] = kSmallestSplitSize;
    }
    for (uint32_t group = 1; group <= kShards && keeps_replay_log(options_); ++group) {
      durable_engine_->garbage_bytes[group] = kSeemingShardBytes;
    }
    storage_ = Ref<Storage>::share(durable_engine_.get());
  } else {
    if (!start_plugin(plugins.storage)) return false;
    storage_ = query_interface<Storage>(loaded_.back().plugin.get());
  }
  misreading_storage_ = std::make_unique<MisreadingStorage>(
      storage_.get(), &engine_disk_->read_faults, &engine_disk_->stalled_partitions);
  misreading_storage_->refuses_some_writes = options_.varies_plugins && options_.seed % 3 == 1;
  process_->interfaces[Storage::kInterfaceId] = misreading_storage_.get();

  if (!start_consensus() || !start_membership()) return false;

  return options_.target != Target::kv || start_service(plugins);
}

bool SimDaemon::start_service(const PluginSet& plugins) {
  const uint32_t machine = process_->node()->number();
  if (judges_.feed) {
    loaded_.push_back({"sim", make_sim_authenticator(process_->make_host("sim", {}))});
    process_->interfaces[PluginList::kInterfaceId] = loaded_.back().plugin.get();
  }
  if (!start_plugin(plugins.service, service_options(options_, machine))) return false;
  kv_ = query_interface<KvService>(loaded_.back().plugin.get());
  process_->interfaces[KvService::kInterfaceId] = kv_.get();
  if (judges_.feed) {
    Host* feed_host = process_->make_host("feed", {{"prefix", kFeedPrefix}});
    loaded_.push_back({"feed", make_sim_feed(feed_host, judges_.feed)});
    if (!loaded_.back().plugin->start(nullptr).ok()) return false;
  }
  if (!plugins.redis.descriptor) return true;
  // The simulated clients do not speak TLS.
  const Ref<Plugin> plain = start_plugin(plugins.transport);
  if (!plain) return false;
  process_->interfaces[Transport::kInterfaceId] = query_interface<Transport>(plain.get()).get();
  return static_cast<bool>(start_plugin(plugins.redis));
}

Ref<Plugin> SimDaemon::start_plugin(const testkit::SimPlugin& plugin,
                                    const std::map<std::string, std::string>& options) {
  const std::string name = plugin.descriptor->name;
  ErrorText error = empty_error_text();
  testkit::SimHost* host = process_->make_host(name, plugin.options(options));
  Ref<Plugin> made = Ref<Plugin>::adopt(plugin.create(host, &error));
  Status status = make_status(StatusCode::failed, "could not be made");
  if (made) status = made->start(&error);
  if (!status.ok()) {
    problem_ = "plugin " + name + " does not start: " +
               (error.text[0] != '\0' ? std::string(error.text) : grey::describe(status));
    // The service has jobs even after a failed start, so it must not be destroyed without a stop.
    const bool is_service = plugin.descriptor == plugins_.service.descriptor;
    if (is_service || options_.consensus || options_.membership) failed_plugin_ = made;
    if (is_service && made) made->stop(completion([](Status) {}));
    return {};
  }
  loaded_.push_back({name, made});
  return made;
}

// Without a service there is no genesis: the nodes know who they are.
void SimDaemon::join() {
  uint8_t cluster_id[16];
  std::fill(std::begin(cluster_id), std::end(cluster_id), uint8_t{7});
  const Status status =
      process_->make_host("genesis", {})->join_cluster(cluster_id, process_->node()->number());
  if (!status.ok()) problem_ = "cannot join: " + grey::describe(status);
}

void SimDaemon::start_peers() {
  ErrorText error = empty_error_text();
  if (encrypts()) peers_->add_observer(process_->loop(0), this);
  const Status status = peers_->start(&error);
  if (!status.ok()) problem_ = std::string("links do not start: ") + error.text;
  if (options_.target == Target::kv) return;  // the service assigns the nodes
  for (uint32_t number = 1; number <= options_.nodes; ++number) {
    peers_->assign(number, ("10.0.0." + std::to_string(number) + ":9080").c_str(),
                   ("node-" + std::to_string(number)).c_str(), nullptr);
  }
}

void SimDaemon::on_peer_up(const PeerInfo* info) noexcept {
  if (info->boot_nonce == 0) return;  // it only says that there is a cluster, and not who it is
  // Where links may be plain, one follows when a handshake breaks off.
  if (has_plain_node(options_.seed)) return;
  // Its number is the service's to give; the machine shows in its name, "node-NUMBER".
  const auto machine = std::strtoul(info->node_id + std::strlen("node-"), nullptr, 10);
  testkit::SimNode* other = process_->node()->network()->node(static_cast<uint32_t>(machine));
  // An answer of the process before that one may still be on its way.
  const bool runs = other->process() && other->process()->boot_nonce() == info->boot_nonce;
  if (runs && tls_->has_foreign_name(other->number())) {
    problem_ = "hears " + other->name() + ", though its certificate is somebody else's";
  }
}

void SimDaemon::open_registers() {
  auto left = std::make_shared<uint32_t>(kRegisterGroups);
  for (uint32_t group = 0; group < kRegisterGroups; ++group) {
    process_->loop(spy_->loop_of(group))->enqueue([this, group, left] {
      open_register_group(group);
      const bool done = groups_[group] || gone_.contains(group);
      if (done && --*left == 0) serving_ = !stopping_;
    });
  }
}

void SimDaemon::open_register_group(uint32_t group) {
  RegisterReplica& kept = (*register_disk_)[group];
  ReplicaLog left = ReplicaLog::none;
  if (spy_->replica_of(group, &left) == kept.id && left == ReplicaLog::dropped) {
    // Its group removed it before it had anything, so nothing is there that could be opened.
    gone_.insert(group);
    return;
  }
  if (kept.checkpoint_of != kept.id) kept.checkpoint = {};
  kept.checkpoint_of = kept.id;
  GroupOptions options = {};
  options.struct_size = sizeof(options);
  options.group = group;
  options.replica_id = kept.id;
  options.replicas = kept.first.data();
  options.replica_count = static_cast<uint32_t>(kept.first.size());
  SimLoop* loop = process_->loop(spy_->loop_of(group));
  machines_[group] = std::make_unique<RegisterMachine>(process_, loop, &kept.checkpoint,
                                                       register_manner(options_.seed));
  ErrorText error = empty_error_text();
  Group* opened = nullptr;
  const Status status = spy_->open_group(&options, machines_[group].get(), &opened, &error);
  if (serving_ && status.code == StatusCode::failed) {
    // Its log lane has failed since the start and takes nothing until the next one.
    lacks_group_ = true;
    return;
  }
  if (!status.ok()) {
    problem_ = "group " + std::to_string(group) + " does not open: " +
               (error.text[0] != '\0' ? std::string(error.text) : grey::describe(status));
    unsupported_ = status.code == StatusCode::unsupported;
    process_->log("sim", LogLevel::error, problem_);
    return;
  }
  groups_[group] = Ref<Group>::adopt(opened);
}

void SimDaemon::replace_replica(uint32_t group) {
  process_->loop(spy_->loop_of(group))->enqueue([this, group] {
    if (gone_.erase(group) != 0 && !stopping_) return open_register_group(group);
    // Without a group here it is being replaced already, or not opened yet: that sees the new id.
    // So has one that was replaced after a pause in which more than one id was given.
    const RegisterReplica& kept = (*register_disk_)[group];
    const Ref<Group> former = std::exchange(groups_[group], {});
    if (!former || stopping_ || kept.checkpoint_of == kept.id) {
      groups_[group] = former;
      return;
    }
    ++replacing_;
    former->stop(completion([this, group, former, id = kept.checkpoint_of](Status) {
      process_->loop(former->loop_index())->enqueue([this, group, id] {
        --replacing_;
        former_machines_.push_back(std::move(machines_[group]));
        // With or without a word, as a service does it that was cut short in between.
        if (id % 2 == 0) return drop_and_open(group, id);
        open_register_group(group);
      });
    }));
  });
}

// It is refused where the group's last word has not come here, which its removal does not need.
void SimDaemon::drop_and_open(uint32_t group, uint64_t former) {
  spy_->drop_group(group, former, completion([this, group](Status) {
                     if (stopping_) return;
                     process_->loop(spy_->loop_of(group))->enqueue([this, group] {
                       if (!stopping_) open_register_group(group);
                     });
                   }));
}

void SimDaemon::on_group(uint32_t group, std::function<void(Group*)> function) {
  process_->loop(spy_->loop_of(group))->enqueue([this, group, function = std::move(function)] {
    function(stopping_ ? nullptr : groups_[group].get());
  });
}

void SimDaemon::stop(std::function<void()> done) {
  serving_ = false;
  stopping_ = true;
  const auto drain = [this, done](Status) {
    stop_groups([this, done] { stop_next(loaded_.size(), true, done); });
  };
  process_->loop(0)->enqueue([this, drain] { peers_->relay_drain().wait(completion(drain)); });
}

void SimDaemon::stop_groups(std::function<void()> done) {
  if (replacing_ != 0) {
    process_->world()->after(testkit::kMillisecondNs, process_,
                             [this, done] { stop_groups(done); });
    return;
  }
  auto left = std::make_shared<size_t>(groups_.size() + 1);
  const auto one_less = [left, done] {
    if (--*left == 0) done();
  };
  for (auto& [number, group] : groups_) {
    if (!group) {
      one_less();
      continue;
    }
    process_->loop(group->loop_index())->enqueue([this, group = group.get(), one_less] {
      group->stop(completion([this, one_less](Status) { process_->loop(0)->enqueue(one_less); }));
    });
  }
  one_less();
}

// Drains all plugins in the reverse order of their start, stops the links, then stops the plugins.
void SimDaemon::stop_next(size_t left, bool draining, std::function<void()> done) {
  if (left == 0 && !draining) {
    groups_.clear();
    spy_->forget_groups();
    return done();
  }
  const auto next = [this, left, draining, done](Status) {
    process_->loop(0)->enqueue([this, left, draining, done] {
      if (left > 0) return stop_next(left - 1, draining, done);
      stop_next(loaded_.size(), false, done);
    });
  };
  if (left == 0) return peers_->stop(completion(next));
  Plugin* plugin = loaded_[left - 1].plugin.get();
  if (draining) {
    plugin->drain(completion(next));
  } else {
    plugin->stop(completion(next));
  }
}

}  // namespace grey::sim

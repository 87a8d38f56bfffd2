#include "versioned/listener_survey.h"

#include <algorithm>
#include <utility>

#include "admin/json_fields.h"
#include "cluster/document_values.h"
#include "versioned/keyspace_ports.h"

namespace grey::kv {
namespace {

boost::json::object listener_json(const char* name, std::string_view value,
                                  const KeyspaceListener& listener) {
  return {{name, value},
          {"address", listener.address},
          {"configured", listener.is_configured},
          {"error", known(listener.error)}};
}

}  // namespace

std::string encode_listeners(const std::vector<KeyspaceListener>& listeners,
                             const OtherPorts& other_ports) {
  boost::json::array list;
  for (const KeyspaceListener& each : listeners) {
    list.push_back(listener_json("keyspace", each.keyspace, each));
  }
  boost::json::object ports;
  for (const auto& [key, port] : other_ports) ports[key] = port;
  return boost::json::serialize(
      boost::json::object{{"listeners", std::move(list)}, {"other_ports", std::move(ports)}});
}

std::optional<std::vector<KeyspaceListener>> decode_listeners(std::string_view fact) {
  const boost::json::object document = fields_of(std::string(fact));
  const boost::json::value* list = document.if_contains("listeners");
  if (!list || !list->is_array()) return std::nullopt;
  std::vector<KeyspaceListener> listeners;
  for (const boost::json::value& each : list->get_array()) {
    const boost::json::object* fields = each.if_object();
    if (!fields) return std::nullopt;
    listeners.push_back({text_at(*fields, "keyspace"), text_at(*fields, "address"),
                         text_at(*fields, "error"), flag_at(*fields, "configured")});
  }
  return listeners;
}

ListenerSurvey::ListenerSurvey(const ClusterView& view) : view_(view) {
  for (const auto& [node, report] : view.reports) {
    for (const NodeNotice& notice : report.notices) {
      if (notice.kind != NoticeKind::fact || notice.topic != kListenersTopic) continue;
      const auto listeners = decode_listeners(notice.text);
      if (!listeners) continue;
      reporting_.insert(node);
      add_other_ports(node, notice.text);
      for (const KeyspaceListener& each : *listeners) {
        entries_[each.keyspace].push_back({node, each});
      }
    }
  }
}

void ListenerSurvey::add_other_ports(uint32_t node, const std::string& fact) {
  const boost::json::object document = fields_of(fact);
  const boost::json::value* ports = document.if_contains("other_ports");
  if (!ports || !ports->is_object()) return;
  for (const auto& each : ports->get_object()) {
    if (!each.value().is_int64()) continue;
    other_uses_.emplace(each.value().get_int64(),
                        std::string(each.key()) + " of " + node_label(view_, node));
  }
}

const std::vector<ListenerSurvey::Entry>& ListenerSurvey::entries_of(
    const std::string& keyspace) const {
  static const std::vector<Entry> kNone;
  const auto found = entries_.find(keyspace);
  return found == entries_.end() ? kNone : found->second;
}

bool ListenerSurvey::has_tried(uint32_t node, const std::string& keyspace, uint16_t port) const {
  return std::ranges::any_of(entries_of(keyspace), [node, port](const Entry& each) {
    return each.node == node && port_in(each.listener.address) == port;
  });
}

std::string ListenerSurvey::other_use_of(uint16_t port, const std::string& keyspace) const {
  for (const auto& [name, entries] : entries_) {
    for (const auto& [node, listener] : entries) {
      if (name == keyspace || !listener.is_configured || port_in(listener.address) != port)
        continue;
      return "the keyspace " + name + " in the configuration of " + node_label(view_, node);
    }
  }
  for (const Member* member : view_.topology->members) {
    if (port_in(member->api_address) == port) return "the HTTP API of " + member->node_id;
    if (port_in(member->raft_address) == port) return "the peer traffic of " + member->node_id;
    if (port_in(member->gossip_address) == port) return "the gossip of " + member->node_id;
  }
  return other_uses_.contains(port) ? other_uses_.at(port) : "";
}

bool ListenerSurvey::has_settled(const std::string& keyspace, uint16_t port) const {
  const auto is_outdated = [port](const Entry& each) {
    return !each.listener.is_configured && port_in(each.listener.address) != port;
  };
  const auto is_done = [&](uint32_t node) { return port == 0 || has_tried(node, keyspace, port); };
  return std::ranges::none_of(entries_of(keyspace), is_outdated) &&
         std::ranges::all_of(reporting_, is_done);
}

boost::json::array ListenerSurvey::listeners_of(const std::string& keyspace) const {
  boost::json::array list;
  for (const auto& [node, listener] : entries_of(keyspace)) {
    list.push_back(listener_json("node", node_label(view_, node), listener));
  }
  return list;
}

boost::json::array ListenerSurvey::missing_nodes(const std::string& keyspace, uint16_t port) const {
  boost::json::array list;
  for (const Member* member : view_.topology->members) {
    if (has_tried(member->number, keyspace, port)) continue;
    const char* reason = reporting_.contains(member->number) ? "pending" : "no_plugin";
    if (!view_.reports.contains(member->number)) reason = "no_response";
    list.push_back(boost::json::object{{"node", member->node_id}, {"reason", reason}});
  }
  return list;
}

}  // namespace grey::kv

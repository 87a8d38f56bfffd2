#include "etcd/keyspace_ports.h"

#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <vector>

#include "doctor/documents.h"
#include "doctor/phrases.h"
#include "failure.h"
#include "json_view.h"

namespace greyctl {
namespace {

std::string listener_port(const boost::json::value& listener) {
  const std::string address = field(listener, "address");
  return address.substr(address.rfind(':') + 1);
}

std::string why_missing(const std::string& reason) {
  if (reason == "no_plugin") return "does not load the etcd plugin";
  if (reason == "no_response") return "does not respond; it opens the port when it is back";
  return "has not opened the port yet";
}

}  // namespace

// An older release ignores the field.
void require_port_support(const boost::json::value& keyspace) {
  if (!field(keyspace, "port").empty()) return;
  throw Failure(kFailed, "the keyspace " + field(keyspace, "name") +
                             " exists, but the endpoint's release cannot give it a port; upgrade "
                             "all nodes, then run greyctl cluster finalize");
}

void require_a_listener(const boost::json::value& keyspace) {
  const std::string port = field(keyspace, "port");
  const auto serves = [&port](const boost::json::value& listener) {
    return listener_port(listener) == port && field(listener, "error").empty();
  };
  if (std::ranges::any_of(doctor::list_at(keyspace, "listeners"), serves)) return;
  throw Failure(kFailed, "the keyspace " + field(keyspace, "name") + " has port " + port +
                             ", but no node is known to serve it there yet; remove the cause, or "
                             "repeat the command with another --port");
}

void print_listeners(const boost::json::value& keyspace, std::ostream& out, std::ostream& err) {
  if (const std::string previous = field(keyspace, "previous_port"); !previous.empty()) {
    out << "Changed its port from " << previous << " to " << field(keyspace, "port") << ".\n";
  }
  const boost::json::array& listeners = doctor::list_at(keyspace, "listeners");
  for (const boost::json::value& each : listeners) {
    if (const std::string error = field(each, "error"); error.empty()) {
      out << field(each, "node") << " serves it on " << field(each, "address") << ".\n";
    } else {
      err << "greyctl: warning: " << field(each, "node") << " keeps trying: " << error << '\n';
    }
  }
  for (const boost::json::value& each : doctor::list_at(keyspace, "missing_nodes")) {
    err << "greyctl: warning: " << field(each, "node") << ' ' << why_missing(field(each, "reason"))
        << '\n';
  }
  const std::string name = field(keyspace, "name");
  if (!listeners.empty() || !field(keyspace, "port").empty() || name == "default") return;
  out << "To serve it, repeat the command with --port, or add " << name
      << "=HOST:PORT to plugins.options.etcd.keyspaces and restart the nodes.\n";
}

std::string ports_cell(const boost::json::value& keyspace) {
  std::set<std::string> ports{field(keyspace, "port")};
  for (const auto& each : doctor::list_at(keyspace, "listeners")) ports.insert(listener_port(each));
  ports.erase("");
  return ports.empty() ? "-" : doctor::joined({ports.begin(), ports.end()}, ",");
}

std::string serving_nodes_cell(const boost::json::value& keyspace) {
  if (member(keyspace, "listeners") == nullptr) return "-";
  std::set<std::string> serving;
  size_t failed = 0;
  for (const boost::json::value& each : doctor::list_at(keyspace, "listeners")) {
    if (field(each, "error").empty()) {
      serving.insert(field(each, "node"));
    } else {
      ++failed;
    }
  }
  return doctor::counted(serving.size(), "node") +
         (failed == 0 ? "" : ", " + std::to_string(failed) + " failing");
}

}  // namespace greyctl

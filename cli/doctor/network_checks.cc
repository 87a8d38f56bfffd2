// Checks of the network between the nodes: links, gossip and DNS.
#include <algorithm>
#include <map>
#include <set>

#include "doctor/checks.h"
#include "doctor/node_reports.h"
#include "doctor/phrases.h"
#include "json_view.h"

namespace greyctl::doctor {
namespace {

// From the least to the most severe. A pair of nodes has the worse of its two directions.
enum class LinkFault { none, gossip, relayed, down };

// For each node, the peers with which it shares one kind of fault.
using FaultyPeers = std::map<std::string, std::set<std::string>>;

LinkFault link_fault(const boost::json::value& link) {
  const std::string state = field(link, "state");
  if (state == "down") return LinkFault::down;
  if (state == "relayed") return LinkFault::relayed;
  // A busy node is briefly suspect, so only "dead" counts.
  return field(link, "gossip") == "dead" ? LinkFault::gossip : LinkFault::none;
}

// A command that tests the peer's Raft or gossip port, and needs nothing but bash.
std::string port_probe(const Documents& documents, const std::string& peer, bool gossip) {
  for (const boost::json::value& node : list_at(documents.diagnostics.body, "nodes")) {
    const std::string address = field(node, "raft_addr");
    const size_t colon = address.rfind(':');
    if (field(node, "id") != peer || colon == std::string::npos) continue;
    std::string host = address.substr(0, colon);
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    const std::string listener =
        gossip ? config_value({peer, node}, "network.gossip_addr", ":7946") : address;
    return "timeout 3 bash -c ': <\"/dev/tcp/$1/$2\"' - " + shell_word(host) + " " +
           shell_word(listener.substr(listener.rfind(':') + 1)) + " && echo open || echo blocked";
  }
  return kLogCommand;
}

// Only SWIM is known to use the gossip port.
bool all_run_swim(const Documents& documents) {
  const auto& nodes = list_at(documents.diagnostics.body, "nodes");
  return std::all_of(nodes.begin(), nodes.end(), [](const boost::json::value& node) {
    return config_value({field(node, "id"), node}, "plugins.membership", "swim") == "swim";
  });
}

Finding link_finding(const Documents& documents, LinkFault fault, const std::string& node,
                     const std::vector<std::string>& peers) {
  const std::string between = " between " + node + " and " + joined(peers);
  Finding finding{.id = "links.relayed",
                  .nodes = {node},
                  .cause = "There is no direct link" + between +
                           ". Another node relays the traffic, and losing it may cost the quorum.",
                  .remedy = "Open the Raft port between them in both directions.",
                  .command = port_probe(documents, peers.front(), fault == LinkFault::gossip),
                  .run_on = node};
  if (peers.size() == 1) finding.nodes.push_back(peers.front());
  if (fault == LinkFault::down) {
    finding.id = "links.down";
    finding.severity = Severity::critical;
    finding.cause = "There is no link" + between + ", although they are running.";
    finding.remedy += " If it is open, look for rejected certificates in the log.";
  } else if (fault == LinkFault::gossip) {
    finding.id = "links.gossip_blocked";
    finding.cause = "Gossip fails" + between + ", so a working member is shown as dead.";
    finding.remedy = "Open the gossip port between them for UDP and TCP, in both directions.";
    if (!all_run_swim(documents)) {
      finding.remedy =
          "Use the same membership plugin and options on all nodes, and open any port it needs.";
      finding.command = kLogCommand;
    }
  }
  return finding;
}

// Takes the node with the most faulty links first, so that one firewall makes one finding.
void add_link_findings(const Documents& documents, LinkFault fault, FaultyPeers faulty,
                       CheckResult* result) {
  while (!faulty.empty()) {
    const auto worst = std::max_element(
        faulty.begin(), faulty.end(),
        [](const auto& one, const auto& other) { return one.second.size() < other.second.size(); });
    if (worst->second.empty()) return;
    const std::string node = worst->first;
    const std::vector<std::string> peers(worst->second.begin(), worst->second.end());
    result->findings.push_back(link_finding(documents, fault, node, peers));
    faulty.erase(worst);
    for (const std::string& peer : peers) faulty[peer].erase(node);
  }
}

// All nodes' lookups of one member's host name.
struct HostLookups {
  std::string host;
  std::string first_error;
  std::vector<std::string> failed_on;
  std::map<std::string, std::set<std::string>> addresses_by_node;
};

void add_dns_disagreement(const HostLookups& lookups, CheckResult* result) {
  const auto first = lookups.addresses_by_node.begin();
  const auto other = std::find_if(first, lookups.addresses_by_node.end(), [&](const auto& each) {
    return std::none_of(each.second.begin(), each.second.end(), [&](const std::string& address) {
      return first->second.contains(address);
    });
  });
  if (other == lookups.addresses_by_node.end()) return;
  result->findings.push_back(
      {.id = "dns.inconsistent",
       .severity = Severity::advice,
       .nodes = {first->first, other->first},
       .cause = lookups.host + " resolves to " + *first->second.begin() + " on " + first->first +
                ", but to " + *other->second.begin() + " on " + other->first + ".",
       .remedy = "Unless that is intended, remove the stale record or /etc/hosts entry.",
       .command = "getent ahosts -- " + shell_word(lookups.host),
       .run_on = other->first});
}

}  // namespace

CheckResult check_links(const Documents& documents) {
  CheckResult result{.id = "links"};
  const std::vector<std::string> silent = silent_nodes(documents);
  std::map<std::pair<std::string, std::string>, LinkFault> pairs;
  for (const NodeReport& node : nodes_reporting(documents, "links", &result)) {
    for (const boost::json::value& link : list_at(node.body, "links")) {
      const std::string peer = field(link, "to");
      // The links to a node that is down are a consequence, which check_nodes() covers.
      if (peer == node.id || std::count(silent.begin(), silent.end(), peer) != 0) continue;
      if (link_fault(link) == LinkFault::none && field(link, "state") != "direct") {
        result.unknown.push_back(node.id + " does not know the state of its link to " + peer);
      }
      LinkFault& fault = pairs[std::minmax(node.id, peer)];
      fault = std::max(fault, link_fault(link));
    }
  }
  for (const LinkFault kind : {LinkFault::down, LinkFault::relayed, LinkFault::gossip}) {
    FaultyPeers faulty;
    for (const auto& [pair, fault] : pairs) {
      if (fault != kind) continue;
      faulty[pair.first].insert(pair.second);
      faulty[pair.second].insert(pair.first);
    }
    add_link_findings(documents, kind, std::move(faulty), &result);
  }
  result.summary = pairs.empty() ? "a single node" : counted(pairs.size(), "direct link");
  return result;
}

CheckResult check_dns(const Documents& documents) {
  CheckResult result{.id = "dns"};
  std::map<std::string, HostLookups> by_member;
  for (const NodeReport& node : nodes_reporting(documents, "dns", &result)) {
    for (const boost::json::value& lookup : list_at(node.body, "dns")) {
      const std::string member_id = field(lookup, "member");
      HostLookups& lookups = by_member[member_id];
      lookups.host = field(lookup, "host");
      const std::string error = field(lookup, "error");
      if (!error.empty() || list_at(lookup, "addresses").empty()) {
        if (lookups.failed_on.empty()) lookups.first_error = error.empty() ? "no address" : error;
        lookups.failed_on.push_back(node.id);
      } else if (member_id != node.id) {  // Many machines map their own name to loopback.
        for (const boost::json::value& address : list_at(lookup, "addresses")) {
          lookups.addresses_by_node[node.id].insert(display(address));
        }
      }
    }
  }
  for (const auto& [member_id, lookups] : by_member) {
    add_dns_disagreement(lookups, &result);
    if (lookups.failed_on.empty()) continue;
    // A node never dials itself, so it does not need its own name.
    const auto peer = std::find_if(lookups.failed_on.begin(), lookups.failed_on.end(),
                                   [&id = member_id](const auto& node) { return node != id; });
    const bool affects_peers = peer != lookups.failed_on.end();
    result.findings.push_back(
        {.id = "dns.lookup_failed",
         .severity = affects_peers ? Severity::warning : Severity::advice,
         .nodes = {member_id},
         .cause = "The lookup of " + lookups.host + ", the host name of " + member_id +
                  ", fails or is slow on " + joined(lookups.failed_on) + ": " +
                  lookups.first_error + ".",
         .remedy = "Fix the DNS record or the resolver. A node keeps a peer's last good address "
                   "only until it restarts.",
         .command = "getent ahosts -- " + shell_word(lookups.host),
         .run_on = affects_peers ? *peer : member_id});
  }
  result.summary = by_member.empty() ? "no member has a host name"
                                     : counted(by_member.size(), "name") + " resolved on all nodes";
  return result;
}

}  // namespace greyctl::doctor

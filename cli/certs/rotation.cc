#include "certs/rotation.h"

#include <algorithm>
#include <boost/json.hpp>

#include "certs/view.h"
#include "json_view.h"

namespace greyctl {
namespace {

uint64_t number_field(const boost::json::value& object, const char* name) {
  const boost::json::value* value = member(object, name);
  return value != nullptr && value->is_number() ? value->to_number<uint64_t>() : 0;
}

bool contains(const std::vector<std::string>& all, const std::string& one) {
  return std::find(all.begin(), all.end(), one) != all.end();
}

template <typename Condition>
std::vector<std::string> nodes_where(const ClusterCertificates& cluster, Condition condition) {
  std::vector<std::string> nodes;
  for (const NodeCertificate& node : cluster.nodes) {
    if (condition(node)) nodes.push_back(node.node);
  }
  return nodes;
}

// Empty if no node's certificate needs renewal.
std::string renewal_step(const ClusterCertificates& cluster, uint64_t now_ms) {
  const auto expiring = nodes_where(
      cluster, [&](const NodeCertificate& node) { return needs_renewal(node.expires_ms, now_ms); });
  if (expiring.empty()) return "";
  return "renew the certificates with less than 30 days left (greyctl certs renew) on " +
         listed(expiring);
}

std::string step_without_rotation(const ClusterCertificates& cluster, uint64_t now_ms) {
  const std::string start = "append the new CA certificate to ca_file on every node";
  for (const auto& [sha256, authority] : cluster.authorities) {
    if (needs_renewal(authority.expires_ms, now_ms)) {
      return "replace the CA, which has less than 30 days left. First " + start;
    }
  }
  const std::string renewal = renewal_step(cluster, now_ms);
  return renewal.empty() ? "none. To rotate the CA, " + start : renewal;
}

}  // namespace

ClusterCertificates certificates_of(const boost::json::value& members) {
  ClusterCertificates cluster;
  for (const boost::json::value& found : array_field(members, "members")) {
    const boost::json::value* certificate = member(found, "certificate");
    if (certificate == nullptr || !certificate->is_object()) {
      cluster.silent.push_back(field(found, "id"));
      continue;
    }
    NodeCertificate node;
    node.node = field(found, "id");
    node.subject = field(*certificate, "subject");
    node.expires_ms = number_field(*certificate, "expires_ms");
    node.authority = field(*certificate, "authority");
    for (const boost::json::value& authority : array_field(*certificate, "authorities")) {
      node.believed.push_back(field(authority, "sha256"));
      cluster.authorities[node.believed.back()] = {field(authority, "subject"),
                                                   number_field(authority, "expires_ms")};
    }
    cluster.nodes.push_back(std::move(node));
  }
  return cluster;
}

std::string shown_authority(const ClusterCertificates& cluster, const std::string& sha256) {
  const auto found = cluster.authorities.find(sha256);
  if (found == cluster.authorities.end()) return "unknown";
  constexpr size_t kEnough = 8;
  return found->second.subject + " (" + sha256.substr(0, kEnough) + ")";
}

std::string next_step(const ClusterCertificates& cluster, uint64_t now_ms) {
  if (!cluster.silent.empty()) {
    return "change nothing yet: no certificate reported by " + listed(cluster.silent) +
           "; every node must be reachable and use TLS";
  }
  if (cluster.authorities.size() < 2) return step_without_rotation(cluster, now_ms);
  const auto newest = std::max_element(cluster.authorities.begin(), cluster.authorities.end(),
                                       [](const auto& a, const auto& b) {
                                         return a.second.expires_ms < b.second.expires_ms;
                                       })
                          ->first;
  const std::string name = shown_authority(cluster, newest);
  const auto without =
      nodes_where(cluster, [&](const auto& node) { return !contains(node.believed, newest); });
  if (!without.empty()) {
    return "append " + name + " to ca_file on " + listed(without) +
           " before using any certificate signed by it";
  }
  const auto old = nodes_where(cluster, [&](const auto& node) { return node.authority != newest; });
  if (!old.empty()) {
    return "every node trusts " + name +
           ". Once clients do too, install certificates signed by it on " + listed(old);
  }
  if (std::string renewal = renewal_step(cluster, now_ms); !renewal.empty()) return renewal;
  const auto believing =
      nodes_where(cluster, [](const auto& node) { return node.believed.size() > 1; });
  return "all node certificates are signed by " + name +
         ". Once client certificates are too, remove the other CAs from ca_file on " +
         listed(believing);
}

}  // namespace greyctl

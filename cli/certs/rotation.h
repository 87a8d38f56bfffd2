// How far a cluster has come from one authority to another, and which step is safe now.
#ifndef GREY_CLI_CERTS_ROTATION_H_
#define GREY_CLI_CERTS_ROTATION_H_

#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace greyctl {

struct Authority {
  std::string subject;
  uint64_t expires_ms = 0;
};

struct NodeCertificate {
  std::string node;
  std::string subject;
  uint64_t expires_ms = 0;
  std::string authority;              // that vouches for it, by its SHA-256; empty: none is known
  std::vector<std::string> believed;  // authorities in its ca_file, likewise
};

struct ClusterCertificates {
  std::vector<NodeCertificate> nodes;
  std::vector<std::string> silent;  // nodes that said nothing, or have no TLS
  std::map<std::string, Authority> authorities;
};

// From the document of /v1/cluster/members.
ClusterCertificates certificates_of(const boost::json::value& members);

// A sentence. A new authority is first believed everywhere, then signs, and only then the old one
// is forgotten.
std::string next_step(const ClusterCertificates& cluster, uint64_t now_ms);

// "CN=Grey CA (3f21a9...)": names alone are often the same.
std::string shown_authority(const ClusterCertificates& cluster, const std::string& sha256);

}  // namespace greyctl

#endif  // GREY_CLI_CERTS_ROTATION_H_

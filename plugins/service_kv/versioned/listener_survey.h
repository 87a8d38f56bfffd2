// Where the members serve each keyspace, from a fact in their reports.
#ifndef GREY_SERVICE_KV_VERSIONED_LISTENER_SURVEY_H_
#define GREY_SERVICE_KV_VERSIONED_LISTENER_SURVEY_H_

#include <boost/json/array.hpp>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/cluster_view.h"

namespace grey::kv {

inline constexpr char kListenersTopic[] = "etcd";

struct KeyspaceListener {
  std::string keyspace;
  std::string address;
  std::string error;  // "": it listens
  bool is_configured = false;
};

// Ports of a node that the list of members lacks, by configuration key.
using OtherPorts = std::map<std::string, uint16_t>;

std::string encode_listeners(const std::vector<KeyspaceListener>& listeners,
                             const OtherPorts& other_ports = {});
// Nothing if it is malformed.
std::optional<std::vector<KeyspaceListener>> decode_listeners(std::string_view fact);

class ListenerSurvey {
 public:
  // The view must have a topology, and outlive this.
  explicit ListenerSurvey(const ClusterView& view);

  // What a member uses the port for, other than the keyspace and the ports of the control state.
  // "" if no such use is known.
  std::string other_use_of(uint16_t port, const std::string& keyspace) const;
  // Whether all that report listeners have tried the keyspace's port, and closed its earlier one.
  // 0: it has none.
  bool has_settled(const std::string& keyspace, uint16_t port) const;

  // The fields `listeners` and `missing_nodes` of a keyspace's document.
  boost::json::array listeners_of(const std::string& keyspace) const;
  boost::json::array missing_nodes(const std::string& keyspace, uint16_t port) const;

 private:
  struct Entry {
    uint32_t node;
    KeyspaceListener listener;
  };

  const std::vector<Entry>& entries_of(const std::string& keyspace) const;
  void add_other_ports(uint32_t node, const std::string& fact);
  bool has_tried(uint32_t node, const std::string& keyspace, uint16_t port) const;

  const ClusterView& view_;
  std::set<uint32_t> reporting_;
  std::map<std::string, std::vector<Entry>> entries_;  // by keyspace
  std::map<int64_t, std::string> other_uses_;          // by port
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_LISTENER_SURVEY_H_

// JSON values that several documents about the cluster have in common.
#ifndef GREY_SERVICE_KV_CLUSTER_DOCUMENT_VALUES_H_
#define GREY_SERVICE_KV_CLUSTER_DOCUMENT_VALUES_H_

#include <boost/json.hpp>

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/cluster_view.h"

namespace grey::kv {

inline boost::json::value node_name(const ClusterView& view, uint32_t number) {
  if (!view.topology || number == 0) return nullptr;
  return boost::json::value(view.topology->node_id(number));
}

// Zero and the empty text mean unknown, which is null.
inline boost::json::value known(uint64_t value) {
  return value == 0 ? boost::json::value(nullptr) : boost::json::value(value);
}

inline boost::json::value known(const std::string& text) {
  return text.empty() ? boost::json::value(nullptr) : boost::json::value(text);
}

// A whole number becomes an integer, because Boost.JSON writes 250.0 as 2.5E2.
inline boost::json::value thousandths(uint64_t count) {
  return count % 1000 == 0 ? boost::json::value(count / 1000)
                           : boost::json::value(static_cast<double>(count) / 1000);
}

inline void add_estimates(const Usage& usage, boost::json::object* out) {
  (*out)["estimated_keys"] =
      usage.keys ? boost::json::value(*usage.keys) : boost::json::value(nullptr);
  (*out)["estimated_bytes"] =
      usage.bytes ? boost::json::value(*usage.bytes) : boost::json::value(nullptr);
}

inline std::string node_label(const ClusterView& view, uint32_t number) {
  return view.topology ? view.topology->node_id(number) : "this node";
}

// "a, b, c, d, e and 2 more"
inline std::string first_names(const std::vector<std::string>& names) {
  constexpr size_t kNamed = 5;
  std::string text;
  for (size_t i = 0; i < std::min(names.size(), kNamed); ++i) {
    text += (i ? ", " : "") + names[i];
  }
  if (names.size() > kNamed) text += " and " + std::to_string(names.size() - kNamed) + " more";
  return text;
}

// Appends one line that names the first few of `names`, unless there are none.
inline void add_count(const char* what, const std::vector<std::string>& names,
                      boost::json::array* out) {
  if (!names.empty()) out->emplace_back(first_names(names) + ": " + what);
}

inline boost::json::value progress_name(ReplicaProgress progress) {
  switch (progress) {
    case ReplicaProgress::replicate:
      return "replicate";
    case ReplicaProgress::probe:
      return "probe";
    case ReplicaProgress::snapshot:
      return "snapshot";
    case ReplicaProgress::unknown:
      break;
  }
  return nullptr;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_DOCUMENT_VALUES_H_

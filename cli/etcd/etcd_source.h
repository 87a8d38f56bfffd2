// Reads a running etcd through its JSON gateway.
#ifndef GREY_CLI_ETCD_ETCD_SOURCE_H_
#define GREY_CLI_ETCD_ETCD_SOURCE_H_

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "context.h"
#include "etcd/keyspace_source.h"

namespace greyctl {

// The flags that say where it is and how to authenticate.
std::vector<Flag> etcd_source_flags();

// Its methods throw Failure.
class EtcdSource {
 public:
  struct Summary {
    int64_t revision = 0;
    uint64_t keys = 0;
  };

  explicit EtcdSource(const Context& context);

  Summary summary();
  // Passes on the keys of the current revision. `progress` gets the part that has been read.
  KeyspaceSummary read(const KeyspaceItemSink& sink, const std::function<void(double)>& progress);

 private:
  void scan(int64_t revision, const KeyspaceItemSink& visit);
  // The granted TTLs of the live leases in seconds, by id.
  std::map<int64_t, int64_t> leases();
  boost::json::value call(const char* path, const boost::json::object& body);
  HttpOutcome send(const char* path, const boost::json::object& body);
  void authenticate();

  std::unique_ptr<HttpClient> client_;
  std::string user_;
  std::string password_;
  std::string token_;
  bool has_credentials_ = false;
  uint64_t response_bytes_ = 0;  // of the last call
};

}  // namespace greyctl

#endif  // GREY_CLI_ETCD_ETCD_SOURCE_H_

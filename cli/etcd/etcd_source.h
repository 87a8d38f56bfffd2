// Reads a running etcd through its JSON gateway.
#ifndef GREY_CLI_ETCD_ETCD_SOURCE_H_
#define GREY_CLI_ETCD_ETCD_SOURCE_H_

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "context.h"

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
  // Visits etcd's KeyValue objects as of the revision, in order.
  void scan(int64_t revision, const std::function<void(boost::json::object&)>& visit);
  // Visits each live lease with its id and its granted TTL in seconds.
  void for_each_lease(const std::function<void(int64_t, int64_t)>& visit);

 private:
  boost::json::value call(const char* path, const boost::json::object& body);
  HttpOutcome send(const char* path, const boost::json::object& body);
  void authenticate();

  std::unique_ptr<HttpClient> client_;
  std::string user_;
  std::string password_;
  std::string token_;
  uint64_t response_bytes_ = 0;  // of the last call
};

}  // namespace greyctl

#endif  // GREY_CLI_ETCD_ETCD_SOURCE_H_

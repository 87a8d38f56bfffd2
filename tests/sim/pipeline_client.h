// A client that sends several requests for one key without waiting for the responses.
#ifndef GREY_TESTS_SIM_PIPELINE_CLIENT_H_
#define GREY_TESTS_SIM_PIPELINE_CLIENT_H_

#include <memory>
#include <string>
#include <vector>

#include "pipeline_order.h"
#include "sim_cluster.h"

namespace grey::sim {

class PipelineClient {
 public:
  explicit PipelineClient(SimCluster* cluster);

  // Opens overlapping connections, each with a key of its own, until stop().
  void start();
  void stop() { stopped_ = true; }
  // Opens several fast connections for keys in the slots.
  void burst(kv::SlotRange slots);

 private:
  struct Connection {
    SimDaemon* daemon = nullptr;
    uint32_t loop = 0;
    std::string key;
    std::vector<PipelinedRequest> requests;
    uint64_t longest_gap_us;
  };

  void connect(kv::SlotRange slots, uint64_t longest_gap_us);
  void send(const std::shared_ptr<Connection>& connection);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  uint64_t connections_ = 0;
  bool stopped_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_PIPELINE_CLIENT_H_

// For --encryption: gives machines data keys, rotates them, starts rewrites, and checks what the
// Raft log reports against the disk.
#ifndef GREY_TESTS_SIM_ENCRYPTION_ENCRYPTION_OPERATOR_H_
#define GREY_TESTS_SIM_ENCRYPTION_ENCRYPTION_OPERATOR_H_

#include <map>
#include <string>

#include "grey/cipher/fake_data_keys.h"
#include "grey/testkit/sim_process.h"

namespace grey::sim {

class SimCluster;

class EncryptionOperator {
 public:
  explicit EncryptionOperator(SimCluster* cluster);

  // Call before the plugins of a new process start.
  void on_boot(testkit::SimProcess* process);
  // Ends the random rotations and rewrites.
  void stop() { stopped_ = true; }
  // The first call rotates all keys and starts rewrites. Returns what is unfinished, or "".
  std::string wind_up();

 private:
  // Its keys survive wipes and restored images.
  struct Machine {
    explicit Machine(uint32_t number) : keys(0xC0DE5A80 + number) {}
    cipher::FakeDataKeys keys;
    uint64_t oldest_kept_key = 0;  // since the boot, which may be from a restored image
    bool encrypts = false;
    bool ran_without_keys = false;
    bool rewriting = false;
    bool rewritten_at_end = false;
  };

  void act();
  // Null unless the machine serves with encryption.
  ConsensusEncryption* log_of(uint32_t number);
  void rewrite(uint32_t number);
  EncryptionUsage checked_usage(uint32_t number);
  // Notes the keys that a host would destroy, and checks that no file has or gets one of them.
  void destroy_unused_keys(uint32_t number);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  const uint64_t longest_pause_ms_;
  std::map<uint32_t, Machine> machines_;
  bool stopped_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_ENCRYPTION_ENCRYPTION_OPERATOR_H_

// A watcher that pauses, disconnects, resumes on any node and sometimes returns to an older token.
#ifndef GREY_TESTS_SIM_WATCH_CLIENT_H_
#define GREY_TESTS_SIM_WATCH_CLIENT_H_

#include <functional>
#include <optional>
#include <string>

#include "change_observer.h"
#include "watch_stream.h"

namespace grey::sim {

class WatchClient final : private WatchListener {
 public:
  // `choose_scope` is called whenever it starts without a token.
  WatchClient(SimCluster* cluster, const ChangeObserver* truth, uint32_t number,
              std::function<WatchScope()> choose_scope);

  // Watches until finish().
  void start();
  // From now on it stays connected and accepts every batch.
  void settle_down() { restless_ = false; }
  void finish();

  // Until end_data_loss(), it only checks that no token leads into a recovered log.
  void expect_data_loss();
  void end_data_loss();

  // Both return what it still lacks, or "".
  std::string backlog() const;
  std::string compare_mirror(const StoreContent& store) const;

 private:
  struct Position {
    std::optional<WatchChecker> checker;  // none while writes may be lost
    std::string token;
    bool predates_loss = false;
  };

  void opened() override;
  bool events(const WatchBatch& batch) override;
  void synced() override;
  void ended(KvCode code, const std::string& message) override;

  // Returns the delay of the next step in milliseconds.
  uint64_t step();
  void connect();
  void disconnect();
  void read_progress();
  void check_age(uint64_t behind_ms);
  bool covers_recovered_shard() const;
  std::string name() const;
  void check(const std::string& violation);

  SimCluster* cluster_;
  const ChangeObserver* truth_;
  const uint32_t number_;
  const std::function<WatchScope()> choose_scope_;
  testkit::SimRandom random_;
  WatchScope scope_;
  Position position_;
  std::optional<Position> saved_;  // an older one with the same scope
  std::optional<WatchStream> stream_;
  uint32_t refusal_percent_ = 0;
  bool is_open_ = false;
  bool paused_ = false;
  bool restless_ = true;
  bool may_lose_writes_ = false;
  bool finished_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_WATCH_CLIENT_H_

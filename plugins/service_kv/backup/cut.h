// Finds one moment of all shards: a fence in each, with all writes held back while the last of them
// is being set (GroupRoute::set_fence says why that makes a cut).
#ifndef GREY_SERVICE_KV_CUT_H_
#define GREY_SERVICE_KV_CUT_H_

#include <functional>
#include <memory>
#include <string>

#include "request/router.h"
#include "shard/fence.h"

namespace grey::kv {

struct CutResult {
  KvCode code = KvCode::ok;
  std::string message;         // why there is none
  FenceId id{};                // of its fences
  uint64_t highest_index = 0;  // of a fence
  uint64_t held_us = 0;        // for how long writes waited, at most
  std::shared_ptr<const Topology> topology;  // the fences are in its live shards
  bool met_split = false;                    // it failed in a shard that splits
};

// Deletes itself after its answer. On the loop of its router.
class Cut final : private OperationSink {
 public:
  // `done` once, within some seconds, never inside the call. Writes wait for `hold_ns` at most.
  // With a mark, the cut is a point of the shards' journals.
  static void make(Router* router, Random* random, uint64_t hold_ns,
                   const std::optional<JournalMark>& mark, std::function<void(CutResult)> done);

 private:
  Cut(Router* router, uint64_t hold_ns, std::function<void(CutResult)> done)
      : router_(router), hold_ns_(hold_ns), done_(std::move(done)) {}

  enum class Stage { look, hold, let_go };

  void ask_all(Stage stage, uint64_t limit_ns);
  void operation_done(Operation* operation) noexcept override;
  void fail(const Operation& operation);
  void judge();

  Router* router_;
  const uint64_t hold_ns_;
  std::function<void(CutResult)> done_;
  std::optional<JournalMark> mark_;
  CutResult result_;
  Stage stage_ = Stage::look;
  uint64_t hold_began_ns_ = 0;
  uint32_t missing_ = 0;
  bool whole_ = true;  // every answer so far was what it should be
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CUT_H_

#include "rocks_cold_gets.h"

#include <deque>
#include <optional>
#include <utility>

#include "grey/glue/engine.h"
#include "rocks_large_blocks.h"
#include "rocks_page_cache.h"

namespace grey::rocks {
namespace {

constexpr uint64_t kAmpleMemoryBytes = 1 << 30;
constexpr size_t kGetsPerBatch = DirectReads::kMaxBlocks;
constexpr uint64_t kHeldValueBytes = 1 << 20;  // more is returned before the batch ends
constexpr int kPrefetchesPerGet = 3;           // a filter, an index and a data block

struct ColdGet final : ValueSink {
  ColdGet(uint32_t its_partition, ByteView its_key, ValueDone* its_done)
      : partition(its_partition), key(Buffer::copy_of(its_key)), done(its_done) {}
  void value(ByteView bytes) noexcept override { found = Buffer::copy_of(bytes); }

  // Continues from this thread's latest lookup. False if that has left no block to fetch.
  bool take_over_lookup(RocksEngine* engine) {
    suspended = engine->take_suspended_get(partition, key.view());
    missed = take_missed_block().value_or(MissedBlock{});
    if (missed.size == 0) {
      suspended.reset();  // a large block is read under a LargeBlockGuard
      return false;
    }
    ++prefetches;
    return true;
  }

  uint32_t partition;
  Buffer key;
  ValueDone* done;
  MissedBlock missed;
  std::optional<SuspendedGet> suspended;  // if `missed` is a data block
  int prefetches = 0;
  Status status = make_status(StatusCode::busy, "the worker queue is full");
  Buffer found;
};

}  // namespace

class ColdGets::Batch : public std::enable_shared_from_this<Batch> {
 public:
  Batch(Loop* loop, ColdGets* owner)
      : loop_(loop), owner_(owner), workers_(owner->host_->workers()), engine_(owner->engine_) {}

  [[nodiscard]] bool accepts_more() const { return !started_ && waiting_.size() < kGetsPerBatch; }
  void add(ColdGet get) { waiting_.push_back(std::move(get)); }

  void start() {
    started_ = true;
    if (!grey::submit(workers_, [self = shared_from_this()] { self->read(); })) respond(&waiting_);
  }

 private:
  // In rounds, each of which fetches one block for every get.
  void read() {
    while (!waiting_.empty()) {
      std::deque<ColdGet> round = std::exchange(waiting_, {});
      std::vector<MissedBlock*> blocks;
      blocks.reserve(round.size());
      for (ColdGet& get : round) blocks.push_back(&get.missed);
      owner_->reads_.fetch(blocks);
      for (ColdGet& get : round) {
        advance(std::move(get));
        if (finished_bytes_ >= kHeldValueBytes) respond_to_finished();
      }
      respond_to_finished();
    }
  }

  void respond_to_finished() {
    if (!finished_.empty()) respond(&finished_);
    finished_bytes_ = 0;
  }

  void advance(ColdGet get) {
    const AwaitedBlock awaited(&get.missed);
    const bool waits = get.prefetches == kPrefetchesPerGet;
    // Only a lookup puts the block into the block cache.
    if (get.missed.is_repeated) get.suspended.reset();
    get.status = get.suspended && engine_->resume_get(*get.suspended, &search_, &get)
                     ? ok_status()
                     : engine_->get(get.partition, get.key.view(), !waits, &get);
    if (get.status.code != StatusCode::would_block) {
      finished_bytes_ += get.found.size();
      finished_.push_back(std::move(get));
    } else if (get.take_over_lookup(engine_)) {
      waiting_.push_back(std::move(get));
    } else {  // a large value or a closed table
      owner_->get_alone(loop_, get.partition, std::move(get.key), get.done);
    }
  }

  void respond(std::deque<ColdGet>* gets) {
    post(loop_, [responses = std::exchange(*gets, {})] {
      for (const ColdGet& get : responses) get.done->got(get.status, get.found.view());
    });
  }

  Loop* const loop_;
  ColdGets* const owner_;
  Workers* const workers_;
  RocksEngine* const engine_;
  bool started_ = false;  // loop only
  // These are the worker's once the batch has started.
  std::deque<ColdGet> waiting_;
  std::deque<ColdGet> finished_;
  uint64_t finished_bytes_ = 0;
  BlockSearch search_;
};

ColdGets::ColdGets(Host* host, RocksEngine* engine)
    : host_(host),
      engine_(engine),
      has_little_memory_(host->config()->size_bytes("runtime.memory", kAmpleMemoryBytes) <
                         kAmpleMemoryBytes),
      reads_(host->config()->size_bytes("runtime.memory", kAmpleMemoryBytes)),
      gathering_(host->loop_count()) {}

// A large value is held up to three times while it is read, so a small node reads one at a time.
void ColdGets::get_alone(Loop* loop, uint32_t partition, Buffer key, ValueDone* done) const {
  auto read = [engine = engine_, takes_turns = has_little_memory_, partition,
               key = std::move(key)](ValueSink* sink) {
    std::optional<LargeBlockGuard> guard;
    if (takes_turns) guard.emplace();
    return engine->get(partition, key.view(), false, sink);
  };
  get_on_worker(host_->workers(), loop, done, std::move(read));
}

void ColdGets::submit(Loop* loop, uint32_t partition, ByteView key, ValueDone* done) {
  if (!loop->is_current()) return get_alone(loop, partition, Buffer::copy_of(key), done);
  std::shared_ptr<Batch>& batch = gathering_[loop->index()];
  if (!batch || !batch->accepts_more()) {
    batch = std::make_shared<Batch>(loop, this);
    auto start = [batch] { batch->start(); };
    loop->defer(TurnPhase::flush, new OnceTask<decltype(start)>(std::move(start)));
  }
  ColdGet get(partition, key, done);
  get.take_over_lookup(engine_);
  batch->add(std::move(get));
}

}  // namespace grey::rocks

#include "access/record_walk.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "grey/glue/prefix.h"
#include "layout/placement.h"
#include "request/record_scan.h"

namespace grey::kv {
namespace {

constexpr size_t kMaxShardsPerRound = 16;

// Each round reads the first page of several shards. Their number doubles while each shard fits in
// one page, so that many empty shards take few rounds and full ones waste few reads.
class RecordWalker : public std::enable_shared_from_this<RecordWalker> {
 public:
  RecordWalker(Router* router, RecordWalk walk, std::function<void(WalkEnd)> done)
      : router_(router), walk_(std::move(walk)), done_(std::move(done)), position_(walk_.start) {}

  void read_round() {
    InternalCalls* calls = router_->calls();
    reads_ = next_reads(width_);
    if (reads_.empty()) return done_({});
    if (calls->stopping()) return done_({KvCode::starting, usual_message(KvCode::starting), {}});
    missing_ = reads_.size();
    const std::string end = behind_prefix(walk_.prefix);
    for (size_t i = 0; i < reads_.size(); ++i) {
      const std::string start = walk_.prefix + first_name(reads_[i].slots);
      calls->call({OperationKind::records, reads_[i].group,
                   encode_record_scan({view_of(start), view_of(end)}), walk_.deadline_ns},
                  [self = shared_from_this(), i](const Operation& answer) {
                    self->reads_[i].reply = {answer.code, answer.message, answer.value};
                    if (--self->missing_ == 0) self->round_ended();
                  });
    }
  }

 private:
  struct Reply {
    KvCode code = KvCode::ok;
    const char* message = "";
    Buffer value = {};
  };
  struct Read {
    uint32_t group = 0;
    SlotRange slots;
    Reply reply = {};
  };
  enum class Progress { shard_ended, shard_has_more, page_full };

  std::vector<Read> next_reads(size_t limit) const {
    std::vector<Read> reads;
    const ShardMap& map = router_->map();
    for (uint32_t slot = position_.slot; slot < kSlots && reads.size() < limit;) {
      const uint32_t group = map.group_of_slot(slot);
      const SlotRange slots = map.slots(group);
      const auto overlaps = [slots](SlotRange wanted) {
        return wanted.begin < slots.end && slots.begin < wanted.end;
      };
      if (std::ranges::any_of(walk_.slots, overlaps)) reads.push_back({group, slots});
      slot = slots.end;
    }
    return reads;
  }

  std::string first_name(SlotRange shard) const {
    for (const WalkPosition::Mark& mark : position_.marks) {
      if (mark.end_slot >= shard.end) return mark.name;
    }
    return "";
  }

  // Makes the first mark that of the shard.
  void enter(SlotRange shard) {
    WalkPosition::Mark own{shard.end, first_name(shard)};
    std::erase_if(position_.marks,
                  [shard](const auto& mark) { return mark.end_slot <= shard.end; });
    position_.marks.insert(position_.marks.begin(), std::move(own));
    position_.slot = shard.begin;
  }

  void round_ended() {
    width_ = std::min(2 * width_, kMaxShardsPerRound);
    for (const auto& [group, slots, reply] : std::exchange(reads_, {})) {
      if (reply.code == kMoved) return read_round();
      RecordPage page;
      if (reply.code != KvCode::ok || !decode_record_page(reply.value.view(), &page)) {
        const KvCode code = reply.code == KvCode::ok ? KvCode::internal : reply.code;
        return done_({code, shard_failure_message(group, code, reply.message), {}});
      }
      enter(slots);
      const Progress progress = take(page);
      if (progress == Progress::page_full) return pause();
      if (progress == Progress::shard_has_more) {
        width_ = 1;
        break;
      }
      position_.slot = slots.end;
    }
    if (router_->own_loop()->now_ns() < walk_.pause_ns) return read_round();
    const std::vector<Read> next = next_reads(1);
    if (next.empty()) return done_({});
    enter(next.front().slots);
    pause();
  }

  Progress take(const RecordPage& page) {
    std::string& next = position_.marks.front().name;
    for (const ScanItem& item : page.items) {
      const std::string_view key = text_of(item.key);
      const std::string_view name = key.substr(std::min(key.size(), walk_.prefix.size()));
      std::optional<std::string> wanted = walk_.seek ? walk_.seek(name) : std::string(name);
      if (!wanted) return Progress::shard_ended;
      next = std::move(*wanted);
      if (next != name) continue;
      if (!walk_.visit(name, item.value, page.time)) return Progress::page_full;
      next.push_back('\0');
    }
    return page.more ? Progress::shard_has_more : Progress::shard_ended;
  }

  void pause() { done_({KvCode::ok, "", position_}); }

  Router* const router_;
  const RecordWalk walk_;
  const std::function<void(WalkEnd)> done_;
  WalkPosition position_;
  size_t width_ = 1;
  size_t missing_ = 0;
  std::vector<Read> reads_;
};

}  // namespace

std::string shard_failure_message(uint32_t group, KvCode code, const char* message) {
  return "shard " + std::to_string(group - group_of_shard(0)) + ": " +
         (*message != '\0' ? message : usual_message(code));
}

void walk_records(Router* router, RecordWalk walk, std::function<void(WalkEnd)> done) {
  std::make_shared<RecordWalker>(router, std::move(walk), std::move(done))->read_round();
}

}  // namespace grey::kv

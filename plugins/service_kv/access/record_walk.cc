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
  RecordWalker(InternalCalls* calls, RecordWalk walk, std::function<void(WalkEnd)> done)
      : calls_(calls), walk_(std::move(walk)), done_(std::move(done)) {
    std::erase_if(walk_.groups, [this](uint32_t group) { return group < walk_.start.group; });
    if (!walk_.groups.empty() && walk_.groups.front() == walk_.start.group) {
      name_ = walk_.start.name;
    }
  }

  void read_round() {
    if (index_ == walk_.groups.size()) return done_({});
    if (calls_->stopping()) return done_({KvCode::starting, usual_message(KvCode::starting), {}});
    missing_ = std::min(width_, walk_.groups.size() - index_);
    replies_.assign(missing_, {});
    const std::string end = behind_prefix(walk_.prefix);
    for (size_t i = 0; i < replies_.size(); ++i) {
      const std::string start = walk_.prefix + (i == 0 ? name_ : "");
      calls_->call({OperationKind::records, walk_.groups[index_ + i],
                    encode_record_scan({view_of(start), view_of(end)}), walk_.deadline_ns},
                   [self = shared_from_this(), i](const Operation& answer) {
                     self->replies_[i] = {answer.code, answer.message, answer.value};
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
  enum class Progress { shard_ended, shard_has_more, page_full };

  void round_ended() {
    width_ = std::min(2 * width_, kMaxShardsPerRound);
    for (const Reply& reply : std::exchange(replies_, {})) {
      RecordPage page;
      if (reply.code != KvCode::ok || !decode_record_page(reply.value.view(), &page)) {
        const KvCode code = reply.code == KvCode::ok ? KvCode::internal : reply.code;
        return done_({code, shard_failure_message(walk_.groups[index_], code, reply.message), {}});
      }
      const Progress progress = take(page);
      if (progress == Progress::page_full) return pause();
      if (progress == Progress::shard_has_more) {
        width_ = 1;
        break;
      }
      ++index_;
      name_.clear();
    }
    const bool is_late = calls_->loop()->now_ns() >= walk_.pause_ns;
    is_late&& index_ < walk_.groups.size() ? pause() : read_round();
  }

  Progress take(const RecordPage& page) {
    for (const ScanItem& item : page.items) {
      const std::string_view key = text_of(item.key);
      const std::string_view name = key.substr(std::min(key.size(), walk_.prefix.size()));
      std::optional<std::string> wanted = walk_.seek ? walk_.seek(name) : std::string(name);
      if (!wanted) return Progress::shard_ended;
      name_ = std::move(*wanted);
      if (name_ != name) continue;
      if (!walk_.visit(name, item.value, page.time)) return Progress::page_full;
      name_.push_back('\0');
    }
    return page.more ? Progress::shard_has_more : Progress::shard_ended;
  }

  void pause() { done_({KvCode::ok, "", WalkPosition{walk_.groups[index_], name_}}); }

  InternalCalls* const calls_;
  RecordWalk walk_;
  const std::function<void(WalkEnd)> done_;
  // The position: an index of walk_.groups, and a name in that group.
  size_t index_ = 0;
  std::string name_;
  size_t width_ = 1;
  size_t missing_ = 0;
  std::vector<Reply> replies_;
};

}  // namespace

std::string shard_failure_message(uint32_t group, KvCode code, const char* message) {
  return "shard " + std::to_string(group - group_of_shard(0)) + ": " +
         (*message != '\0' ? message : usual_message(code));
}

void walk_records(InternalCalls* calls, RecordWalk walk, std::function<void(WalkEnd)> done) {
  std::make_shared<RecordWalker>(calls, std::move(walk), std::move(done))->read_round();
}

}  // namespace grey::kv

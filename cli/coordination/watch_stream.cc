#include "coordination/watch_stream.h"

#include <algorithm>

#include "api_failure.h"
#include "coordination/boot_clock.h"
#include "coordination/key_mirror.h"
#include "encoding.h"

namespace greyctl {
namespace {

// Thrown through the HTTP client to close a connection.
struct HangUp {};

class WatchStream {
 public:
  WatchStream(Api& api, const WatchRequest& request, const WatchConsumer& consumer)
      : api_(api), request_(request), consumer_(consumer), token_(request.since) {}

  void run() {
    const auto attempt = [this] { connect(); };
    api_.retry(attempt);
    for (auto pause = kFirstPause; !is_finished_; pause = std::min(2 * pause, kLastPause)) {
      if (consumer_.on_warning) consumer_.on_warning(warning_);
      if (boot_time() - connected_at_ > tolerance()) pause = kFirstPause;
      api_.fail_over(pause);
      api_.persist(attempt);
    }
  }

  bool run_once() {
    try {
      connect();
    } catch (const Failure& failure) {
      if (!is_transient(failure)) throw;
    }
    return is_finished_;
  }

 private:
  static constexpr std::chrono::milliseconds kProgress{2000};
  static constexpr std::chrono::milliseconds kFirstPause{50};
  static constexpr std::chrono::milliseconds kLastPause{2000};

  // How long a connection may be silent, and how far behind its node may be.
  std::chrono::milliseconds tolerance() const { return kProgress + api_.timeout(); }

  HttpRequest http_request(const std::string& position) const {
    HttpRequest http;
    http.target = std::string("/v1/watch?") + (request_.is_prefix ? "prefix=" : "key=") +
                  percent_encode(request_.key) + position +
                  "&progress=" + std::to_string(kProgress.count()) + "ms&" +
                  api_.timeout_parameter();
    http.headers["Accept"] = "application/x-ndjson";
    return http;
  }

  // The query parameter that says where the next connection starts.
  std::string begin_position() {
    if (!token_.empty()) return "&since=" + percent_encode(token_);
    if (!request_.initial) return "";
    mirror_.begin_listing();
    return "&initial=true";
  }

  // Reads one connection to its end and sets warning_. Throws a transient Failure instead if it
  // received no line.
  void connect() {
    HttpRequest http = http_request(begin_position());
    LineSplitter splitter;
    bool is_open = false;
    http.patience = tolerance();
    http.take_body = [&](std::string_view piece) {
      splitter.add(piece, [&](std::string_view text) {
        is_open = true;
        deliver(parse_watch_line(text));
      });
    };
    connected_at_ = checked_at_ = boot_time();
    std::string reason = "the node ended the watch";
    try {
      api_.call(http);
    } catch (const HangUp&) {
      reason = "the node has fallen behind the cluster";
    } catch (const Compacted&) {
      return list_again();
    } catch (const InterruptedResponse& failure) {
      reason = failure.what();
    } catch (const ResponseFailure& failure) {
      if (failure.status() == 410) return list_again();
      if (!is_transient(failure)) throw;
      throw Failure(kFailed, failure.what()).passing();
    } catch (const Failure& failure) {
      if (!is_open || !failure.passes()) throw;
      reason = failure.what();
    }
    if (!is_open) throw Failure(kFailed, reason).passing();
    warning_ = reason + "; reconnecting";
  }

  void list_again() {
    if (!request_.initial) throw Compacted();
    token_.clear();
    warning_ =
        "some events are no longer stored (compacted); listing the keys again to report "
        "what has changed";
  }

  void deliver(WatchLine line) {
    const bool is_mark = line.events.empty();
    if (request_.initial) mirror_.filter(line);
    if (line.is_synced) {
      if (const WatchLine deleted = mirror_.end_listing(); !deleted.events.empty()) emit(deleted);
    }
    if (is_mark || !line.events.empty()) emit(line);
    // The marks within a listing have no age, so only its progress shows that the node works.
    if (line.is_initial) checked_at_ = boot_time();
    if (!line.token.empty()) token_ = line.token;
    if (is_mark && is_cut_off(line)) throw HangUp();
  }

  void emit(const WatchLine& line) {
    is_finished_ = !consumer_.on_line(line);
    if (is_finished_) throw HangUp();
  }

  // A shard without a quorum makes every node fall behind. Leaving would then also stop the events
  // of the other shards, so this node is left only when a new watch can be opened somewhere.
  bool is_cut_off(const WatchLine& mark) {
    const BootTime now = boot_time();
    if (mark.behind) checked_at_ = std::max(checked_at_, now - *mark.behind);
    if (now - checked_at_ <= tolerance()) return false;
    const bool has_alternative = can_open_elsewhere();
    checked_at_ = boot_time();
    return has_alternative;
  }

  bool can_open_elsewhere() const {
    const auto probe = api_.clone(api_.timeout(), api_.stop_token());
    probe->fail_over({});
    HttpRequest http = http_request("");
    http.take_body = [](std::string_view) { throw HangUp(); };
    try {
      probe->call(http);
      return false;
    } catch (const HangUp&) {
      return true;
    } catch (const Failure&) {
      return false;
    }
  }

  Api& api_;
  const WatchRequest& request_;
  const WatchConsumer& consumer_;
  std::string token_;
  KeyMirror mirror_;  // Used only with an initial listing.
  std::string warning_;
  BootTime connected_at_{0};
  BootTime checked_at_{0};  // When the node was last known to be up to date, or the best choice.
  bool is_finished_ = false;
};

}  // namespace

void follow_watch(Api& api, const WatchRequest& request, const WatchConsumer& consumer) {
  WatchStream(api, request, consumer).run();
}

bool try_watch(Api& api, const WatchRequest& request, const WatchConsumer& consumer) {
  return WatchStream(api, request, consumer).run_once();
}

}  // namespace greyctl

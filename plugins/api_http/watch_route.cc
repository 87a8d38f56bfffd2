#include "watch_route.h"

#include <optional>
#include <utility>

#include "event_source.h"
#include "watch_stream.h"

namespace grey::http {
namespace {

// By default, proxies end a silent response after 50 s (Debian's HAProxy) or 60 s (nginx).
constexpr uint64_t kDefaultProgressMs = 45'000;
constexpr uint64_t kMinProgressMs = 100;
constexpr uint64_t kMaxProgressMs = 3'600'000;
constexpr char kWatchFields[] =
    "Cache-Control: no-cache, no-store, no-transform\r\n"
    "X-Accel-Buffering: no\r\n"
    "X-Content-Type-Options: nosniff\r\n";

struct WatchParameters {
  uint32_t flags = 0;  // KvWatchFlag
  std::string key;
  std::string since;
  WatchStream::Options stream;
};

// Responds when the watch has opened, so the latency metrics do not include the stream.
class WatchExchange final : public Exchange {
 public:
  WatchExchange(const Call& call, WatchParameters parameters)
      : context_(call.context),
        loop_(call.loop),
        timeout_ms_(call.timeout_ms),
        in_chunks_(call.request->takes_chunks),
        parameters_(std::move(parameters)) {}

  void interrupt(KvCode code, const char* message) override {
    if (stream_) return stream_->interrupt(code, message);
    refusal_ = kv_error_response(code, message);
  }

 private:
  void run() override;
  void started(KvCode code, const char* message);

  const ApiContext* const context_;
  Loop* const loop_;
  const uint64_t timeout_ms_;
  const bool in_chunks_;
  WatchParameters parameters_;
  std::optional<Response> refusal_;  // if it was interrupted before it ran
  std::shared_ptr<WatchStream> stream_;
};

void WatchExchange::run() {
  if (refusal_) return finish(std::move(*refusal_));
  // The exchange lives as long as the stream, and these can be large.
  const std::string watched = std::exchange(parameters_.key, {});
  const std::string since = std::exchange(parameters_.since, {});
  const KvWatchRequest request{sizeof(request), parameters_.flags, view_of(watched), view_of(since),
                               loop_->now_ns() + timeout_ms_ * 1'000'000};
  stream_ = std::make_shared<WatchStream>(loop_, context_->watch_memory[loop_->index()],
                                          parameters_.stream);
  stream_->open(context_->watches, request,
                [this](KvCode code, const char* message) { started(code, message); });
}

void WatchExchange::started(KvCode code, const char* message) {
  if (code != KvCode::ok) return finish(kv_error_response(code, message));
  const bool is_ndjson = parameters_.stream.format == WatchFormat::ndjson;
  Response response;
  response.content_type = is_ndjson ? "application/x-ndjson" : kEventStreamType;
  response.fields = kWatchFields;
  response.source = stream_;
  response.in_chunks = in_chunks_;
  finish(std::move(response));
}

bool read_watched_keys(Call& call, WatchParameters* watch) {
  const std::string* key = call.target->find("key");
  const std::string* prefix = call.target->find("prefix");
  if (!key == !prefix) {
    call.error = "a watch needs either key or prefix; prefix= watches every key";
  } else if (key && key->empty()) {
    call.error = "the key is empty";
  } else {
    watch->key = key ? *key : *prefix;
    if (prefix) watch->flags |= kKvWatchPrefix;
  }
  return call.error.empty();
}

bool read_watch_start(Call& call, WatchParameters* watch) {
  bool initial = false;
  if (!call.read_boolean("initial", &initial)) return false;
  const std::string* since = call.target->find("since");
  if (since && (initial || since->empty())) {
    call.error = initial ? "since and initial=true cannot be combined"
                         : "since is empty; omit it to start from now";
    return false;
  }
  // A browser reconnects with its original URL.
  watch->since = call.request->last_event_id.value_or("");
  if (!watch->since.empty()) return true;
  if (since) watch->since = *since;
  if (initial) watch->flags |= kKvWatchInitial;
  return true;
}

bool read_stream_options(Call& call, WatchStream::Options* options) {
  const std::string* text = call.target->find("progress");
  const uint64_t progress_ms = text ? parse_duration_ms(*text).value_or(0) : kDefaultProgressMs;
  if (progress_ms < kMinProgressMs || progress_ms > kMaxProgressMs) {
    call.error = "progress must be a duration from 100ms to 1h, such as 5s";
    return false;
  }
  options->progress_ns = progress_ms * 1'000'000;
  options->write_timeout_ns = call.context->watch_write_timeout_ns;
  if (accepts_event_stream(*call.request)) {
    options->format = WatchFormat::server_sent_events;
  }
  return true;
}

}  // namespace

ExchangePtr watch_keys(Call& call) {
  if (!call.context->watches) return not_implemented("GET /v1/watch");
  WatchParameters watch;
  if (!read_watched_keys(call, &watch) || !read_watch_start(call, &watch) ||
      !read_stream_options(call, &watch.stream)) {
    return bad_request(call.error);
  }
  if (watch.key.size() > call.context->max_key_bytes) return key_too_large(call);
  // Input is discarded from here on instead of left unread, so that a disconnect is noticed.
  call.request->keep_alive = false;
  auto exchange = std::make_shared<WatchExchange>(call, std::move(watch));
  exchange->operation = call.operation;
  exchange->access = Access::everything;
  exchange->is_endless = true;
  return exchange;
}

}  // namespace grey::http

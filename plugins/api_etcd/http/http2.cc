// HTTP/2 with nghttp2, which does the framing, the header compression and the flow control.
#include <nghttp2/nghttp2.h>
#include <algorithm>
#include <array>
#include <cstring>
#include <unordered_map>
#include <utility>
#include <vector>

#include "http/exchange.h"
#include "http/output_queue.h"
#include "http/protocol.h"

namespace grey::etcd {
namespace {

constexpr int32_t kStreamWindowBytes = 1 << 20;
constexpr int32_t kConnectionWindowBytes = 8 << 20;
// From this size on, only streams without any output produce messages.
constexpr uint64_t kConnectionBacklogBytes = 4 << 20;
// Even a refusal holds a stream for a while, so without memory, further streams are reset.
constexpr size_t kStreamsWithoutMemory = 8;
constexpr uint64_t kResetsPerSecond = 100'000;
// For the calls that a client has sent before it learns of a shutdown.
constexpr uint64_t kShutdownNoticeNs = 500'000'000;

nghttp2_nv header_field(std::string_view name, std::string_view value) {
  // nghttp2 copies them, and changes neither.
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

std::string percent_encoded(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<uint8_t>(c);
    if (byte >= ' ' && byte <= '~' && c != '%') {
      out += c;
    } else {
      out += {'%', kDigits[byte >> 4U], kDigits[byte & 0xfU]};
    }
  }
  return out;
}

// What the streams of a connection share.
struct Http2Shared {
  Client* client;
  nghttp2_session* session = nullptr;
  uint64_t window_bytes = 0;          // what the current flush may still write
  std::vector<int32_t> blocked = {};  // streams that wait for writable()
};

class Http2Stream final : private Responder {
 public:
  Http2Stream(Http2Shared* shared, int32_t id)
      : exchange(shared->client, this), shared_(shared), id_(id), output_(shared->client) {}

  // False: the headers are too large.
  bool add_header(std::string_view name, std::string_view value) {
    head_.add_header(name, value);
    header_bytes_ += name.size() + value.size();
    return header_bytes_ <= kMaxHeaderBytes;
  }
  void start() {
    is_grpc_ = head_.is_grpc;
    has_body_ = !head_.is_head;
    const RequestHead head = std::move(head_);
    exchange.start(head);
  }
  void tick(uint64_t expected_bytes) {
    output_.check_progress(expected_bytes);
    exchange.tick();
    // The status would wait behind the messages that the client does not take.
    if (output_.size() != 0 && exchange.is_overdue() && !std::exchange(is_reset_, true)) {
      nghttp2_submit_rst_stream(shared_->session, NGHTTP2_FLAG_NONE, id_, NGHTTP2_CANCEL);
      shared_->client->wake();
    }
  }
  // Returns whether it is still blocked.
  bool check_backlog() {
    if (has_backlog()) return true;
    is_listed_ = false;
    exchange.writable();
    return false;
  }

  Exchange exchange;
  bool was_closed_at_tick = false;

 private:
  bool has_backlog() const {
    if (output_.size() >= OutputQueue::kBacklogBytes) return true;
    const Client::Output& all = shared_->client->output;
    const uint64_t total = all.own_bytes + all.shared_bytes;
    // Leases must not wait for the other streams.
    if ((exchange.renews_leases() ? output_.size() : total) < OutputQueue::kSmallBacklogBytes) {
      return false;
    }
    MemoryAccount* memory = shared_->client->memory();
    return memory->has_space() == 0 ||
           (total >= kConnectionBacklogBytes &&
            (output_.size() != 0 || total >= memory->limit_bytes() / 4));
  }
  bool is_blocked() const override {
    if (!has_backlog()) return false;
    if (!std::exchange(is_listed_, true)) shared_->blocked.push_back(id_);
    return true;
  }

  void begin(unsigned http_status, bool is_stream) override {
    if (is_stream && exchange.is_stream()) output_.mark_as_stream();
    const std::string status = std::to_string(http_status);
    const std::array fields = {
        header_field(":status", status),
        header_field("content-type", is_grpc_ ? "application/grpc" : content_type),
        header_field("allow", kPageMethods)};
    nghttp2_data_provider provider{};
    provider.source.ptr = this;
    provider.read_callback = [](nghttp2_session*, int32_t, uint8_t* out, size_t size,
                                uint32_t* flags, nghttp2_data_source* source, void*) {
      return static_cast<Http2Stream*>(source->ptr)->read(out, size, flags);
    };
    has_begun_ = true;
    nghttp2_submit_response(shared_->session, id_, fields.data(), http_status == 405 ? 3 : 2,
                            &provider);
    shared_->client->wake();
  }

  void write(std::string bytes) override {
    if (has_body_) output_.push(std::move(bytes));
    resume();
  }

  void write(std::string before, SharedBytes shared, std::string after) override {
    output_.push(std::move(before));
    output_.push(std::move(shared));
    write(std::move(after));
  }

  void end(const RpcStatus& status) override {
    if (!is_grpc_ && !status.ok()) {
      nghttp2_submit_rst_stream(shared_->session, NGHTTP2_FLAG_NONE, id_, NGHTTP2_INTERNAL_ERROR);
      return shared_->client->wake();
    }
    status_ = status;
    has_begun_ ? resume() : submit_status();
    shared_->client->wake();
  }

  void resume() {
    if (std::exchange(is_deferred_, false)) nghttp2_session_resume_data(shared_->session, id_);
    shared_->client->wake();
  }

  // As trailers, or as the only headers of a response without messages.
  void submit_status() {
    const std::string code = std::to_string(static_cast<unsigned>(status_->code));
    const std::string message = percent_encoded(status_->message);
    const std::array fields = {
        header_field(":status", "200"), header_field("content-type", "application/grpc"),
        header_field("grpc-status", code), header_field("grpc-message", message),
        header_field("grpc-accept-encoding", "gzip")};
    if (has_begun_) {
      nghttp2_submit_trailer(shared_->session, id_, &fields[2], status_->ok() ? 1 : 2);
    } else {
      nghttp2_submit_response(shared_->session, id_, fields.data(), fields.size(), nullptr);
    }
  }

  ssize_t read(uint8_t* out, size_t size, uint32_t* flags) {
    size = std::min(size, shared_->window_bytes);
    size_t copied = 0;
    while (copied < size && output_.size() != 0) {
      const std::string_view part = output_.front().substr(0, size - copied);
      std::memcpy(out + copied, part.data(), part.size());
      copied += part.size();
      output_.pop(part.size());
    }
    if (output_.size() == 0 && status_) {
      *flags |= NGHTTP2_DATA_FLAG_EOF | (is_grpc_ ? NGHTTP2_DATA_FLAG_NO_END_STREAM : 0);
      if (is_grpc_) submit_status();
    } else if (copied == 0) {
      is_deferred_ = true;
      return NGHTTP2_ERR_DEFERRED;
    }
    return static_cast<ssize_t>(copied);
  }

  Http2Shared* const shared_;
  const int32_t id_;
  RequestHead head_;  // until the call starts
  size_t header_bytes_ = 0;
  OutputQueue output_;
  std::optional<RpcStatus> status_;  // once the response is complete
  bool is_grpc_ = false;
  bool has_body_ = true;
  bool has_begun_ = false;
  bool is_deferred_ = false;
  bool is_reset_ = false;
  mutable bool is_listed_ = false;
};

class Http2 final : public Protocol {
 public:
  explicit Http2(Client* client);
  Http2(const Http2&) = delete;
  Http2& operator=(const Http2&) = delete;
  ~Http2() override {
    streams_.clear();
    nghttp2_session_del(shared_.session);
  }

  void received(std::string_view bytes) override {
    if (has_failed_) return;
    has_failed_ = nghttp2_session_mem_recv(shared_.session, view_of(bytes).data, bytes.size()) < 0;
  }
  bool flush() override;
  void tick() override;
  void drain() override;
  bool input_ended() override { return false; }
  bool is_idle() const override { return streams_.empty(); }

 private:
  static const nghttp2_session_callbacks* callbacks();
  static Http2* of(void* user_data) { return static_cast<Http2*>(user_data); }

  Http2Stream* find(int32_t id) const {
    const auto found = streams_.find(id);
    return found == streams_.end() ? nullptr : found->second.get();
  }
  void frame_received(const nghttp2_frame& frame);
  bool accepts_stream() const;
  void refuse_further_streams();
  uint64_t expected_progress(int32_t id, bool is_reading) const;

  Http2Shared shared_;
  std::unordered_map<int32_t, std::unique_ptr<Http2Stream>> streams_;
  uint64_t sent_at_tick_ = 0;
  std::optional<uint64_t> notice_end_ns_;  // once it drains
  bool refuses_streams_ = false;
  bool has_failed_ = false;
};

bool is_request_head(const nghttp2_frame& frame) {
  return frame.hd.type == NGHTTP2_HEADERS && frame.headers.cat == NGHTTP2_HCAT_REQUEST;
}

bool ends_stream(const nghttp2_frame& frame) {
  return (frame.hd.type == NGHTTP2_HEADERS || frame.hd.type == NGHTTP2_DATA) &&
         (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
}

const nghttp2_session_callbacks* Http2::callbacks() {
  using Callbacks =
      std::unique_ptr<nghttp2_session_callbacks, void (*)(nghttp2_session_callbacks*)>;
  static const Callbacks kCallbacks = [] {
    nghttp2_session_callbacks* all = nullptr;
    nghttp2_session_callbacks_new(&all);
    nghttp2_session_callbacks_set_on_begin_headers_callback(
        all, [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
          const int32_t id = frame->hd.stream_id;
          if (is_request_head(*frame))
            of(self)->streams_[id] = std::make_unique<Http2Stream>(&of(self)->shared_, id);
          return 0;
        });
    nghttp2_session_callbacks_set_on_header_callback(
        all,
        [](nghttp2_session*, const nghttp2_frame* frame, const uint8_t* name, size_t name_size,
           const uint8_t* value, size_t value_size, uint8_t, void* self) -> int {
          Http2Stream* stream =
              is_request_head(*frame) ? of(self)->find(frame->hd.stream_id) : nullptr;
          const bool fits = !stream || stream->add_header(text_of(ByteView{name, name_size}),
                                                          text_of(ByteView{value, value_size}));
          return fits ? 0 : NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
        });
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        all,
        [](nghttp2_session*, uint8_t, int32_t id, const uint8_t* data, size_t size, void* self) {
          if (Http2Stream* stream = of(self)->find(id))
            stream->exchange.add_input(text_of(ByteView{data, size}));
          return 0;
        });
    nghttp2_session_callbacks_set_on_frame_recv_callback(
        all, [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
          of(self)->frame_received(*frame);
          return 0;
        });
    // A ping that is queued earlier would overtake the GOAWAY.
    nghttp2_session_callbacks_set_on_frame_send_callback(
        all, [](nghttp2_session* session, const nghttp2_frame* frame, void*) {
          if (frame->hd.type == NGHTTP2_GOAWAY && frame->goaway.last_stream_id == INT32_MAX)
            nghttp2_submit_ping(session, NGHTTP2_FLAG_NONE, nullptr);
          return 0;
        });
    nghttp2_session_callbacks_set_on_stream_close_callback(
        all, [](nghttp2_session*, int32_t id, uint32_t, void* self) {
          of(self)->streams_.erase(id);
          return 0;
        });
    return Callbacks(all, nghttp2_session_callbacks_del);
  }();
  return kCallbacks.get();
}

Http2::Http2(Client* client) : shared_{client} {
  nghttp2_option* options = nullptr;
  nghttp2_option_new(&options);
  nghttp2_option_set_no_closed_streams(options, 1);
  // etcd's Go clients before 3.5.1 send their whole endpoint list as :authority, which is invalid.
  nghttp2_option_set_no_http_messaging(options, 1);
  // Go resets the stream of each cancelled call. ClientLoad::requests bounds their work.
  nghttp2_option_set_stream_reset_rate_limit(options, kResetsPerSecond, kResetsPerSecond);
  nghttp2_session_server_new2(&shared_.session, callbacks(), this, options);
  nghttp2_option_del(options);
  const std::array<nghttp2_settings_entry, 3> settings{
      {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, client->endpoint->settings.max_streams},
       {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kStreamWindowBytes},
       {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, kMaxHeaderBytes}}};
  nghttp2_submit_settings(shared_.session, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(shared_.session, NGHTTP2_FLAG_NONE, 0,
                                        kConnectionWindowBytes);
}

// The first GOAWAY excludes no call. The second follows when the client has acknowledged a ping.
void Http2::drain() {
  if (notice_end_ns_) return;
  notice_end_ns_ = shared_.client->loop()->now_ns() + kShutdownNoticeNs;
  nghttp2_submit_shutdown_notice(shared_.session);
  for (const auto& [id, stream] : streams_) stream->exchange.drain();
}

void Http2::refuse_further_streams() {
  if (!notice_end_ns_ || std::exchange(refuses_streams_, true)) return;
  nghttp2_submit_goaway(shared_.session, NGHTTP2_FLAG_NONE,
                        nghttp2_session_get_last_proc_stream_id(shared_.session), NGHTTP2_NO_ERROR,
                        nullptr, 0);
  shared_.client->wake();
}

// nghttp2 accepts streams until the last GOAWAY is sent, which tells the client to repeat them.
bool Http2::accepts_stream() const {
  const Client& client = *shared_.client;
  if (refuses_streams_ || (notice_end_ns_ && !client.endpoint->service->is_serving(client.loop())))
    return false;
  if (streams_.size() <= kStreamsWithoutMemory) return true;
  return client.memory()->may_buffer() != 0 && !client.has_too_many_calls();
}

void Http2::frame_received(const nghttp2_frame& frame) {
  if (frame.hd.type == NGHTTP2_PING && (frame.hd.flags & NGHTTP2_FLAG_ACK) != 0)
    return refuse_further_streams();
  Http2Stream* stream = find(frame.hd.stream_id);
  if (!stream) return;
  if (is_request_head(frame)) {
    if (!accepts_stream()) {
      nghttp2_submit_rst_stream(shared_.session, NGHTTP2_FLAG_NONE, frame.hd.stream_id,
                                NGHTTP2_REFUSED_STREAM);
      return;
    }
    stream->start();
    if (notice_end_ns_) stream->exchange.drain();
  }
  if (ends_stream(frame)) stream->exchange.end_input();
}

// The streams share the bandwidth. While the client reads fast enough, a stream can be slow only
// through its own flow-control window.
uint64_t Http2::expected_progress(int32_t id, bool is_reading) const {
  if (!is_reading) return kSlowClientBytes;
  if (nghttp2_session_get_stream_remote_window_size(shared_.session, id) > 0) return 0;
  return std::max<uint64_t>(kSlowClientBytes / streams_.size(), 1);
}

// A client that is still sending after the response is told to stop, which also frees the stream.
// Not at once, because curl then drops the response.
void Http2::tick() {
  if (notice_end_ns_ && shared_.client->loop()->now_ns() >= *notice_end_ns_)
    refuse_further_streams();
  const uint64_t sent = shared_.client->sent_bytes();
  const bool is_reading = sent - std::exchange(sent_at_tick_, sent) >= kSlowClientBytes;
  for (const auto& [id, stream] : streams_) {
    stream->tick(expected_progress(id, is_reading));
    if (!shared_.blocked.empty())
      shared_.client->wake();  // other connections may have freed memory
    if (nghttp2_session_get_stream_local_close(shared_.session, id) != 1) continue;
    if (std::exchange(stream->was_closed_at_tick, true)) {
      nghttp2_submit_rst_stream(shared_.session, NGHTTP2_FLAG_NONE, id, NGHTTP2_NO_ERROR);
      shared_.client->wake();
    }
  }
}

bool Http2::flush() {
  std::string output;
  uint64_t& window = shared_.window_bytes = shared_.client->write_window();
  while (!has_failed_ && window != 0 && !shared_.client->is_congested()) {
    const uint8_t* data = nullptr;
    const ssize_t size = nghttp2_session_mem_send(shared_.session, &data);
    has_failed_ = size < 0;
    if (size > 0) {
      output += text_of(ByteView{data, static_cast<uint64_t>(size)});
      window -= std::min(window, static_cast<uint64_t>(size));
      if (window != 0 && output.size() < kWriteBytes) continue;
    }
    shared_.client->write(output);
    output.clear();
    if (size <= 0) break;
  }
  shared_.client->set_throttled(window == 0);
  for (const int32_t id : std::exchange(shared_.blocked, {})) {
    Http2Stream* stream = find(id);
    if (stream && stream->check_backlog()) shared_.blocked.push_back(id);
  }
  return !has_failed_ && (nghttp2_session_want_read(shared_.session) != 0 ||
                          nghttp2_session_want_write(shared_.session) != 0);
}

}  // namespace

std::unique_ptr<Protocol> make_http2(Client* client) {
  return std::make_unique<Http2>(client);
}

}  // namespace grey::etcd

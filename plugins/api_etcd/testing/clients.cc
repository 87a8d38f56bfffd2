#include "testing/clients.h"

#include <stdexcept>
#include <utility>
#include <vector>

#include "calls/methods.h"

namespace grey::etcd {

namespace {

Http2Call* call_of(nghttp2_session* session, int32_t id) {
  return static_cast<Http2Call*>(nghttp2_session_get_stream_user_data(session, id));
}

nghttp2_nv request_field(const std::string& name, const std::string& value) {
  const auto bytes = [](const std::string& text) {
    return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

}  // namespace

Http2Call& Http2Call::send(std::string_view json) {
  return is_json ? send_bytes(json) : send_bytes(grpc_frame(protobuf_of(request_type_, json)));
}

Http2Call& Http2Call::send_bytes(std::string_view bytes) {
  unsent_ += bytes;
  nghttp2_session_resume_data(session_, id_);
  return *this;
}

Http2Call& Http2Call::end() {
  has_ended_ = true;
  return send_bytes("");
}

void Http2Call::reset() {
  if (!is_closed) nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id_, NGHTTP2_CANCEL);
}

void Http2Call::resume() {
  is_stalled_ = false;
  nghttp2_session_consume_stream(session_, id_, std::exchange(unconsumed_bytes_, 0));
}

const nghttp2_session_callbacks* Http2Client::callbacks() {
  static const nghttp2_session_callbacks* const kCallbacks = [] {
    nghttp2_session_callbacks* all = nullptr;
    nghttp2_session_callbacks_new(&all);
    nghttp2_session_callbacks_set_on_header_callback(
        all, [](nghttp2_session* session, const nghttp2_frame* frame, const uint8_t* name,
                size_t name_size, const uint8_t* value, size_t value_size, uint8_t, void*) {
          Http2Call* call = call_of(session, frame->hd.stream_id);
          const std::string_view key = text_of(ByteView{name, name_size});
          const std::string text = string_of(ByteView{value, value_size});
          call->head.append(key).append(": " + text + "\r\n");
          if (key == ":status") call->http_status = static_cast<unsigned>(std::stoi(text));
          if (key == "grpc-status") call->grpc_status = std::stoi(text);
          if (key == "grpc-message") call->grpc_message = text;
          return 0;
        });
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        all,
        [](nghttp2_session* session, uint8_t, int32_t id, const uint8_t* data, size_t size, void*) {
          Http2Call* call = call_of(session, id);
          call->body += text_of(ByteView{data, size});
          call->unconsumed_bytes_ += size;
          nghttp2_session_consume_connection(session, size);
          if (!call->is_stalled_) call->resume();
          return 0;
        });
    nghttp2_session_callbacks_set_on_frame_recv_callback(
        all, [](nghttp2_session* session, const nghttp2_frame* frame, void* self) {
          if (frame->hd.type == NGHTTP2_GOAWAY)
            static_cast<Http2Client*>(self)->goaways.push_back(frame->goaway.last_stream_id);
          Http2Call* call = call_of(session, frame->hd.stream_id);
          if (call && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) call->is_complete = true;
          return 0;
        });
    nghttp2_session_callbacks_set_on_stream_close_callback(
        all, [](nghttp2_session* session, int32_t id, uint32_t code, void*) {
          call_of(session, id)->is_closed = true;
          call_of(session, id)->reset_code = code;
          return 0;
        });
    return all;
  }();
  return kCallbacks;
}

Http2Client::Http2Client(Loop* loop) : TestConnection(loop) {
  nghttp2_option* options = nullptr;
  nghttp2_option_new(&options);
  nghttp2_option_set_no_auto_window_update(options, 1);
  nghttp2_session_client_new2(&session_, callbacks(), this, options);
  nghttp2_option_del(options);
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, 1 << 30);
}

Http2Call& Http2Client::open(const std::string& method, Headers headers) {
  Http2Call& call = calls.emplace_back();
  call.is_json = method.starts_with('/');
  const std::string path =
      call.is_json ? method : (method.find('.') == method.npos ? "/etcdserverpb." : "/") + method;
  if (const Method* known = call.is_json ? find_gateway_method(path) : find_grpc_method(path)) {
    call.request_type_ = known->request;
    call.type = known->response;
  }
  headers.insert({{":method", "POST"},
                  {":scheme", "http"},
                  {":path", path},
                  {"content-type", call.is_json ? "application/json" : "application/grpc"}});
  std::vector<nghttp2_nv> fields;
  for (const auto& [name, value] : headers) fields.push_back(request_field(name, value));
  nghttp2_data_provider provider{};
  provider.source.ptr = &call;
  provider.read_callback = [](nghttp2_session*, int32_t, uint8_t* out, size_t size, uint32_t* flags,
                              nghttp2_data_source* source, void*) -> ssize_t {
    auto* self = static_cast<Http2Call*>(source->ptr);
    size = self->unsent_.copy(reinterpret_cast<char*>(out), size, self->sent_bytes_);
    self->sent_bytes_ += size;
    if (self->sent_bytes_ == self->unsent_.size()) {
      std::string().swap(self->unsent_);
      self->sent_bytes_ = 0;
      if (self->has_ended_) *flags |= NGHTTP2_DATA_FLAG_EOF;
    }
    return size == 0 && !self->has_ended_ ? ssize_t{NGHTTP2_ERR_DEFERRED}
                                          : static_cast<ssize_t>(size);
  };
  call.session_ = session_;
  call.id_ =
      nghttp2_submit_request(session_, nullptr, fields.data(), fields.size(), &provider, &call);
  return call;
}

void Http2Client::set_window(uint32_t bytes) {
  const nghttp2_settings_entry entry{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, bytes};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &entry, 1);
}

void Http2Client::go_away() {
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, 0, NGHTTP2_NO_ERROR, nullptr, 0);
}

void Http2Client::produce() {
  const uint8_t* data = nullptr;
  for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_, &data)) > 0;) {
    write(text_of(ByteView{data, static_cast<uint64_t>(size)}));
  }
}

void Http2Client::consume(std::string_view bytes) {
  if (nghttp2_session_mem_recv(session_, view_of(bytes).data, bytes.size()) < 0) {
    throw std::runtime_error("the server has violated HTTP/2");
  }
}

std::string Http1Client::request(std::string_view path, std::string_view body,
                                 std::string_view headers) {
  return "POST " + std::string(path) + " HTTP/1.1\r\n" + std::string(headers) +
         "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + std::string(body);
}

Reply& Http1Client::expect(Message type) {
  Reply& reply = replies.emplace_back();
  reply.type = type;
  reply.is_json = true;
  return reply;
}

Reply& Http1Client::post(std::string_view path, std::string_view body, std::string_view headers) {
  write(request(path, body, headers));
  const Method* method = find_gateway_method(path);
  return expect(method ? method->response : Message::empty);
}

void Http1Client::consume(std::string_view bytes) {
  input_ += bytes;
  while (!input_.empty() && parse_part(&replies.at(current_))) {
    if (replies[current_].is_complete) ++current_;
  }
}

bool Http1Client::parse_part(Reply* reply) {
  constexpr std::string_view kLength = "Content-Length: ";
  size_t used = 0;
  if (reply->http_status < 200) {
    if ((used = input_.find("\r\n\r\n")) == input_.npos) return false;
    const std::string& head = reply->head = input_.substr(0, used += 4);
    reply->http_status = static_cast<unsigned>(std::stoi(head.substr(head.find(' '))));
    is_chunked_ = head.find("Transfer-Encoding: chunked") != head.npos;
    if (const size_t at = head.find(kLength); at != head.npos) {
      content_length_ = std::stoul(head.substr(at + kLength.size()));
      reply->is_complete = content_length_ == 0;
    }
  } else if (!is_chunked_) {
    if (input_.size() < (used = content_length_)) return false;
    reply->body = input_.substr(0, used);
    reply->is_complete = true;
  } else {
    const size_t line = input_.find("\r\n");
    if (line == input_.npos) return false;
    const size_t size = std::stoul(input_.substr(0, line), nullptr, 16);
    if (input_.size() < (used = line + size + 4)) return false;
    if (input_.compare(used - 2, 2, "\r\n") != 0) throw std::runtime_error("malformed chunk");
    reply->body.append(input_, line + 2, size);
    reply->is_complete = size == 0;
  }
  input_.substr(used).swap(input_);
  return true;
}

}  // namespace grey::etcd

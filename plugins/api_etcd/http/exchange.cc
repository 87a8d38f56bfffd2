#include "http/exchange.h"

#include <algorithm>
#include <utility>

#include "monitoring/monitoring_calls.h"
#include "wire/json_reader.h"

namespace grey::etcd {

namespace {

constexpr size_t kFrameHeaderBytes = 5;  // a flag for compression, and the length
// Of each request to the service. etcd also ends a write after 7 s.
constexpr uint64_t kDefaultCallTimeoutNs = 7'000'000'000;
constexpr uint64_t kMaxCallTimeoutNs = 30'000'000'000;

constexpr uint64_t kUnreportedCallBytes = 16 * kCallStateBytes;
// A JSON text takes up to so many times its size, with its conversion and the request's copies.
constexpr uint64_t kJsonExpansion = 12;
constexpr int64_t kMaxJsonValues = 100'000;
constexpr size_t kWholeJsonBytes = 5 << 20;  // of a response as protobuf
constexpr size_t kJsonPartBytes = 128 << 10;
constexpr uint32_t kMaxJsonMessages = 1000;  // in one body

// Growing a large text by doubling would hold three times its size.
uint64_t expected_json_bytes(std::string_view protobuf) {
  return protobuf.size() + protobuf.size() / 2;
}

uint64_t frame_length(std::string_view frame) {
  uint64_t length = 0;
  for (const char byte : frame.substr(1, kFrameHeaderBytes - 1)) {
    length = length << 8U | static_cast<uint8_t>(byte);
  }
  return length;
}

void set_frame_length(uint64_t length, std::string* frame) {
  for (size_t i = 1; i < kFrameHeaderBytes; ++i) {
    (*frame)[i] = static_cast<char>(length >> (8 * (kFrameHeaderBytes - 1 - i)));
  }
}

}  // namespace

Exchange::Exchange(Client* client, Responder* responder) : client_(client), responder_(responder) {
  client_->add_call();
}

Exchange::~Exchange() {
  if (is_retained_) {
    client_->stream_bytes -= kCallStateBytes;
  } else {
    client_->remove_call();
  }
  if (call_) call_->close();
  release_input();
  drop_unconverted();
}

// Responds itself if there is none.
const Method* Exchange::choose_method(const RequestHead& head) {
  const Method* method = is_grpc_ ? find_grpc_method(head.path) : find_gateway_method(head.path);
  const Method* page = is_grpc_ ? nullptr : find_page(head.path);
  if (page && head.is_get) return page;
  if (head.is_from_browser) {
    // Any web page could otherwise write to a node on its visitor's machine or network.
    finish({GrpcCode::permission_denied, "requests with an Origin header are refused"});
  } else if (head.is_options && !is_grpc_) {
    respond_with_json(200, "");
  } else if (page) {
    refuse_with(405, "the method must be GET");
  } else if (!is_grpc_ && find_grpc_method(head.path)) {
    refuse_with(415, "a gRPC call needs HTTP/2 and the content type application/grpc");
  } else if (!is_grpc_ && !head.path.starts_with("/v3")) {
    finish({GrpcCode::not_found, "this port serves the etcd v3 API, /metrics and health checks"});
  } else if (!method) {
    finish(unsupported_method(head.path));
  } else if (!head.is_post) {
    finish({GrpcCode::unimplemented, "the method must be POST"});
  } else if (head.has_malformed_timeout) {
    finish({is_grpc_ ? GrpcCode::internal : GrpcCode::invalid_argument,
            "malformed grpc-timeout: expected up to 8 digits and one of H, M, S, m, u and n"});
  } else if (head.timeout_ns == 0U) {
    finish(deadline_exceeded());
  } else if (is_grpc_ && head.encoding == MessageEncoding::unsupported) {
    finish({GrpcCode::unimplemented, "unsupported grpc-encoding; use gzip or identity"});
  }
  return has_ended_ ? nullptr : method;
}

void Exchange::refuse_with(unsigned http_status, const char* message) {
  respond_with_json(http_status, R"({"message":)" + json_quoted(message) + "}");
}

// A call that may stay idle for long has its memory from the pool that cannot block requests.
bool Exchange::admit() {
  MemoryAccount* memory = client_->memory();
  // The requests of cancelled calls count too.
  if (client_->load()->requests >= 2 * client_->endpoint->settings.max_streams) return false;
  if (method_->grpc_path.empty()) return true;  // a probe must not fail because of other clients
  // An account that seems to hold little is always admitted, so a burst must show at once.
  if (client_->call_bytes > kUnreportedCallBytes) client_->report_load();
  if (!is_long_lived()) return memory->may_buffer() != 0;
  if (memory->may_retain(client_->stream_bytes + kCallStateBytes) == 0) return false;
  client_->remove_call();
  client_->stream_bytes += kCallStateBytes;
  is_retained_ = true;
  client_->report_load();
  return true;
}

uint64_t Exchange::set_deadline(std::optional<uint64_t> timeout_ns) {
  constexpr uint64_t kGraceNs = 1'000'000'000;
  if (!timeout_ns) return kDefaultCallTimeoutNs;
  deadline_timer_ = Ref<Timer>::adopt(client_->loop()->make_timer(&expiry_));
  const uint64_t deadline_ns = client_->loop()->now_ns() + *timeout_ns;
  deadline_timer_->arm(deadline_ns);
  overdue_ns_ = deadline_ns + kGraceNs;
  // A call that waits must learn whether it has a key to delete, also after its deadline.
  return method_->waits ? kDefaultCallTimeoutNs : std::min(*timeout_ns, kMaxCallTimeoutNs);
}

void Exchange::start(const RequestHead& head) {
  is_grpc_ = head.is_grpc;
  is_gzip_ = head.encoding == MessageEncoding::gzip;
  responder_->content_type = "application/json";
  method_ = choose_method(head);
  if (!method_) return;
  meter_.start(*client_->endpoint->stats, client_->loop(), method_);
  if (!admit()) return finish(too_many_requests());
  call_ = method_->make({client_->endpoint, client_->loop(), client_->caller_for(head.token),
                         client_->load(), set_deadline(head.timeout_ns), head.needs_leader},
                        this);
  if (is_grpc_ && is_stream()) begin_response(200);
  if (method_->grpc_path.empty()) call_->received(head.path + head.query);
}

void Exchange::add_input(std::string_view bytes) {
  if (!is_open()) return;
  const uint64_t limit = client_->endpoint->settings.max_request_bytes;
  if (!is_grpc_) {
    // Base64 adds a third.
    if (input_.size() + bytes.size() > limit + limit / 2) return finish(request_too_large());
    input_ += bytes;
    return reserve_input(kJsonExpansion * input_.size());
  }
  std::string joined = std::move(input_);
  if (!joined.empty()) bytes = joined += bytes;
  const std::string_view rest = deliver_frames(bytes);
  if (!is_open()) return;
  if (rest.size() != bytes.size()) release_input();
  input_ = rest.size() == joined.size() ? std::move(joined) : std::string(rest);
  reserve_input(input_.capacity());
}

std::string_view Exchange::deliver_frames(std::string_view bytes) {
  while (is_open() && bytes.size() >= kFrameHeaderBytes) {
    const uint64_t length = frame_length(bytes);
    const bool is_compressed = bytes.front() != 0;
    if (is_compressed && (bytes.front() != 1 || !is_gzip_)) {
      finish({GrpcCode::internal, "the message's compression flag does not match grpc-encoding"});
    } else if (length > client_->endpoint->settings.max_request_bytes) {
      finish(request_too_large());
    } else if (bytes.size() - kFrameHeaderBytes < length) {
      break;
    } else {
      const std::string_view message = bytes.substr(kFrameHeaderBytes, length);
      meter_.received(length);
      is_compressed ? deliver_compressed(message) : call_->received(message);
      bytes.remove_prefix(kFrameHeaderBytes + length);
    }
  }
  return bytes;
}

void Exchange::deliver_compressed(std::string_view message) {
  std::string plain;
  const RpcStatus status = client_->decompressor.gunzip(
      message, client_->endpoint->settings.max_request_bytes, client_->loop()->now_ns(), &plain);
  if (!status.ok()) return finish(status);
  reserve_input(plain.size());
  if (is_open()) call_->received(plain);
}

// The body of a stream may have several messages, and an empty body is an empty message.
void Exchange::deliver_json() {
  constexpr std::string_view kSpace = " \t\r\n";
  const std::string body = std::move(input_);
  std::string_view rest = body;
  if (rest.find_first_not_of(kSpace) == rest.npos && !is_stream()) call_->received("");
  // Base64 has no commas. Millions of tiny values would stall the loop before any other limit.
  if (std::ranges::count(body, ',') > kMaxJsonValues) return finish(request_too_large());
  for (uint32_t count = 0; is_open() && rest.find_first_not_of(kSpace) != rest.npos; ++count) {
    if (count == kMaxJsonMessages)
      return finish({GrpcCode::invalid_argument, "the body has more than 1000 messages"});
    std::string message;
    const std::string problem = protobuf_from_json(method_->request, &rest, &message);
    if (!problem.empty()) return finish({GrpcCode::invalid_argument, problem});
    if (message.size() > client_->endpoint->settings.max_request_bytes)
      return finish(request_too_large());
    meter_.received(message.size());
    call_->received(message);
    if (!is_stream()) break;
  }
}

void Exchange::end_input() {
  if (is_open() && !is_grpc_) deliver_json();
  if (is_open() && is_grpc_ && !input_.empty())
    finish({GrpcCode::internal, "the last message is truncated"});
  release_input();
  if (is_open()) call_->input_ended();
}

// It refuses instead of waiting. A socket that is not read gets no window updates, so the responses
// that hold the memory could never be sent.
void Exchange::reserve_input(uint64_t bytes) {
  constexpr uint64_t kNegligibleInputBytes = 256;
  constexpr uint64_t kSmallInputBytes = 4 << 10;
  if (bytes <= std::max(kNegligibleInputBytes, input_memory_.bytes())) return;
  if (!input_memory_.account()) input_memory_.open(client_->memory());
  const uint64_t of_others = client_->input_bytes - input_memory_.bytes();
  if (bytes <= kSmallInputBytes && client_->memory()->may_buffer() != 0) {
    input_memory_.resize(bytes);
  } else if ((of_others != 0 && of_others + bytes > client_->memory()->limit_bytes()) ||
             !input_memory_.try_resize_first(bytes)) {
    return finish(too_many_requests());
  }
  client_->input_bytes = of_others + bytes;
}

void Exchange::release_input() {
  std::string().swap(input_);  // an assignment would keep the buffer
  client_->input_bytes -= input_memory_.bytes();
  if (input_memory_.account()) input_memory_.resize(0);
  input_memory_.close();
}

void Exchange::writable() {
  convert_to_json();
  if (is_open()) call_->writable();
}

void Exchange::tick() {
  if (is_open()) call_->tick();
}

void Exchange::drain() {
  if (is_open()) call_->drain();
}

std::string Exchange::new_message(uint64_t expected_bytes) {
  constexpr uint64_t kHeaderAndFrameBytes = 96;
  std::string message;
  message.reserve(kHeaderAndFrameBytes + expected_bytes);
  message.resize(kFrameHeaderBytes);
  return message;
}

void Exchange::send(std::string message) {
  meter_.sent(message.size() - kFrameHeaderBytes);
  if (!is_grpc_ && !is_stream() && message.size() > kWholeJsonBytes) {
    return send_as_json_parts(std::move(message));
  }
  begin_response(200);
  if (is_grpc_) {
    set_frame_length(message.size() - kFrameHeaderBytes, &message);
    return responder_->write(std::move(message));
  }
  std::string text = is_stream() ? R"({"result":)" : "";
  text.reserve(expected_json_bytes(message));
  append_json(method_->response, std::string_view(message).substr(kFrameHeaderBytes), &text);
  if (is_stream()) text += "}\n";
  responder_->write(std::move(text));
}

// In JSON, they follow other members, and end the message.
std::string Exchange::encode_fields(std::string protobuf) const {
  if (is_grpc_) return protobuf;
  std::string text;
  append_json(method_->response, protobuf, &text);
  text.front() = ',';
  text.shrink_to_fit();
  return text;
}

void Exchange::send(std::string message, SharedBytes fields) {
  meter_.sent(message.size() - kFrameHeaderBytes + fields->size());
  begin_response(200);
  if (is_grpc_) {
    set_frame_length(message.size() - kFrameHeaderBytes + fields->size(), &message);
    return responder_->write(std::move(message), std::move(fields), "");
  }
  std::string text = R"({"result":)";
  append_json(method_->response, std::string_view(message).substr(kFrameHeaderBytes), &text);
  text.pop_back();
  responder_->write(std::move(text), std::move(fields), "}\n");
}

void Exchange::begin_parts(uint64_t total_bytes) {
  if (is_grpc_ && total_bytes > UINT32_MAX) {
    return finish({GrpcCode::resource_exhausted,
                   "the response exceeds gRPC's limit of 4 GiB; read the range in pages"});
  }
  meter_.sent(total_bytes);
  if (!is_grpc_) return begin_json_parts();
  begin_response(200);
  std::string frame(kFrameHeaderBytes, '\0');
  set_frame_length(total_bytes, &frame);
  responder_->write(std::move(frame));
}

void Exchange::send_part(std::string protobuf) {
  if (!json_parts_) return responder_->write(std::move(protobuf));
  std::string text;
  text.reserve(expected_json_bytes(protobuf));
  json_parts_->add(protobuf);
  json_parts_->write(&text);
  responder_->write(std::move(text));
}

// Converting a large message at once would stall the loop, and hold it twice.
void Exchange::send_as_json_parts(std::string message) {
  begin_json_parts();
  unconverted_ = std::move(message);
  client_->output.own_bytes += unconverted_.capacity();
  client_->report_load();
  json_parts_->add(std::string_view(unconverted_).substr(kFrameHeaderBytes));
}

void Exchange::begin_json_parts() {
  has_begun_ = true;
  responder_->begin(200, true);
  json_parts_.emplace(method_->response);
}

void Exchange::convert_to_json() {
  while (!unconverted_.empty() && !responder_->is_blocked()) {
    std::string text;
    const bool is_done = json_parts_->write(&text, kJsonPartBytes);
    responder_->write(std::move(text));
    if (!is_done) continue;
    drop_unconverted();
    respond_with_json(200, json_parts_->end());
  }
}

void Exchange::drop_unconverted() {
  if (unconverted_.empty()) return;
  client_->output.own_bytes -= unconverted_.capacity();
  std::string().swap(unconverted_);
}

void Exchange::begin_response(unsigned http_status) {
  if (!std::exchange(has_begun_, true))
    responder_->begin(http_status, is_stream() && http_status == 200);
}

void Exchange::respond_with_json(unsigned http_status, std::string body) {
  begin_response(http_status);
  responder_->write(std::move(body));
  has_ended_ = true;
  responder_->end({});
}

void Exchange::respond_with(Page page) {
  call_->close();
  release_input();
  responder_->content_type = page.content_type;
  respond_with_json(page.http_status, std::move(page.body));
}

void Exchange::finish(const RpcStatus& status) {
  if (has_ended_) return;
  meter_.finish(status.code);
  if (call_) call_->close();
  release_input();
  if (!is_grpc_) return finish_as_json(status);
  has_ended_ = true;
  responder_->end(status);
}

void Exchange::finish_as_json(const RpcStatus& status) {
  if (status.ok() && !unconverted_.empty()) return convert_to_json();
  if (status.ok()) return respond_with_json(200, json_parts_ ? json_parts_->end() : "");
  if (json_parts_) {
    drop_unconverted();
    has_ended_ = true;
    return responder_->end(status);
  }
  const unsigned http_status = http_status_of(status.code);
  const std::string code = std::to_string(static_cast<unsigned>(status.code));
  const std::string text = json_quoted(status.message);
  respond_with_json(
      http_status,
      is_stream() ? R"({"error":{"grpc_code":)" + code + R"(,"http_code":)" +
                        std::to_string(http_status) + R"(,"message":)" + text + "}}\n"
                  : R"({"error":)" + text + R"(,"code":)" + code + R"(,"message":)" + text + "}");
}

}  // namespace grey::etcd

// Clients for a TestServer. What they send reaches it with the next deliver() or settle().
#ifndef GREY_PLUGINS_API_ETCD_TESTING_CLIENTS_H_
#define GREY_PLUGINS_API_ETCD_TESTING_CLIENTS_H_

#include <nghttp2/nghttp2.h>

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "testing/messages.h"
#include "testing/test_server.h"

namespace grey::etcd {

using Headers = std::map<std::string, std::string>;

class Http2Call : public Reply {
 public:
  // One message, given as JSON.
  Http2Call& send(std::string_view json);
  Http2Call& send_bytes(std::string_view bytes);
  Http2Call& end();
  void reset();
  // Between the two, the stream's flow-control window is not replenished.
  void stall() { is_stalled_ = true; }
  void resume();

  bool is_closed = false;
  uint32_t reset_code = 0;

 private:
  friend class Http2Client;

  nghttp2_session* session_ = nullptr;
  int32_t id_ = 0;
  Message request_type_ = Message::empty;
  std::string unsent_;
  size_t sent_bytes_ = 0;  // of unsent_
  size_t unconsumed_bytes_ = 0;
  bool has_ended_ = false;
  bool is_stalled_ = false;
};

// Each stream has HTTP/2's default window of 64 KiB, unless set_window() changes it.
class Http2Client final : public TestConnection {
 public:
  explicit Http2Client(Loop* loop);
  ~Http2Client() override { nghttp2_session_del(session_); }

  // `method` is like "KV/Range" or "v3lockpb.Lock/Lock", or a whole path of the JSON gateway.
  Http2Call& open(const std::string& method, Headers headers = {});
  Http2Call& call(const std::string& method, std::string_view json) {
    return open(method).send(json).end();
  }
  Http2Call& watch(std::string_view key, std::string_view fields = "") {
    return open("Watch/Watch").send(create_watch(key, fields));
  }
  void set_window(uint32_t bytes);
  void go_away();

  std::deque<Http2Call> calls;
  std::vector<int32_t> goaways;  // the last stream of each

 private:
  void produce() override;
  void consume(std::string_view bytes) override;
  static const nghttp2_session_callbacks* callbacks();

  nghttp2_session* session_ = nullptr;
};

class Http1Client final : public TestConnection {
 public:
  using TestConnection::TestConnection;

  // Each header ends with CRLF.
  static std::string request(std::string_view path, std::string_view body,
                             std::string_view headers = "");
  // For a request that the test writes itself.
  Reply& expect(Message type = Message::empty);
  Reply& post(std::string_view path, std::string_view body, std::string_view headers = "");
  Reply& watch(std::string_view key, std::string_view fields = "") {
    return post("/v3/watch", create_watch(key, fields));
  }

  std::deque<Reply> replies;

 private:
  void consume(std::string_view bytes) override;
  // Takes a head, a body or a chunk from the input. False: it is incomplete.
  bool parse_part(Reply* reply);

  std::string input_;
  size_t current_ = 0;  // of the replies
  bool is_chunked_ = false;
  size_t content_length_ = 0;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_TESTING_CLIENTS_H_

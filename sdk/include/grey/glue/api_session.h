// A connection of a request-response protocol, with memory accounting, backpressure, access control
// and metrics. A protocol derives from it and implements request_size(), handle() and refusal().
#ifndef GREY_GLUE_API_SESSION_H_
#define GREY_GLUE_API_SESSION_H_

#include <string_view>
#include <utility>

#include "grey/glue/request_session.h"

namespace grey {

class ApiSession : public RequestSession {
 public:
  using RequestSession::RequestSession;

 protected:
  // Wraps a callback so that it keeps the session and its reservation alive, and does nothing once
  // the client has gone. For a listing or a transaction, pass such a callback and an interface of
  // login() to context().calls.
  template <typename Callback>
  auto guarded(Callback callback) {
    return
        [this, self = shared_from_this(), callback = std::move(callback)](const auto&... result) {
          if (this->stream()) callback(result...);
        };
  }

  // Requests with the client's identity. `done` may capture `this`; see guarded().
  void get(std::string_view key, KvCalls::Answer done) {
    submit(KvOperation::get, key, "", std::move(done));
  }
  void put(std::string_view key, std::string_view value, KvCalls::Answer done) {
    submit(KvOperation::put, key, value, std::move(done));
  }
  void erase(std::string_view key, KvCalls::Answer done) {
    submit(KvOperation::erase, key, "", std::move(done));
  }
  void submit(const KvRequest& request, KvCalls::Answer done) {
    context().calls.submit(loop(), login().kv(), request, guarded(std::move(done)));
  }

 private:
  void submit(KvOperation operation, std::string_view key, std::string_view value,
              KvCalls::Answer done) {
    const Buffer key_bytes = Buffer::copy_of(key), value_bytes = Buffer::copy_of(value);
    KvRequest request{};
    request.struct_size = sizeof(request);
    request.operation = operation;
    request.key = key_bytes.ref();
    request.value = value_bytes.ref();
    submit(request, std::move(done));
  }
};

}  // namespace grey

#endif  // GREY_GLUE_API_SESSION_H_

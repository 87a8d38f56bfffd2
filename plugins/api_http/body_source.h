// The body of an answer that is made piece by piece, each when the client has taken those before
// it.
#ifndef GREY_PLUGINS_API_HTTP_BODY_SOURCE_H_
#define GREY_PLUGINS_API_HTTP_BODY_SOURCE_H_

#include "grey/glue/bytes.h"

namespace grey::http {

// The session. All calls on the loop.
class BodySink {
 public:
  virtual void body_piece(const Buffer& piece) = 0;
  // In place of a piece, and the last call. Incomplete: the client must not take it for the whole.
  virtual void body_ended(bool complete) = 0;
  // In place of a piece: next() is called again later in this loop iteration.
  virtual void ask_again() = 0;
  // What the connection has been given and has not sent yet.
  virtual uint64_t backlog_bytes() const = 0;

 protected:
  ~BodySink() = default;
};

class BodySource {
 public:
  virtual ~BodySource() = default;
  // Asks for one more piece, which may come inside the call. `sink` is borrowed until then, or
  // until the source is destroyed.
  virtual void next(BodySink* sink) = 0;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_BODY_SOURCE_H_

#include "stream_end.h"

#include "grey/glue/bytes.h"
#include "grey/glue/status.h"

namespace grey::testkit {
namespace {

// No piece of it looks like its neighbours.
uint8_t text_at(uint64_t position) {
  return static_cast<uint8_t>((position * 2654435761u) >> 13);
}

}  // namespace

StreamEnd::~StreamEnd() {
  if (stream_ && stage_->runs(machine_)) release();
  (void)stream_.detach();  // of a process that was killed
}

void StreamEnd::take(Stream* stream) {
  stream_ = Ref<Stream>::adopt(stream);
  known_ = stream;
  if (!stream->loop() || !stream->loop()->is_current()) {
    stage_->notes().wrong(name_ + ": the stream was not delivered on its loop()");
  }
  loop_ = stream->loop()->index();
  if (!stream->remote_address() || stream->remote_address()[0] == '\0') {
    stage_->notes().wrong(name_ + ": remote_address() is empty");
  }
  stream->set_handler(this);
}

StatusCode StreamEnd::write(uint64_t size, bool as_buffer) {
  Buffer buffer = Buffer::allocate(size);
  for (uint64_t i = 0; i < size; ++i) buffer.mutable_data()[i] = text_at(written_ + i);
  Status status = ok_status();
  act([&] {
    const BufferRef ref = buffer.ref();
    writing_ = true;
    status = as_buffer ? stream_->write_buffer(&ref) : stream_->write({buffer.data(), size});
    writing_ = false;
    if (status.code == StatusCode::busy) writable_ = false;
  });
  if (status.ok() || status.code == StatusCode::busy) {
    written_ += size;
  } else if (status.code != StatusCode::closed) {
    stage_->notes().wrong(name_ + ": a write returned " + describe(status) +
                          " instead of ok, busy or closed");
  }
  return status.code;
}

void StreamEnd::pause() {
  act([this] {
    stream_->pause_reading();
    listens_ = false;
  });
}

void StreamEnd::resume() {
  act([this] {
    listens_ = true;
    stream_->resume_reading();
  });
}

void StreamEnd::close() {
  act([this] {
    stream_->close();
    listens_ = false;
  });
}

void StreamEnd::abort() {
  act([this] {
    over_ = true;
    stream_->abort();
  });
}

void StreamEnd::release() {
  act([this] {
    over_ = true;
    stream_ = {};
  });
}

void StreamEnd::check_call(const char* what, Stream* stream) {
  Notes& notes = stage_->notes();
  if (over_) notes.wrong(name_ + ": " + what + " was called after the stream ended");
  if (writing_) notes.wrong(name_ + ": " + what + " was called from inside a write");
  if (stream != known_) notes.wrong(name_ + ": " + what + " was called with the wrong stream");
  if (!stream->loop()->is_current())
    notes.wrong(name_ + ": " + what + " was called on the wrong loop");
}

void StreamEnd::on_data(Stream* stream, ByteView bytes) noexcept {
  check_call("on_data", stream);
  if (!listens_) {
    stage_->notes().wrong(name_ + ": on_data was called on a paused or closed stream");
  }
  for (uint64_t i = 0; i < bytes.size; ++i, ++read_) {
    if (any_text_ || bytes.data[i] == text_at(read_)) continue;
    stage_->notes().wrong(name_ + ": byte " + std::to_string(read_) +
                          " differs from what the peer wrote");
  }
}

void StreamEnd::on_writable(Stream* stream) noexcept {
  check_call("on_writable", stream);
  writable_ = true;
}

void StreamEnd::on_closed(Stream* stream, Status status) noexcept {
  check_call("on_closed", stream);
  if (status.ok()) stage_->notes().wrong(name_ + ": on_closed reported ok instead of a reason");
  over_ = closed_ = true;
  why_ = status.code;
}

}  // namespace grey::testkit

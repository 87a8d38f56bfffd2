#include "host/send_queue.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace greyd {
namespace {

// Holds an answer or two, and is small enough for malloc to have one at hand without a search: with
// 4 KiB that search, and the faults of fresh pages, took 8 % of a write's CPU.
constexpr uint64_t kFirstChunkSize = 960;
// Leaves room for the buffer's header in the allocator's size class of 32 KiB.
constexpr uint64_t kNextChunkSize = 32 * 1024 - 64;
constexpr uint32_t kMaxPartsPerSend = 128;

}  // namespace

void SendQueue::append_copy(grey::ByteView bytes) {
  if (bytes.size == 0) return;
  if (bytes_ == 0 && bytes.size > kFirstChunkSize) segments_.clear();  // what is kept is too small
  bytes_ += bytes.size;
  while (bytes.size != 0) {
    if (!has_room()) add_chunk(bytes.size);
    Segment& last = segments_.back();
    const uint64_t step = std::min(bytes.size, last.buffer.size() - last.end);
    std::memcpy(last.buffer.mutable_data() + last.end, bytes.data, step);
    last.end += step;
    bytes.data += step;
    bytes.size -= step;
  }
}

bool SendQueue::has_room() const {
  if (segments_.empty()) return false;
  const Segment& last = segments_.back();
  return last.growable && last.end < last.buffer.size();
}

// A backlog consists of equal chunks. With blocks of many sizes, the backlogs of slow clients
// would occupy far more memory than their bytes, which is what their budget counts.
void SendQueue::add_chunk(uint64_t wanted_bytes) {
  // The head of a response between two buffers must not occupy a whole chunk.
  const bool follows_chunk = !segments_.empty() && segments_.back().growable;
  const uint64_t first_size = std::clamp(wanted_bytes, kFirstChunkSize, kNextChunkSize);
  Segment segment;
  segment.buffer = grey::Buffer::allocate(follows_chunk ? kNextChunkSize : first_size);
  segment.growable = true;
  segments_.push_back(std::move(segment));
}

void SendQueue::append_buffer(const grey::BufferRef& buffer) {
  if (buffer.size == 0) return;
  Segment segment;
  segment.buffer = grey::Buffer(buffer);
  segment.end = buffer.size;
  segments_.push_back(std::move(segment));
  bytes_ += buffer.size;
}

void SendQueue::clear() {
  segments_.clear();
  bytes_ = 0;
}

void SendQueue::consume(uint64_t count) {
  bytes_ -= count;
  while (count > 0) {
    Segment& first = segments_.front();
    const uint64_t step = std::min(count, first.end - first.begin);
    first.begin += step;
    count -= step;
    if (first.begin != first.end) continue;
    // The next answer of a connection that has one at a time takes the place of the last one.
    const bool again =
        segments_.size() == 1 && first.growable && first.buffer.size() == kFirstChunkSize;
    if (again) {
      first.begin = first.end = 0;
    } else {
      segments_.pop_front();
    }
  }
}

uint32_t SendQueue::parts(iovec* out, uint32_t most) const {
  uint32_t used = 0;
  for (const Segment& segment : segments_) {
    if (used == most) break;
    const uint64_t size = segment.end - segment.begin;
    if (size == 0) continue;
    out[used++] = {const_cast<uint8_t*>(segment.buffer.data() + segment.begin), size};
  }
  return used;
}

int SendQueue::send_to(int fd) {
  while (bytes_ > 0) {
    iovec some[kMaxPartsPerSend];
    msghdr message{};
    message.msg_iov = some;
    message.msg_iovlen = parts(some, kMaxPartsPerSend);
    uint64_t offered = 0;
    for (size_t i = 0; i < message.msg_iovlen; ++i) offered += some[i].iov_len;
    const ssize_t sent = ::sendmsg(fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent < 0) {
      if (errno == EINTR) continue;
      return errno == EAGAIN || errno == EWOULDBLOCK ? 0 : errno;
    }
    consume(static_cast<uint64_t>(sent));
    if (static_cast<uint64_t>(sent) < offered) return 0;  // the socket is full
  }
  return 0;
}

}  // namespace greyd

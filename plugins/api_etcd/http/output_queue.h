// The bytes of one response that have not been written to the socket. It keeps its client's totals
// current.
#ifndef GREY_PLUGINS_API_ETCD_HTTP_OUTPUT_QUEUE_H_
#define GREY_PLUGINS_API_ETCD_HTTP_OUTPUT_QUEUE_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "http/client.h"

namespace grey::etcd {

// On the connection's loop. The client outlives it.
class OutputQueue {
 public:
  // From this size on, a stream produces no more messages until the client has read some.
  static constexpr uint64_t kBacklogBytes = 256 << 10;
  // The same while the loop is short of memory.
  static constexpr uint64_t kSmallBacklogBytes = 4 << 10;

  explicit OutputQueue(Client* client) : client_(client) {}
  OutputQueue(const OutputQueue&) = delete;
  OutputQueue& operator=(const OutputQueue&) = delete;
  ~OutputQueue();

  // It belongs to a streaming call. Call it before the first push().
  void mark_as_stream() { is_stream_ = true; }
  void push(std::string bytes);
  void push(SharedBytes bytes);

  uint64_t size() const { return size_; }
  // The next contiguous bytes. The queue must not be empty.
  std::string_view front() const { return pieces_[next_].bytes().substr(offset_); }
  // At most the size of front().
  void pop(uint64_t bytes);

  // About once a second. Tells the client if it holds shared bytes that are not being read:
  // fewer than `expected_bytes` since the last call.
  void check_progress(uint64_t expected_bytes);

 private:
  struct Piece {
    std::string own;
    SharedBytes shared;

    std::string_view bytes() const { return shared ? *shared : own; }
  };

  void add(Piece piece);
  void remove_front();
  // Of the piece in the client's totals.
  void count(const Piece& piece, bool is_added);

  Client* const client_;
  std::vector<Piece> pieces_;
  size_t next_ = 0;    // of pieces_
  size_t offset_ = 0;  // in that element
  uint64_t size_ = 0;
  uint64_t shared_pieces_ = 0;
  uint64_t popped_bytes_ = 0;  // since the last check
  uint32_t slow_checks_ = 0;
  bool is_stream_ = false;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_HTTP_OUTPUT_QUEUE_H_

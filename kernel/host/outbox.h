// Sends what the streams of a loop have queued in a turn, many at a time.
#ifndef GREY_KERNEL_HOST_OUTBOX_H_
#define GREY_KERNEL_HOST_OUTBOX_H_

#include <sys/uio.h>

#include <cstdint>
#include <deque>
#include <vector>

#include "grey/loop.h"
#include "host/socket_calls.h"

namespace greyd {

class Sender {
 public:
  // The descriptor and the first of what is to be sent, as at most `most` parts; returns how many
  // there are. Borrowed until sent(). 0: nothing that another one could send. Calls nobody.
  virtual uint32_t offer(int* fd, iovec* parts, uint32_t most) noexcept = 0;
  // What the call for it returned: bytes, or minus errno. The rest is the sender's to send.
  virtual void sent(int result) noexcept = 0;
  // In place of sent(), where nothing was offered or wanted: it makes its own calls.
  virtual void send() noexcept = 0;
  // Whether it has so much to send that it must take turns with other such senders.
  virtual bool is_bulk() const noexcept = 0;

 protected:
  ~Sender() = default;
};

class Outbox final : private grey::Task {
 public:
  // An iteration spends this long on bulk senders. The rest wait for the next, in order.
  static constexpr uint64_t kBulkTimeNs = 10'000'000;

  // `calls` may be null: then each sender makes its own.
  Outbox(grey::Loop* loop, SocketCalls* calls) : loop_(loop), calls_(calls) {}

  // The sender is asked once, in the flush phase, and lives until it has been told.
  void add(Sender* sender);
  // For the loop's last iteration: it postpones no bulk sender, which would never be released.
  void drain() { is_draining_ = true; }

 private:
  static constexpr uint32_t kParts = 4;

  class Resumption final : public grey::Task {
   public:
    explicit Resumption(Outbox* outbox) : outbox_(outbox) {}
    void run() noexcept override;

   private:
    Outbox* const outbox_;
  };

  void schedule();
  void run() noexcept override;
  void send(Sender** senders, size_t count);
  void send_bulk();

  grey::Loop* const loop_;
  SocketCalls* const calls_;
  std::vector<Sender*> waiting_;
  std::vector<Sender*> sending_;
  std::deque<Sender*> bulk_;
  Resumption resumption_{this};
  uint64_t bulk_iteration_ns_ = 0;  // the start of the iteration that has spent bulk_spent_ns_
  uint64_t bulk_spent_ns_ = 0;
  bool is_scheduled_ = false;
  bool is_postponed_ = false;
  bool is_draining_ = false;
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_OUTBOX_H_

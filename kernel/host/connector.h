// One Net::connect: lookup, then the addresses one after the other, all within one time-out of
// which each gets its share. The address that answered last comes first.
#ifndef GREY_KERNEL_HOST_CONNECTOR_H_
#define GREY_KERNEL_HOST_CONNECTOR_H_

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>

#include "grey/glue/ref.h"
#include "grey/net.h"
#include "host/pending_call.h"
#include "host/reactor.h"
#include "host/socket_stream.h"

namespace greyd {

// Of names with several addresses the one that answered last. One loop's.
using AnsweringAddresses = std::unordered_map<std::string, grey::NetAddress>;

// What the caller is told when nobody answers: `refused` if all addresses refuse, which means that
// no process is there, or if the one does that answered last, which means that it is no more; that
// is told at once, and where the process may be now is for the next connect to find out.
//
// Deletes itself once it has told `done` and no lookup is under way. Loop only.
class Connector final : public PendingCall, private FdTarget, private grey::Task {
 public:
  // `answering` is borrowed for the life of the loop.
  Connector(LoopThread* loop, uint32_t loop_count, Registry& registry, const StreamOptions& options,
            AnsweringAddresses& answering, grey::ConnectDone* done);
  ~Connector() override;

  void start(const char* address, uint64_t timeout_ns, Resolver& resolver);

 private:
  void on_addresses(const grey::Result<Addresses>& addresses) override;
  void on_readable() noexcept override {}
  void on_writable() noexcept override;
  void run() noexcept override;  // the time-out

  void try_next();
  void failed_at(grey::Status status);
  void share_time();
  void succeed(int fd);
  void fail(grey::Status status);

  const uint32_t loop_count_;
  const StreamOptions options_;
  AnsweringAddresses& answering_;
  std::string name_;
  grey::ConnectDone* done_;  // null once told
  grey::Ref<grey::Timer> timeout_;
  uint64_t deadline_ns_ = 0;
  bool looking_up_ = false;
  Addresses addresses_;
  size_t next_ = 0;
  bool answered_before_ = false;            // the first of them
  grey::Status error_ = grey::ok_status();  // so far; the least like `refused`
  std::unique_ptr<FdWatch> watch_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_CONNECTOR_H_

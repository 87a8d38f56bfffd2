// Asks who answers at an address, and hangs up: see grey::Peers::probe.
#ifndef GREY_KERNEL_PEERS_PROBE_H_
#define GREY_KERNEL_PEERS_PROBE_H_

#include <memory>
#include <string>

#include "grey/peers.h"
#include "grey/transport.h"
#include "peers/frame.h"

namespace greyd {

class LoopLinks;

// All on its loop. Tells `done` once, later.
class Probe final : private grey::StreamHandler, private grey::ConnectDone, private grey::Task {
 public:
  Probe(LoopLinks* links, std::string address, grey::ProbeDone* done);
  ~Probe();

  void begin();
  // The links stop. What still waits for a connection deletes itself when that is there.
  static void end(std::unique_ptr<Probe> probe);

 private:
  void run() noexcept override;  // the timer: no answer in time
  void connected(grey::Status status, grey::Stream* stream) noexcept override;
  void on_data(grey::Stream* stream, grey::ByteView bytes) noexcept override;
  void on_writable(grey::Stream*) noexcept override {}
  void on_closed(grey::Stream* stream, grey::Status status) noexcept override;

  void greet();
  void on_answer(const Hello& answer);
  void rejected(const std::string& why);
  void tell(grey::StatusCode code, const std::string& why, const grey::PeerInfo* info = nullptr);
  void finish(grey::StatusCode code, const std::string& why, const grey::PeerInfo* info = nullptr);

  LoopLinks* links_;  // null once they have stopped
  const std::string address_;
  grey::ProbeDone* done_;  // null once it was told
  bool connecting_ = false;
  grey::Ref<grey::Stream> stream_;
  grey::Ref<grey::Timer> timer_;
  FrameReader reader_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_PEERS_PROBE_H_

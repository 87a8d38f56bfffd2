// Lets the oldest of a loop's long keyspace reads finish first.
//
// If long reads shared the workers equally, a burst of them would advance together, and all would
// miss their deadlines. Here the oldest never waits. The others fetch one page at a time in
// rotation, so that a read of a few seconds does not wait for the end of a much longer one.
#ifndef GREY_SERVICE_KV_REQUEST_LONG_READ_TURNS_H_
#define GREY_SERVICE_KV_REQUEST_LONG_READ_TURNS_H_

#include <cstdint>
#include <list>

namespace grey::kv {

// On its loop. It outlives its readers.
class LongReadTurns {
 public:
  class Reader {
   public:
    // It may fetch once. It must not call the turns before it returns.
    virtual void turn_begun() = 0;

   protected:
    ~Reader() = default;
  };

  // A read of a few pages is not long, however slow the disk is.
  static bool is_long(uint32_t fetches, uint64_t elapsed_ns) {
    constexpr uint32_t kLongReadFetches = 16;
    constexpr uint64_t kLongReadNs = 1'000'000'000;
    return fetches >= kLongReadFetches && elapsed_ns >= kLongReadNs;
  }

  // Ends the reader's turn, and calls turn_begun() once, possibly before it returns. The first call
  // gives the reader its age.
  void wait(Reader* reader);
  // Does nothing if the reader has never waited.
  void leave(Reader* reader);

 private:
  void pass_shared_turn(const Reader* from);

  std::list<Reader*> readers_;  // oldest first; the FetchQueue's slots bound their number
  std::list<Reader*> waiting_;
  Reader* turn_holder_ = nullptr;  // of the turn that all but the oldest share
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_LONG_READ_TURNS_H_

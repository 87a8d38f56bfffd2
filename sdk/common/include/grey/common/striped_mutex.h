// Synchronization for state that every request reads, without a cache line that all threads write.
#ifndef GREY_COMMON_STRIPED_MUTEX_H_
#define GREY_COMMON_STRIPED_MUTEX_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <shared_mutex>

namespace grey {

// ThreadSanitizer tracks at most 64 locks per thread, and a writer may hold several StripedMutexes.
inline constexpr size_t kStripes = 16;

// Instances of T on separate cache lines. Threads may share one, so T needs its own lock.
template <typename T>
class Striped {
 public:
  T& of_key(size_t key) { return stripes_.at(key % kStripes).value; }
  T& of_this_thread() {
    static std::atomic<size_t> threads{0};
    thread_local const size_t number = threads++;
    return of_key(number);
  }

 private:
  struct Stripe {
    T value;
    std::array<char, 64> gap;  // unlike alignas, this does not over-align the owner
  };
  std::array<Stripe, kStripes> stripes_{};
};

// A shared mutex for rare writers. A reader locks its thread's stripe, and a writer locks all.
class StripedMutex {
 public:
  void lock_shared() { stripes_.of_this_thread().lock_shared(); }
  bool try_lock_shared() { return stripes_.of_this_thread().try_lock_shared(); }
  void unlock_shared() { stripes_.of_this_thread().unlock_shared(); }

  // Holds no stripe while it waits, so that one slow reader cannot stall the other readers.
  void lock() {
    for (size_t first = 0;;) {
      stripe(first).lock();
      size_t held = 1;
      while (held < kStripes && stripe(first + held).try_lock()) ++held;
      if (held == kStripes) return;
      for (size_t i = 0; i < held; ++i) stripe(first + i).unlock();
      first += held;
    }
  }
  void unlock() {
    for (size_t i = 0; i < kStripes; ++i) stripe(i).unlock();
  }

  // Guards one element of a container whose structure lock() guards. It does not exclude
  // lock_shared(), so use only one of the two on a mutex.
  std::shared_mutex& stripe(size_t key) { return stripes_.of_key(key); }

 private:
  Striped<std::shared_mutex> stripes_;
};

}  // namespace grey

#endif  // GREY_COMMON_STRIPED_MUTEX_H_

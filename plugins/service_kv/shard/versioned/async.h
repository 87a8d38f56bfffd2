// The return type of the coroutines that evaluate keyspace commands. A transaction makes many
// dependent reads, so running it again after each one, as other commands do, would be quadratic.
//
// Pass only named objects to a coroutine: GCC 12 mishandles some temporaries in a co_await.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_ASYNC_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_ASYNC_H_

#include <coroutine>
#include <exception>
#include <utility>

namespace grey::kv {

// It starts at once. Destroying it cancels it, with everything that it awaits.
class [[nodiscard]] Async {
 public:
  struct promise_type;

  struct ResumeCaller : std::suspend_always {
    std::coroutine_handle<> await_suspend(std::coroutine_handle<promise_type> own) const noexcept {
      return own.promise().caller;
    }
  };

  struct promise_type {
    std::coroutine_handle<> caller = std::noop_coroutine();

    Async get_return_object() {
      return Async(std::coroutine_handle<promise_type>::from_promise(*this));
    }
    std::suspend_never initial_suspend() noexcept { return {}; }
    ResumeCaller final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::terminate(); }
  };

  Async() = default;
  Async(Async&& other) noexcept : handle_(std::exchange(other.handle_, {})) {}
  Async& operator=(Async&& other) noexcept {
    std::swap(handle_, other.handle_);
    return *this;
  }
  ~Async() {
    if (handle_) handle_.destroy();
  }

  bool await_ready() const noexcept { return handle_.done(); }
  void await_suspend(std::coroutine_handle<> caller) noexcept { handle_.promise().caller = caller; }
  void await_resume() const noexcept {}

 private:
  explicit Async(std::coroutine_handle<promise_type> handle) : handle_(handle) {}

  std::coroutine_handle<promise_type> handle_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_ASYNC_H_

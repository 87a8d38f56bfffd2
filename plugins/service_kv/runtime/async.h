// The return type of the service's coroutines. README.md has the rules for writing one.
#ifndef GREY_SERVICE_KV_RUNTIME_ASYNC_H_
#define GREY_SERVICE_KV_RUNTIME_ASYNC_H_

#include <cassert>
#include <coroutine>
#include <exception>
#include <optional>
#include <utility>
#include <vector>

namespace grey::kv {
namespace async_detail {

struct ResumeCaller : std::suspend_always {
  template <typename Promise>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> own) const noexcept {
    return own.promise().caller;
  }
};

template <typename T>
struct Result {
  void return_value(T result) { value.emplace(std::move(result)); }
  T take() { return std::move(*value); }

  std::optional<T> value;
};

template <>
struct Result<void> {
  void return_void() {}
  void take() {}
};

}  // namespace async_detail

// A coroutine that starts at once, and is awaited at most once, on the same event loop.
// Destroying it destroys its frame, so a job must be awaited or passed to Scope::spawn.
template <typename T = void>
class [[nodiscard]] Async {
 public:
  struct promise_type : async_detail::Result<T> {
    // Not an aggregate, which the compiler would initialize from the coroutine's arguments.
    promise_type() : caller(std::noop_coroutine()) {}

    Async get_return_object() {
      return Async(std::coroutine_handle<promise_type>::from_promise(*this));
    }
    std::suspend_never initial_suspend() noexcept { return {}; }
    async_detail::ResumeCaller final_suspend() noexcept { return {}; }
    void unhandled_exception() { std::terminate(); }

    std::coroutine_handle<> caller;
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
  T await_resume() { return handle_.promise().take(); }

 private:
  explicit Async(std::coroutine_handle<promise_type> handle) : handle_(handle) {}

  std::coroutine_handle<promise_type> handle_;
};

// Waits for coroutines that are running concurrently. The results keep their order.
template <typename T>
Async<std::vector<T>> when_all(std::vector<Async<T>> parts) {
  std::vector<T> results;
  results.reserve(parts.size());
  for (Async<T>& part : parts) results.push_back(co_await part);
  co_return results;
}

inline Async<> when_all(std::vector<Async<>> parts) {
  for (Async<>& part : parts) co_await part;
}

// The base of whatever awaits a callback. The callback may come before the co_await.
class Resumer {
 public:
  Resumer() = default;
  Resumer(const Resumer&) = delete;
  Resumer& operator=(const Resumer&) = delete;
  ~Resumer() { assert(!waiter_ && "a job was destroyed while it waited"); }

  // Runs the waiting coroutine, which may destroy this object.
  void resume() {
    if (waiter_) return std::exchange(waiter_, {}).resume();
    is_early_ = true;
  }

  bool await_ready() noexcept { return std::exchange(is_early_, false); }
  void await_suspend(std::coroutine_handle<> waiter) noexcept { waiter_ = waiter; }
  void await_resume() noexcept {}

 private:
  std::coroutine_handle<> waiter_;
  bool is_early_ = false;
};

// Awaits a callback that is called exactly once, even at shutdown:
//   Awaited<Status> flushed;
//   storage->submit_flush(loop, completion(flushed.callback()));
//   const Status status = co_await flushed;
template <typename T>
class Awaited : public Resumer {
 public:
  void set(T value) {
    value_.emplace(std::move(value));
    resume();
  }
  auto callback() {
    return [this](T value) { set(std::move(value)); };
  }
  T await_resume() { return std::move(*value_); }

 private:
  std::optional<T> value_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RUNTIME_ASYNC_H_

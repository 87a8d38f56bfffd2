// The requests of one connection that are not answered yet: which of them run, and in which order
// their answers leave.
#ifndef GREY_PLUGINS_API_HTTP_PIPELINE_H_
#define GREY_PLUGINS_API_HTTP_PIPELINE_H_

#include <cstdint>
#include <deque>
#include <memory>

#include "exchange.h"

namespace grey::http {

class Pipeline {
 public:
  // `most_bytes`: what waiting answers may come to before no further large ones are begun.
  explicit Pipeline(uint64_t most_bytes) : most_bytes_(most_bytes) {}

  bool empty() const { return exchanges_.empty(); }
  size_t size() const { return exchanges_.size(); }
  uint64_t held_bytes() const { return request_bytes_ + answer_bytes_; }
  uint64_t request_bytes() const { return request_bytes_; }

  void add(std::shared_ptr<Exchange> exchange);
  // Begins what need not wait for those before it.
  void begin_ready(ExchangeOwner* owner);
  // What the owner of an exchange is told: a part of an answer is there, or the whole.
  void hold(uint64_t bytes) { answer_bytes_ += bytes; }
  void answered(const Exchange& exchange);

  // Whether the answer that is to leave next is there; pop() takes it.
  bool has_next_answer() const { return !empty() && exchanges_.front()->done(); }
  std::shared_ptr<Exchange> pop();
  bool is_next_waiting() const { return !empty() && !exchanges_.front()->begun(); }

  // Nobody waits for any answer any more.
  void abandon();

 private:
  bool must_wait(size_t index) const;

  const uint64_t most_bytes_;
  std::deque<std::shared_ptr<Exchange>> exchanges_;  // in order of arrival
  uint64_t request_bytes_ = 0;
  uint64_t answer_bytes_ = 0;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_PIPELINE_H_

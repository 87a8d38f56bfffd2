#include "pipeline.h"

#include <utility>

namespace grey::http {

void Pipeline::add(std::shared_ptr<Exchange> exchange) {
  request_bytes_ += exchange->request_bytes;
  exchanges_.push_back(std::move(exchange));
}

// One that waits holds up those behind it as far as they touch what it touches: conflicts_with()
// asks for "not done", so going on behind it is safe.
void Pipeline::begin_ready(ExchangeOwner* owner) {
  for (size_t i = 0; i < exchanges_.size(); ++i) {
    if (!exchanges_[i]->begun() && !must_wait(i)) exchanges_[i]->begin(owner);
  }
}

// The service grants memory in the order in which reads begin, which must be that of their answers.
// A large answer from elsewhere reserves none, so it is made only when it can be sent.
bool Pipeline::must_wait(size_t index) const {
  const Exchange& exchange = *exchanges_[index];
  const bool is_large = exchange.large_answer && index != 0;
  if (is_large && (exchange.access == Access::none || answer_bytes_ >= most_bytes_)) return true;
  for (size_t i = 0; i < index; ++i) {
    const Exchange& earlier = *exchanges_[i];
    if (exchange.conflicts_with(earlier)) return true;
    if (is_large && earlier.large_answer && !earlier.begun()) return true;
  }
  return false;
}

void Pipeline::answered(const Exchange& exchange) {
  answer_bytes_ += exchange.response().body_size();
  answer_bytes_ -= exchange.told_bytes();
}

std::shared_ptr<Exchange> Pipeline::pop() {
  std::shared_ptr<Exchange> first = std::move(exchanges_.front());
  exchanges_.pop_front();
  request_bytes_ -= first->request_bytes;
  answer_bytes_ -= first->response().body_size();
  return first;
}

void Pipeline::abandon() {
  for (auto& exchange : exchanges_) exchange->abandon();
}

}  // namespace grey::http

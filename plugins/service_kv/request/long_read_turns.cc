#include "request/long_read_turns.h"

#include <algorithm>

namespace grey::kv {

void LongReadTurns::wait(Reader* reader) {
  if (std::ranges::find(readers_, reader) == readers_.end()) readers_.push_back(reader);
  const bool is_oldest = reader == readers_.front();
  if (!is_oldest) waiting_.push_back(reader);
  pass_shared_turn(reader);
  if (is_oldest) reader->turn_begun();
}

void LongReadTurns::leave(Reader* reader) {
  if (readers_.remove(reader) == 0) return;
  waiting_.remove(reader);
  pass_shared_turn(reader);
}

void LongReadTurns::pass_shared_turn(const Reader* from) {
  if (turn_holder_ == from) turn_holder_ = nullptr;
  if (turn_holder_ || waiting_.empty()) return;
  turn_holder_ = waiting_.front();
  waiting_.pop_front();
  turn_holder_->turn_begun();
}

}  // namespace grey::kv

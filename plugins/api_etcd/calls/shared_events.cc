#include "calls/shared_events.h"

namespace grey::etcd {

struct SharedEvents::Batch {
  Batch(SharedEvents* events, Batches::iterator entry, Fragments encoded)
      : owner(events), place(entry), fragments(std::move(encoded)), bytes(entry->first.size()) {
    for (const std::string& fragment : fragments) bytes += fragment.capacity();
    owner->set_bytes(owner->bytes_ + bytes);
  }
  Batch(const Batch&) = delete;
  Batch& operator=(const Batch&) = delete;
  ~Batch() {
    owner->batches_.erase(place);
    owner->set_bytes(owner->bytes_ - bytes);
    owner->resume_waiters();
  }

  SharedEvents* const owner;
  const Batches::iterator place;
  const Fragments fragments;
  uint64_t bytes;
};

std::shared_ptr<const SharedEvents::Fragments> SharedEvents::find(const std::string& id) const {
  const auto found = batches_.find(id);
  return found == batches_.end() ? nullptr : found->second.lock();
}

std::shared_ptr<const SharedEvents::Fragments> SharedEvents::add(std::string id,
                                                                 Fragments fragments) {
  const auto place = batches_.try_emplace(std::move(id)).first;
  const auto batch = std::make_shared<Batch>(this, place, std::move(fragments));
  std::shared_ptr<const Fragments> shared(batch, &batch->fragments);
  place->second = shared;
  return shared;
}

void SharedEvents::wait(uint64_t bytes, std::function<bool()> resume) {
  waiters_.push_back({bytes, std::move(resume)});
}

void SharedEvents::resume_waiters() {
  for (uint64_t expected = bytes_; !waiters_.empty() && expected < limit_bytes();) {
    const Waiter next = std::move(waiters_.front());
    waiters_.pop_front();
    if (next.resume()) expected += next.bytes;
  }
}

void SharedEvents::set_bytes(uint64_t bytes) {
  if (!account_) account_ = Ref<MemoryAccount>::adopt(memory_->open_account(loop_));
  bytes_ = bytes;
  const ConnectionLoad load{.bytes = bytes};
  account_->report(&load);
}

}  // namespace grey::etcd

#include "host/refresher_list.h"

#include <algorithm>
#include <utility>

#include "host/running_task.h"

namespace greyd {

void RefresherList::add(grey::MetricRefresher* refresher) {
  const std::lock_guard lock(mutex_);
  entries_.push_back(std::make_shared<Entry>(Entry{refresher, function_table_of(refresher)}));
}

void RefresherList::remove(grey::MetricRefresher* refresher) {
  std::unique_lock lock(mutex_);
  for (const auto& entry : std::vector(entries_)) {
    if (entry->refresher != refresher) continue;
    entry->refresher = nullptr;
    finished_.wait(lock, [&] { return !entry->is_running; });
    std::erase(entries_, entry);
  }
}

void RefresherList::wait_for_turn(std::unique_lock<std::mutex>* lock) {
  const auto has_turn = [](const auto& entry) {
    return entry->is_running && Clock::now() < entry->began + kPatience;
  };
  while (true) {
    const auto current = std::ranges::find_if(entries_, has_turn);
    if (current == entries_.end()) return;
    finished_.wait_until(*lock, (*current)->began + kPatience);
  }
}

void RefresherList::refresh() {
  std::unique_lock lock(mutex_);
  for (const auto& entry : std::vector(entries_)) {
    wait_for_turn(&lock);
    grey::MetricRefresher* refresher = entry->refresher;
    if (!refresher || std::exchange(entry->is_running, true)) continue;
    entry->began = Clock::now();
    lock.unlock();
    const void* outer_table = running_task_table;
    running_task_table = entry->table;
    refresher->refresh();
    running_task_table = outer_table;
    lock.lock();
    entry->is_running = false;
    finished_.notify_all();
  }
}

std::vector<const void*> RefresherList::running_for(std::chrono::milliseconds time) const {
  const std::lock_guard lock(mutex_);
  std::vector<const void*> tables;
  for (const auto& entry : entries_) {
    if (entry->is_running && Clock::now() >= entry->began + time) tables.push_back(entry->table);
  }
  return tables;
}

}  // namespace greyd

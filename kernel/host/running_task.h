// Remembers whose task a thread runs. A stack does not always show that: a task that ends with a
// tail call leaves no frame of its own.
#ifndef GREY_KERNEL_HOST_RUNNING_TASK_H_
#define GREY_KERNEL_HOST_RUNNING_TASK_H_

#include <cstring>

#include "grey/loop.h"

namespace greyd {

// The task's function table, which is in the module that created it. Signal handlers read it.
inline thread_local const void* volatile running_task_table = nullptr;

inline void run_task(grey::Task* task) {
  const void* table = nullptr;
  std::memcpy(&table, static_cast<const void*>(task), sizeof(table));
  running_task_table = table;
  task->run();
  running_task_table = nullptr;
}

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_RUNNING_TASK_H_

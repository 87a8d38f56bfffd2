// Remembers whose task a thread runs. A stack does not always show that: a task that ends with a
// tail call leaves no frame of its own.
#ifndef GREY_KERNEL_HOST_RUNNING_TASK_H_
#define GREY_KERNEL_HOST_RUNNING_TASK_H_

#include <cstring>

#include "grey/loop.h"

namespace greyd {

// The task's function table, which is in the module that created it. Signal handlers read it.
inline thread_local const void* volatile running_task_table = nullptr;

inline const void* function_table_of(const void* object) {
  const void* table = nullptr;
  std::memcpy(static_cast<void*>(&table), object, sizeof(table));
  return table;
}

inline void run_task(grey::Task* task) {
  running_task_table = function_table_of(task);
  task->run();
  running_task_table = nullptr;
}

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_RUNNING_TASK_H_

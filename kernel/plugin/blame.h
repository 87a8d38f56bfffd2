// Which plugin a thread is in, told by the addresses on its stack: for faults whose place is all
// that is known of them.
#ifndef GREY_KERNEL_PLUGIN_BLAME_H_
#define GREY_KERNEL_PLUGIN_BLAME_H_

#include <string>

namespace greyd {

// The code around `address` is the plugin's. Loop 0, before other threads may need it.
void note_plugin_code(const std::string& plugin, const void* address);

// The plugin whose file is mapped at that address, or null.
const char* plugin_at(const void* place);

// The plugin whose function is innermost on the calling thread's stack, or else the one whose task
// it runs, or null. Can be called in a signal handler.
const char* plugin_on_stack();

// From now on, a fatal signal is reported on standard error, with a backtrace and the plugin that
// caused it. So is a plugin's call of exit(), whose status becomes 1.
void tell_fatal_signals();

}  // namespace greyd

#endif  // GREY_KERNEL_PLUGIN_BLAME_H_

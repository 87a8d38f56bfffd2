// Makes any bytes fit into one line of a log.
#ifndef GREY_KERNEL_HOST_LOG_TEXT_H_
#define GREY_KERNEL_HOST_LOG_TEXT_H_

#include <string>
#include <string_view>

namespace greyd {

// For a text line: control and bidirectional characters, and bytes that are not UTF-8, as \n, \t,
// \r, \x1b or \u202e, so that no message can forge another line or steer a terminal.
void append_one_line(std::string& out, std::string_view text);

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_LOG_TEXT_H_

// The bytes that a connection has received and not yet handled.
#ifndef GREY_GLUE_REQUEST_BUFFER_H_
#define GREY_GLUE_REQUEST_BUFFER_H_

#include <string>
#include <string_view>

namespace grey {

// Takes amortized constant time per byte, and allocates nothing while it is empty.
class RequestBuffer {
 public:
  void append(std::string_view bytes) { bytes_.append(bytes); }
  // Removes bytes from the front, and invalidates text().
  void consume(size_t count) {
    start_ += count;
    if (start_ < size()) return;
    std::string(text()).swap(bytes_);
    start_ = 0;
  }

  std::string_view text() const { return std::string_view(bytes_).substr(start_); }
  size_t size() const { return bytes_.size() - start_; }
  bool empty() const { return start_ == bytes_.size(); }
  size_t allocated_bytes() const { return empty() ? 0 : bytes_.capacity(); }

 private:
  std::string bytes_;
  size_t start_ = 0;
};

}  // namespace grey

#endif  // GREY_GLUE_REQUEST_BUFFER_H_

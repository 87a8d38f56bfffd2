// Records what the code under test logs and publishes. One thread.
#ifndef GREY_KERNEL_CONTAINMENT_TESTING_REPORTS_H_
#define GREY_KERNEL_CONTAINMENT_TESTING_REPORTS_H_

#include <map>
#include <string>

#include "grey/glue/bytes.h"
#include "grey/host.h"
#include "grey/notices.h"
#include "host/borrowed.h"

namespace greyd {

class RecordedLog final : public Borrowed<grey::Log> {
 public:
  bool enabled(grey::LogLevel /*level*/) noexcept override { return true; }
  void write(grey::LogLevel /*level*/, grey::ByteView message) noexcept override {
    text_.append(grey::text_of(message)).push_back('\n');
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

struct RecordedNotices final : Borrowed<grey::Notices> {
  void set(const char* topic, grey::NoticeKind /*kind*/, const char* text) noexcept override {
    texts[topic] = text;
    if (*text == '\0') texts.erase(topic);
  }
  void visit(grey::NoticeVisitor* /*visitor*/) noexcept override {}

  std::map<std::string, std::string> texts;  // by topic
};

}  // namespace greyd

#endif  // GREY_KERNEL_CONTAINMENT_TESTING_REPORTS_H_

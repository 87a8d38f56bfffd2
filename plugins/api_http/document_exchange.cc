#include "document_exchange.h"

#include "grey/common/control_characters.h"
#include "grey/common/text.h"

namespace grey::http {

void DocumentExchange::run() {
  if (acts_) {
    const uint64_t deadline_ns = loop_->now_ns() + timeout_ms * 1'000'000;
    context_->kv->act(loop_, name_.c_str(), view_of(arguments_), deadline_ns, this);
  } else {
    context_->kv->document(loop_, name_.c_str(), this);
  }
}

void DocumentExchange::done(uint32_t http_status, ByteView json) noexcept {
  std::string text;
  append_json_without_controls(text, to_utf8(string_of(json)));
  if (!text.ends_with('\n')) text.push_back('\n');
  Response response = json_response(static_cast<int>(http_status), std::move(text));
  if (name_.starts_with("access/")) response.fields += "Cache-Control: no-store\r\n";
  finish(std::move(response));
}

}  // namespace grey::http

#include "coordination/watch_line.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "json_view.h"

namespace greyctl {
namespace {

namespace json = boost::json;

[[noreturn]] void throw_watch_error(const json::value& error) {
  const std::string code = field(error, "code");
  if (code == "compacted") throw Compacted();
  const std::string message = field(error, "message") + " (" + code + ")";
  // After a rotation, a new connection can succeed with the token file's new secret.
  if (is_true(error, "retryable") || code == "unauthenticated") {
    throw Failure(kFailed, message).passing();
  }
  throw Failure(kFailed, "the watch was ended: " + message);
}

WatchEvent parse_watch_event(const json::value& item) {
  WatchEvent event;
  event.key = bytes_field(item, "key");
  event.type = field(item, "type");
  if (event.type.empty()) throw Failure(kFailed, "a watch event has no type; is it a Grey API?");
  if (event.type == "put") event.value = bytes_field(item, "value");
  event.revision = field(item, "revision");
  event.json = item.get_object();
  return event;
}

}  // namespace

Compacted::Compacted()
    : Failure(kFailed,
              "cannot resume the watch: the events after its token are no longer stored, or the "
              "cluster was restored or replaced (compacted); changes may have been missed, so "
              "start again with --initial") {}

WatchLine parse_watch_line(std::string_view text) {
  json::error_code error;
  json::value document = json::parse(text, error);
  if (error || !document.is_object()) {
    throw Failure(kFailed, "the watch sent a line that is not a JSON object; is it a Grey API?");
  }
  if (const json::value* failure = member(document, "error")) throw_watch_error(*failure);
  WatchLine line;
  if (member(document, "events") != nullptr) {
    for (const json::value& item : array_field(document, "events")) {
      line.events.push_back(parse_watch_event(item));
    }
  }
  line.token = field(document, "token");
  if (const json::value* behind = member(document, "behind_ms"); behind && behind->is_int64()) {
    line.behind = std::chrono::milliseconds(behind->get_int64());
  }
  line.is_initial = is_true(document, "initial");
  line.is_synced = is_true(document, "synced");
  document.get_object().erase("events");
  line.fields = std::move(document.get_object());
  return line;
}

std::string watch_line_json(const WatchLine& line) {
  json::object document;
  if (!line.events.empty()) {
    json::array& events = document["events"].emplace_array();
    for (const WatchEvent& event : line.events) events.push_back(event.json);
  }
  for (const auto& [name, value] : line.fields) document[name] = value;
  return json::serialize(document);
}

void LineSplitter::add(std::string_view piece,
                       const std::function<void(std::string_view)>& on_line) {
  constexpr size_t kLongestLine = size_t{1} << 30;
  for (size_t end = piece.find('\n'); end != std::string_view::npos; end = piece.find('\n')) {
    partial_ += piece.substr(0, end);
    piece.remove_prefix(end + 1);
    if (!partial_.empty()) on_line(partial_);
    partial_.clear();
  }
  partial_ += piece;
  if (partial_.size() > kLongestLine) {
    throw Failure(kFailed, "the watch sent a line of more than 1 GiB; is it a Grey API?");
  }
}

}  // namespace greyctl

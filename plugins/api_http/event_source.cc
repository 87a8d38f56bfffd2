#include "event_source.h"

#include <cctype>
#include <string_view>

#include "target.h"

namespace grey::http {

bool accepts_event_stream(const Request& request) {
  if (!request.accept || request.accept->size() < std::string_view(kEventStreamType).size()) {
    return false;
  }
  std::string list = ",";
  for (const unsigned char c : *request.accept) {
    if (c != ' ' && c != '\t') list.push_back(static_cast<char>(std::tolower(c)));
  }
  const std::string name = std::string(",") + kEventStreamType;
  const size_t at = list.find(name);
  if (at == std::string::npos) return false;
  std::string_view rest = std::string_view(list).substr(at + name.size());
  rest = rest.substr(0, rest.find(','));
  if (!rest.starts_with(';')) return rest.empty();
  const size_t weight = rest.find(";q=");
  return weight == std::string::npos ||
         rest.find_first_not_of("0.", weight + 3) != std::string::npos;
}

std::optional<EventSourceClient> EventSourceClient::of(const Request& request) {
  const bool reads = request.method == Method::get || request.method == Method::head;
  // The first test spares most requests the others.
  if (request.target.find("/v1/watch") == std::string::npos || !reads ||
      !accepts_event_stream(request)) {
    return std::nullopt;
  }
  const auto target = parse_target(request.target);
  if (!target || target->path != "/v1/watch") return std::nullopt;
  return EventSourceClient{request.last_event_id.value_or("")};
}

void EventSourceClient::keep_reconnecting(Response* response) const {
  if (response->status != 429 && response->status != 503) return;
  response->status = 200;
  response->content_type = kEventStreamType;
  response->fields += "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n";
  response->text.insert(0, "data: ");  // an error document is one line
  // By the HTML standard, a new stream's event without an id clears the client's position.
  if (!last_event_id.empty()) response->text.append("id: ").append(last_event_id).append("\n");
  response->text += '\n';
}

}  // namespace grey::http

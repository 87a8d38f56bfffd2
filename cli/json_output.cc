#include "json_output.h"
#include <boost/json.hpp>
#include "api_failure.h"
#include "grey/common/control_characters.h"
#include "grey/common/text.h"
#include "json_view.h"

namespace greyctl {
namespace {

std::string safe_json_line(const boost::json::object& document) {
  std::string text;
  grey::append_json_without_controls(text, grey::to_utf8(boost::json::serialize(document)));
  return text + '\n';
}

const char* error_code_of(const Failure& failure) {
  if (failure.is_uncertain()) return "unknown_outcome";
  switch (failure.exit_code()) {
    case kUsage:
    case kOfflineUsage:
      return "usage";
    case kUnreachable:
      return "unreachable";
    case kNotFound:
      return "not_found";
    default:
      return "failed";
  }
}

}  // namespace

JsonOutput::JsonOutput(std::ostream& out, const Command* command)
    : out_(out),
      streams_(command != nullptr && command->has(kStreams)),
      wraps_text_(command != nullptr && command->has(kPrintsText)),
      holds_(wraps_text_ || (command != nullptr && command->changes_cluster() && !streams_)) {}

std::streamsize JsonOutput::xsputn(const char* bytes, std::streamsize count) {
  if (holds_) {
    held_.append(bytes, static_cast<size_t>(count));
    return count;
  }
  has_printed_ = has_printed_ || count != 0;
  return out_.write(bytes, count) ? count : 0;
}

JsonOutput::int_type JsonOutput::overflow(int_type byte) {
  if (byte == traits_type::eof()) return 0;
  const char character = traits_type::to_char_type(byte);
  return xsputn(&character, 1) == 1 ? byte : traits_type::eof();
}

void JsonOutput::finish(const boost::json::object& fields) {
  boost::json::object document;
  if (streams_ && !has_printed_ && fields.contains("error")) {
    document["event"] = "exit";
  } else if (streams_ || has_printed_ || (held_.empty() && fields.empty())) {
    return;
  } else if (wraps_text_ && !held_.empty()) {
    document["output"] = held_;
  } else if (!held_.empty()) {
    return append_fields(fields);
  }
  document.insert(fields.begin(), fields.end());
  out_ << safe_json_line(document);
}

// The result's own text is kept, because serializing it again would reformat its numbers.
void JsonOutput::append_fields(const boost::json::object& fields) {
  boost::json::error_code error;
  const boost::json::value result = boost::json::parse(held_, error);
  boost::json::object added;
  for (const auto& [name, value] : fields) {
    if (result.is_object() && !result.get_object().contains(name)) added[name] = value;
  }
  if (added.empty()) {
    out_ << held_;
    return;
  }
  out_ << std::string_view(held_).substr(0, held_.rfind('}'))
       << (result.get_object().empty() ? "" : ",") << safe_json_line(added).substr(1);
}

boost::json::object error_json(const Failure& failure, const std::string& message) {
  boost::json::object out{{"code", error_code_of(failure)},
                          {"message", message},
                          {"exit_code", static_cast<int>(failure.exit_code())}};
  if (const auto* response = dynamic_cast<const ResponseFailure*>(&failure)) {
    out["status"] = response->status();
    boost::json::error_code error;
    const boost::json::value body = boost::json::parse(response->body(), error);
    const boost::json::value* inner = member(body, "error");
    if (inner != nullptr && !field(*inner, "code").empty()) out["code"] = field(*inner, "code");
  }
  return out;
}

}  // namespace greyctl

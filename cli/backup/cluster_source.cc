#include "backup/cluster_source.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <charconv>

#include "api_failure.h"
#include "backup/history.h"
#include "backup/stream_check.h"
#include "json_view.h"

namespace greyctl::backups {
namespace {

using HeadingTest = std::function<bool(const grey::backup::Heading&)>;

std::string milliseconds_text(std::chrono::milliseconds duration) {
  return std::to_string(duration.count()) + "ms";
}

// Times order the backups, so a wrong one would hide newer data or be hidden by older data.
void check_node_clock(uint64_t node_ms, uint64_t requested_ms) {
  if (!is_in_future(node_ms) && node_ms + kClockSkewMs >= requested_ms) return;
  throw PointRefused(Failure(kFailed,
                             "a node's clock differs from this machine's by more than 15 minutes; "
                             "synchronize the clocks"));
}

// Passes the body of a 200 response to `sink`.
HttpResponse stream_to(Api& api, HttpRequest request, const HeadingTest& is_expected,
                       StreamSink& sink) {
  StreamCheck check("the stream from the cluster");
  std::string before_heading;
  const uint64_t requested_ms = now_ms();
  request.patience = std::max<std::chrono::milliseconds>(api.timeout(), std::chrono::seconds(30));
  request.take_body = [&](std::string_view bytes) {
    const bool has_begun = check.heading().has_value();
    check.feed(bytes);
    if (has_begun) return sink.write(bytes);
    before_heading += bytes;
    const auto& heading = check.heading();
    if (!heading) return;
    if (!is_expected(*heading)) {
      throw Failure(kFailed, "the cluster sent another backup than the one requested");
    }
    check_node_clock(heading->taken_ms, requested_ms);
    sink.begin({id_text(heading->cluster_id), id_text(heading->id), heading->taken_ms});
    sink.write(before_heading);
  };
  try {
    HttpResponse response = api.call(request);
    const bool may_be_empty =
        response.status == 204 && request.target.find("after=") != std::string::npos;
    if (!may_be_empty) sink.end(check.finish());
    return response;
  } catch (const Failure&) {
    api.fail_over(std::chrono::milliseconds(0));
    throw;
  }
}

std::string end_reason_of(const ResponseFailure& failure) {
  boost::json::error_code error;
  const boost::json::value document = boost::json::parse(failure.body(), error);
  const boost::json::value* inner = member(document, "error");
  return inner == nullptr ? failure.what() : field(*inner, "message");
}

}  // namespace

ClusterSource::ClusterSource(const Api& api, std::string repository_id, const ChainOptions& options,
                             const std::stop_token& stop)
    : chain_(std::move(repository_id)),
      options_(options),
      full_api_(api.clone(api.timeout(), stop)),
      chain_api_(api.clone(api.timeout(), stop)) {}

void ClusterSource::read_full(bool as_base, StreamSink& sink) {
  HttpRequest request;
  request.target = "/v1/snapshot";
  request.is_refusal_final = as_base;
  if (as_base) request.target += "?format=base&max_pause=" + milliseconds_text(options_.max_pause);
  const auto is_expected = [as_base](const grey::backup::Heading& heading) {
    return heading.link ? as_base && heading.link->is_base : !as_base && !heading.stale;
  };
  stream_to(*full_api_, request, is_expected, sink);
}

HttpResponse ClusterSource::post_to_chain(const std::string& after, StreamSink& sink) {
  const auto retention =
      std::max<std::chrono::milliseconds>(std::chrono::hours(1), 10 * options_.interval);
  HttpRequest request;
  request.method = "POST";
  request.is_refusal_final = true;
  request.target = "/v1/snapshot/chains/" + chain_ +
                   "?max_pause=" + milliseconds_text(options_.max_pause) +
                   "&limit=" + std::to_string(options_.journal_limit) +
                   "&retention=" + milliseconds_text(retention);
  if (!after.empty()) request.target += "&after=" + after;
  const auto is_expected = [&after](const grey::backup::Heading& heading) {
    return heading.link && !heading.link->is_base &&
           (after.empty() || id_text(heading.link->follows) == after);
  };
  try {
    return stream_to(*chain_api_, request, is_expected, sink);
  } catch (const ResponseFailure& failure) {
    if (failure.status() == 410) throw;
    throw PointRefused(failure);
  } catch (const Failure& failure) {
    if (!failure.is_uncertain()) throw;
    // A POST is not resent when a node has closed the idle connection, but this one may be.
    return stream_to(*chain_api_, request, is_expected, sink);
  }
}

void ClusterSource::start_chain(StreamSink& sink) {
  post_to_chain("", sink);
}

Advance ClusterSource::advance(const std::string& after, StreamSink& sink) {
  try {
    const uint64_t requested_ms = now_ms();
    HttpResponse response = post_to_chain(after, sink);
    if (response.status != 204) return {};
    Advance unchanged{.kind = Advance::Kind::unchanged};
    const std::string& time = response.headers["grey-unchanged-at"];
    std::from_chars(time.data(), time.data() + time.size(), unchanged.unchanged_at_ms);
    check_node_clock(unchanged.unchanged_at_ms, requested_ms);
    return unchanged;
  } catch (const ResponseFailure& failure) {
    if (failure.status() != 410) throw;
    return {.kind = Advance::Kind::ended, .end_reason = end_reason_of(failure)};
  }
}

void close_chain(Api& api, const std::string& repository_id) {
  HttpRequest request;
  request.method = "DELETE";
  request.target = "/v1/snapshot/chains/" + repository_id;
  api.retry([&] { call_if_supported(api, request); });
}

}  // namespace greyctl::backups

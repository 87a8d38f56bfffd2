// Listings by separator, counts and prefix deletes, through their routes.
#include <gtest/gtest.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <map>
#include <set>

#include "grey/common/client_identity.h"
#include "grey/testkit/fake_host.h"
#include "routes.h"

namespace grey::http {
namespace {

// Keys that all have the same value.
class KeySetKv final : public testkit::Service<KvService> {
 public:
  void submit(Loop* loop, const KvRequest* request, KvDone* done) noexcept override {
    EXPECT_EQ(request->operation, KvOperation::erase);
    most_deletes_in_flight = std::max(most_deletes_in_flight, ++in_flight_);
    post(loop, [this, done, key = string_of(view_of(request->key))] {
      --in_flight_;
      KvResponse response = {};
      response.message = "because";
      if (const auto failure = failing_deletes.find(key); failure != failing_deletes.end()) {
        response.code = failure->second;
      } else if (keys.erase(key) == 0) {
        response.code = KvCode::not_found;
      }
      done->done(&response);
    });
  }
  void submit_range(Loop* loop, const KvRangeRequest* request,
                    KvRangeDone* done) noexcept override {
    post(loop, [this, done, asked = *request] { serve_page(asked, done); });
  }
  void document(Loop*, const char*, KvDocumentDone*) noexcept override { ADD_FAILURE(); }
  void act(Loop*, const char*, ByteView, uint64_t, KvDocumentDone*) noexcept override {
    ADD_FAILURE();
  }

  std::set<std::string> keys;
  std::string value = "v";
  size_t page_keys = 10'000;  // the service may return short pages
  size_t failing_page = 0;    // counted from 1
  std::map<std::string, KvCode> failing_deletes;
  std::function<void()> after_read = [] {};
  uint64_t age_ms = 0;
  size_t pages = 0;
  size_t keys_read = 0;
  size_t most_deletes_in_flight = 0;

 private:
  void serve_page(const KvRangeRequest& request, KvRangeDone* done) {
    if (++pages == failing_page)
      return done->done(KvCode::no_quorum, "because", nullptr, 0, false, kAgeUnknown);
    std::vector<std::string> found(
        keys.lower_bound(string_of(request.start)),
        request.end.size == 0 ? keys.end() : keys.lower_bound(string_of(request.end)));
    if (request.reverse != 0) std::reverse(found.begin(), found.end());
    std::vector<KvItem> items;
    for (const std::string& key : found) {
      if (items.size() == std::min<size_t>(request.limit, page_keys)) break;
      items.push_back({view_of(key), request.keys_only != 0 ? ByteView{} : view_of(value), 5, 0});
    }
    keys_read += items.size();
    const uint64_t age = age_ms;
    after_read();
    done->done(KvCode::ok, "", items.data(), static_cast<uint32_t>(items.size()),
               items.size() < found.size(), age);
  }

  size_t in_flight_ = 0;
};

class Bulk : public testing::Test, protected ExchangeOwner {
 protected:
  Bulk() { context_.kv = &kv_; }
  void answered(Exchange&) override {}
  void holds(uint64_t) override {}
  bool has_room(uint64_t) override { return has_memory_; }
  uint64_t begins_until_ns() override { return stopping_ ? 0 : UINT64_MAX; }

  Response send(Method method, const std::string& query, Request request = {}) {
    request.method = method;
    request.target = "/v1/kv?" + query;
    auto exchange = route(&context_, host_.loop(0), std::move(request));
    exchange->begin(this);
    EXPECT_TRUE(host_.fake_loop().run_until([&] { return exchange->done(); }));
    return exchange->response();
  }
  boost::json::object get(const std::string& query) {
    const Response response = send(Method::get, query);
    EXPECT_EQ(response.status, 200) << response.text;
    return boost::json::parse(response.text).as_object();
  }
  // Of a prefix delete that has not ended.
  static bool has_progress(const Response& response, int deleted) {
    const boost::json::object step = boost::json::parse(response.text).as_object();
    return step.at("deleted") == deleted && step.at("more") == true && step.contains("next");
  }
  static std::string cursor_of(const boost::json::object& page) {
    return "&cursor=" + std::string(page.at("next").as_string());
  }
  // For each page its keys, its groups in brackets, and "|".
  std::string pages_of(const std::string& query) {
    std::string text;
    for (auto page = get(query);; page = get(query + cursor_of(page))) {
      for (const auto& item : page.at("items").as_array()) {
        text += std::string(item.at("key").as_string()) + " ";
      }
      for (const auto& group : page.at("prefixes").as_array()) {
        text += "[" + std::string(group.as_string()) + "] ";
      }
      text += "|";
      if (!page.contains("next") || text.size() > 1000) return text;
    }
  }
  void fill(const std::string& prefix, int count) {
    for (int i = 0; i < count; ++i) kv_.keys.insert(prefix + std::to_string(100'000 + i));
  }
  // Every read then outlasts a timeout of 1 ms.
  void slow_down_reads() {
    kv_.after_read = [loop = host_.loop(0)] {
      for (const uint64_t end_ns = loop->now_ns() + 1'000'000; loop->now_ns() < end_ns;) {
      }
    };
  }

  testkit::FakeHost host_;
  KeySetKv kv_;
  ApiContext context_;
  bool has_memory_ = true;
  bool stopping_ = false;
};

TEST_F(Bulk, ASeparatorListsOneLevel) {
  kv_.keys = {"a", "p/", "p/a", "p/b/", "p/b/1", "p/b/2/x", "p/b0", "p/c/1", "p/c/2", "q/1"};
  for (const size_t page_keys : {1u, 2u, 100u}) {
    kv_.page_keys = page_keys;
    EXPECT_EQ(pages_of("separator=/"), "a [p/] [q/] |");
    EXPECT_EQ(pages_of("prefix=p/&separator=/"), "p/ p/a p/b0 [p/b/] [p/c/] |");
    EXPECT_EQ(pages_of("prefix=p/&separator=/&limit=1"), "p/ |p/a |[p/b/] |p/b0 |[p/c/] |");
    EXPECT_EQ(pages_of("prefix=p/&separator=/&limit=3"), "p/ p/a [p/b/] |p/b0 [p/c/] |");
    EXPECT_EQ(pages_of("prefix=p/&separator=/&limit=1&reverse=true"),
              "[p/c/] |p/b0 |[p/b/] |p/a |p/ |");
    EXPECT_EQ(pages_of("prefix=p/b&separator=/2"), "p/b/ p/b/1 p/b0 [p/b/2] |");
    EXPECT_EQ(pages_of("prefix=none&separator=/"), "|");
  }
  EXPECT_FALSE(get("prefix=p/").contains("prefixes"));
}

TEST_F(Bulk, LargeGroupsAreSkipped) {
  for (const char* group : {"a/", "b/", "c/"}) fill(group, 2000);
  EXPECT_EQ(pages_of("separator=/"), "[a/] [b/] [c/] |");
  EXPECT_EQ(pages_of("separator=/&reverse=true"), "[c/] [b/] [a/] |");
  EXPECT_LT(kv_.keys_read, 200u);
}

TEST_F(Bulk, AFlatLevelTakesFewReads) {
  fill("k", 2000);
  EXPECT_EQ(get("separator=/").at("items").as_array().size(), 1000u);
  EXPECT_LE(kv_.pages, 5u);
}

TEST_F(Bulk, ABinaryGroupMayEndTheKeyspace) {
  kv_.keys = {"\xff-1", "\xff-2", "\xff\xff"};
  kv_.page_keys = 1;
  EXPECT_EQ(send(Method::get, "separator=%ff").text,
            R"({"items":[],"prefixes":[],"prefixes_base64":["/w=="]})"
            "\n");
}

TEST_F(Bulk, ALevelEndsAtThePageSizeTheTimeoutOrAFailure) {
  kv_.keys = {"a", "b", "c/1", "c/2", "d"};
  kv_.page_keys = 1;
  kv_.failing_page = 4;
  EXPECT_EQ(pages_of("separator=/"), "a b [c/] |d |");
  kv_.failing_page = kv_.pages + 1;
  EXPECT_EQ(send(Method::get, "separator=/").status, 503);
  kv_.value.assign(3 << 20, 'v');
  EXPECT_EQ(pages_of("separator=/"), "a b [c/] |d |");
  kv_.value = "v";
  slow_down_reads();
  EXPECT_EQ(pages_of("separator=/&timeout=1ms"), "a |b |[c/] |d |");
}

TEST_F(Bulk, ACountCoversAllPages) {
  fill("p/", 25);
  fill("q/", 3);
  kv_.page_keys = 10;
  EXPECT_EQ(send(Method::get, "prefix=p/&count_only=true").text, "{\"count\":25}\n");
  EXPECT_EQ(send(Method::get, "count_only=true").text, "{\"count\":28}\n");
  EXPECT_EQ(send(Method::get, "start=q&end=p&count_only=true").text, "{\"count\":0}\n");
}

TEST_F(Bulk, ACountContinuesAfterTheTimeoutOrAFailure) {
  fill("p/", 25);
  kv_.page_keys = 10;
  kv_.failing_page = 1;
  EXPECT_EQ(send(Method::get, "count_only=true").status, 503);
  kv_.failing_page = 4;
  const auto first = get("count_only=true");
  EXPECT_EQ(first.at("count"), 20);
  EXPECT_EQ(send(Method::get, "count_only=true" + cursor_of(first)).text, "{\"count\":5}\n");
  EXPECT_EQ(send(Method::get, cursor_of(first).substr(1)).status, 400) << "not a listing's cursor";
  slow_down_reads();
  const auto cut = get("count_only=true&timeout=1ms");
  EXPECT_EQ(cut.at("count"), 10);
  EXPECT_EQ(get("count_only=true" + cursor_of(cut)).at("count"), 15);
}

TEST_F(Bulk, AStaleCountIsAsOldAsItsOldestPage) {
  fill("p/", 3);
  kv_.page_keys = 1;
  kv_.after_read = [this] { kv_.age_ms = 0; };
  kv_.age_ms = 5000;
  const std::string fields = send(Method::get, "count_only=true&consistency=stale").fields;
  ASSERT_TRUE(fields.starts_with("Grey-Age-Ms: ")) << fields;
  EXPECT_GE(std::stoull(fields.substr(fields.find(' '))), 5000u);
  kv_.age_ms = kAgeUnknown;
  EXPECT_EQ(send(Method::get, "count_only=true&consistency=stale").fields, "");
}

TEST_F(Bulk, APrefixIsDeletedInBoundedSteps) {
  fill("p/", 2500);
  kv_.keys.insert({"p", "p0"});
  kv_.after_read = [this] { kv_.keys.erase("p/100007"); };  // by another client
  EXPECT_EQ(send(Method::erase, "prefix=p/&timeout=30s").text,
            "{\"deleted\":2499,\"more\":false}\n");
  EXPECT_EQ(kv_.keys, (std::set<std::string>{"p", "p0"}));
  EXPECT_EQ(kv_.most_deletes_in_flight, 1000u);
  EXPECT_EQ(send(Method::erase, "prefix=p/").text, "{\"deleted\":0,\"more\":false}\n");
  EXPECT_EQ(send(Method::erase, "prefix=&all=true").text, "{\"deleted\":2,\"more\":false}\n");
}

TEST_F(Bulk, ADeleteStopsAtTheTimeoutOrAShutdown) {
  fill("p/", 25);
  kv_.page_keys = 10;
  slow_down_reads();
  EXPECT_TRUE(has_progress(send(Method::erase, "prefix=p/&timeout=1ms"), 10));
  kv_.after_read = [this] { stopping_ = kv_.keys.size() <= 5; };
  EXPECT_TRUE(has_progress(send(Method::erase, "prefix=p/"), 10));
  EXPECT_EQ(kv_.keys.size(), 5u);
}

TEST_F(Bulk, AFailedDeleteReportsItsProgress) {
  fill("p/", 25);
  kv_.page_keys = 10;
  kv_.failing_page = 2;
  Response response = send(Method::erase, "prefix=p/");
  EXPECT_EQ(response.status, 200);
  EXPECT_TRUE(has_progress(response, 10)) << response.text;
  kv_.failing_page = kv_.pages + 1;
  EXPECT_EQ(send(Method::erase, "prefix=p/").status, 503) << "no progress";
  kv_.failing_deletes = {{"p/100021", KvCode::busy},
                         {"p/100022", KvCode::unknown_outcome},
                         {"p/100023", KvCode::read_only}};
  response = send(Method::erase, "prefix=p/");
  EXPECT_EQ(response.status, 504);
  EXPECT_TRUE(has_progress(response, 12)) << response.text;
  has_memory_ = false;
  EXPECT_EQ(send(Method::erase, "prefix=p/").status, 429);
}

TEST_F(Bulk, OnlyATransientRefusalAfterProgressIs200) {
  kv_.keys = {"p/a", "p/b", "p/c"};
  kv_.failing_deletes = {{"p/a", KvCode::busy}, {"p/b", KvCode::no_space}};
  EXPECT_EQ(send(Method::erase, "prefix=p/").text, "{\"deleted\":1,\"more\":true}\n");
  EXPECT_EQ(send(Method::erase, "prefix=p/").status, 429);
  kv_.keys.insert("p/c");
  kv_.failing_deletes["p/b"] = kForbidden;
  EXPECT_EQ(send(Method::erase, "prefix=p/").text,
            R"({"error":{"code":"forbidden","message":"stopped after deleting 1 key; the next )"
            R"(step failed: because","retryable":false},"deleted":1,"more":true})"
            "\n");
}

TEST_F(Bulk, BadRequestsAreRefusedBeforeAnyRead) {
  const auto expect_refusal = [this](Method method, const char* query, const char* reason) {
    const Response response = send(method, query);
    EXPECT_EQ(response.status, 400) << query;
    EXPECT_NE(response.text.find(reason), std::string::npos) << response.text;
  };
  for (const char* query : {"", "prefix=", "prefix=&all=false"}) {
    expect_refusal(Method::erase, query, "add all=true");
  }
  expect_refusal(Method::erase, "all=yes", "all must be true or false");
  expect_refusal(Method::erase, "prefix=p&limit=1", "unknown parameter");
  expect_refusal(Method::get, "separator=", "separator must not be empty");
  expect_refusal(Method::get, "count_only=1", "count_only must be true or false");
  expect_refusal(Method::get, "count_only=true&limit=5", "cannot be combined");
  expect_refusal(Method::get, "count_only=true&separator=/", "cannot be combined");
  Request conditional;
  conditional.if_match = "*";
  EXPECT_EQ(send(Method::erase, "prefix=p", conditional).status, 400);
  Request in_session;
  in_session.serial = "1";
  EXPECT_EQ(send(Method::erase, "prefix=p", in_session).status, 501);
  EXPECT_EQ(kv_.pages, 0u);
}

TEST_F(Bulk, APrefixDeleteContinuesAtItsCursor) {
  fill("a/", 1500);
  slow_down_reads();
  const auto erase = [this](const std::string& query) { return send(Method::erase, query); };
  const auto first = boost::json::parse(erase("prefix=a/&timeout=1ms").text).as_object();
  EXPECT_EQ(first.at("deleted"), 1000);
  EXPECT_EQ(erase("prefix=a&timeout=1ms" + cursor_of(first)).status, 400);
  EXPECT_EQ(send(Method::get, "prefix=a/" + cursor_of(first)).status, 400);
  kv_.keys.insert("a/0");
  EXPECT_EQ(erase("prefix=a/" + cursor_of(first)).text, "{\"deleted\":500,\"more\":false}\n");
  EXPECT_EQ(kv_.keys, std::set<std::string>{"a/0"});
}

TEST_F(Bulk, TheCursorOfAPrefixDeleteStaysBeforeAKeyThatHasFailed) {
  fill("a/", 1500);
  kv_.failing_deletes["a/101200"] = KvCode::no_quorum;
  const auto first = boost::json::parse(send(Method::erase, "prefix=a/").text).as_object();
  EXPECT_EQ(first.at("deleted"), 1499);
  kv_.failing_deletes.clear();
  EXPECT_EQ(send(Method::erase, "prefix=a/" + cursor_of(first)).status, 200);
  EXPECT_TRUE(kv_.keys.empty());
}

}  // namespace
}  // namespace grey::http

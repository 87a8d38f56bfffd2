#include "containment/plugin_meter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <string>
#include <vector>

#include "containment/testing_reports.h"
#include "grey/glue/ref.h"

namespace greyd {
namespace {

using grey::MetricKind;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class PluginMeterTest : public ::testing::Test, private grey::MetricVisitor {
 protected:
  void add(const char* name, const std::string& labels = "", MetricKind kind = MetricKind::counter,
           const std::vector<double>& bounds = {}) {
    grey::Ref<grey::Instrument>::adopt(meter.instrument(kind, name, "Two\nlines\\.", labels.c_str(),
                                                        bounds.empty() ? nullptr : bounds.data(),
                                                        static_cast<uint32_t>(bounds.size())))
        ->add(1);
  }
  std::vector<std::string> exported() {
    registry.hub()->visit(this);
    return std::exchange(series_, {});
  }

  MetricRegistry registry;
  RecordedLog log;
  RecordedNotices notices;
  PluginMeter meter{"feed", &registry, &log, &notices};
  std::string help;

 private:
  void family(MetricKind /*kind*/, const char* name, const char* text) noexcept override {
    name_ = name;
    help = text;
  }
  void value(const char* labels, double /*value*/) noexcept override {
    series_.push_back(name_ + '{' + labels + '}');
  }
  void histogram(const char* labels, const double* /*bounds*/, const uint64_t* /*counts*/,
                 uint32_t /*bound_count*/, double sum) noexcept override {
    value(labels, sum);
  }

  std::string name_;
  std::vector<std::string> series_;
};

TEST_F(PluginMeterTest, ValidSeriesPass) {
  add("a:b_total", R"(key="caf\"é,\\",le="")");
  EXPECT_THAT(exported(), ElementsAre(R"(a:b_total{key="caf\"é,\\",le=""})"));
  EXPECT_EQ(help, "Two lines .");
  EXPECT_EQ(log.text(), "");
}

TEST_F(PluginMeterTest, InvalidSeriesAreDiscardedAndThePluginIsNamed) {
  for (const char* name : {"feed.events", "", "1st", "a b", "a\nb"}) add(name);
  add(nullptr);
  for (const char* labels : {"key=\"caf\351\"", R"(a="1",a="2")", R"(__name__="x")", "a=1",
                             R"(a="1)", R"(a="1\")", R"(a="1",)", R"(a.b="1")", R"(a="1"b="2")"}) {
    add("labelled", labels);
  }
  add("seconds", R"(le="1")", MetricKind::histogram);
  add("seconds", "", MetricKind::histogram, {2, 1});
  add("seconds", "", MetricKind::histogram, {1, INFINITY});
  add("unknown", "", MetricKind{3});
  EXPECT_THAT(exported(), ElementsAre());
  EXPECT_THAT(notices.texts["plugins.metrics.feed"],
              HasSubstr(R"(the plugin feed has a series of the metric "feed.events")"));
  EXPECT_EQ(std::ranges::count(log.text(), '\n'), PluginMeter::kMaxLoggedRefusals);
}

TEST_F(PluginMeterTest, NoSeriesCollidesWithTheLinesOfAHistogram) {
  add("first", "", MetricKind::histogram);
  add("first_count");
  add("first", R"(le="1")");
  add("second_sum");
  add("second", "", MetricKind::histogram);
  EXPECT_THAT(exported(), ElementsAre("first{}", "second_sum{}"));
}

TEST_F(PluginMeterTest, OnlyPermanentSeriesAreLimited) {
  for (uint64_t i = 0; i <= PluginMeter::kMaxPermanentSeries; ++i) {
    add("keys", "key=\"" + std::to_string(i) + '"');
    add("keys", R"(key="0")");
  }
  EXPECT_EQ(std::ranges::count(log.text(), '\n'), 1);
  const auto transient = grey::Ref<grey::Instrument>::adopt(
      grey::query_interface<grey::TransientMeter>(&meter)->instrument(MetricKind::gauge, "open", "",
                                                                      "", nullptr, 0));
  EXPECT_EQ(exported().size(), PluginMeter::kMaxPermanentSeries + 1);
}

}  // namespace
}  // namespace greyd

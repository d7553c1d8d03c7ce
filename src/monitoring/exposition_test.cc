#include "monitoring/exposition.h"

#include <algorithm>
#include <set>

#include <gtest/gtest.h>

#include "base/system/file.h"
#include "base/test_source_path.h"
#include "base/text/text.h"
#include "monitoring/metric_catalog.h"
#include "monitoring/request_stats.h"

namespace cc::monitoring {
namespace {

using namespace std::chrono_literals;

TEST(Catalog, HasUniqueNamesThatFollowTheConventions) {
  std::set<std::string_view> names;
  for (const MetricInfo& metric : metric_catalog()) {
    EXPECT_TRUE(names.insert(metric.name).second) << metric.name;
    EXPECT_EQ(metric.type == MetricType::counter, metric.name.ends_with("_total")) << metric.name;
    EXPECT_FALSE(metric.help.empty()) << metric.name;
  }
}

TEST(Catalog, HasTheUnitOfEachName) {
  for (const MetricInfo& metric : metric_catalog()) {
    std::string_view name = metric.name;
    EXPECT_FALSE(metric.unit.empty()) << name;
    if (name.ends_with("_total")) name.remove_suffix(6);
    for (const std::string_view unit : {"seconds", "bytes"})
      EXPECT_EQ(name.ends_with(unit), metric.unit == unit) << metric.name;
    if (metric.type == MetricType::histogram) EXPECT_EQ(metric.unit, "seconds") << metric.name;
  }
}

TEST(Catalog, DescribesTheSourceOfEachLabel) {
  std::set<std::string_view> used{"le"}, documented;
  for (const MetricInfo& metric : metric_catalog()) {
    if (metric.label_names.empty()) continue;
    for (const std::string_view label : split(metric.label_names, ','))
      used.insert(label);
  }
  for (const LabelInfo& label : label_catalog())
    EXPECT_TRUE(documented.insert(label.name).second) << label.name;
  EXPECT_EQ(used, documented);
  const auto le = std::ranges::find(label_catalog(), "le", &LabelInfo::name);
  EXPECT_EQ(le->max_cardinality, Histogram::kBucketBoundsSeconds.size() + 1);
}

TEST(Catalog, MatchesTheDocumentation) {
  const auto page = read_file(source_path("docs/reference/METRICS.md")).value();
  EXPECT_TRUE(page.ends_with(render_metrics_reference()))
      << "docs/reference/METRICS.md is not what the catalog says: end it "
         "with the output of `config-center node metrics`";
}

TEST(Exposition, PrintsCountersGaugesAndCumulativeBuckets) {
  Histogram histogram;
  histogram.observe(60us);
  histogram.observe(10s);
  ExpositionBuilder page;
  page.add("config_center_revision", 7);
  page.add("config_center_publishes_total", 3, {{"environment", "prod"}});
  page.add("config_center_commit_duration_seconds", histogram.snapshot());
  const std::string text = page.render();
  EXPECT_NE(text.find("# TYPE config_center_revision gauge\nconfig_center_revision 7"), std::string::npos) << text;
  EXPECT_NE(text.find("config_center_publishes_total{environment=\"prod\"} 3"), std::string::npos) << text;
  EXPECT_NE(text.find("config_center_commit_duration_seconds_bucket{le=\"0.0001\"} 1"), std::string::npos) << text;
  EXPECT_NE(text.find("config_center_commit_duration_seconds_bucket{le=\"+Inf\"} 2"), std::string::npos) << text;
}

TEST(Exposition, RejectsAMetricThatIsNotInTheCatalog) {
  ExpositionBuilder page;
  EXPECT_DEATH(page.add("config_center_typo", 1), "");
  EXPECT_DEATH(page.add("config_center_revision", 1, {{"pod", "x"}}), "");
}

TEST(RequestCounts, AddUpAllThreads) {
  RequestStats first, second;
  first.record("/v1/login", "POST", 200, 1ms);
  second.record("/v1/login", "POST", 200, 2ms);
  second.record("", "GET", 404, 2ms);
  std::map<RequestStats::RouteMethodStatus, std::uint64_t> counts;
  std::map<std::string, Histogram::Snapshot> latencies;
  first.merge_into(counts, latencies);
  second.merge_into(counts, latencies);
  EXPECT_EQ(counts.at({"/v1/login", "POST", 200}), 2u);
  EXPECT_EQ(counts.at({"none", "GET", 404}), 1u);
  EXPECT_NEAR(latencies.at("/v1/login").sum_seconds, 0.003, 1e-9);
}

TEST(RequestCounts, CountWaitingRequestsWithoutTheirDuration) {
  RequestStats requests;
  requests.record("/v1/watch", "POST", 200, std::nullopt);
  std::map<RequestStats::RouteMethodStatus, std::uint64_t> counts;
  std::map<std::string, Histogram::Snapshot> latencies;
  requests.merge_into(counts, latencies);
  EXPECT_EQ(counts.at({"/v1/watch", "POST", 200}), 1u);
  EXPECT_EQ(latencies.at("/v1/watch").bucket_counts, Histogram::Snapshot().bucket_counts);
}

}  // namespace
}  // namespace cc::monitoring

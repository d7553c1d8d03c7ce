#include "agent/metrics_page.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>

#include "base/text/text.h"

namespace cc::agent {
namespace {

// Each list is in the order of preference.
constexpr std::array<std::string_view, 9> kDurationFamilies{"http_server_request_duration_seconds",
                                                            "http_server_request_duration",
                                                            "http_server_duration_milliseconds",
                                                            "http_server_duration",
                                                            "http_server_requests_seconds",
                                                            "http_request_duration_seconds",
                                                            "flask_http_request_duration_seconds",
                                                            "starlette_request_duration_seconds",
                                                            "django_http_requests_latency_seconds_by_view_method"};
constexpr std::array<std::string_view, 4> kRequestCounters{"http_requests_total", "http_request_total",
                                                           "flask_http_request_total",
                                                           "django_http_responses_total_by_status_view_method_total"};
constexpr std::array<std::string_view, 7> kRouteLabels{"http_route", "http_target", "route", "handler",
                                                       "path",       "uri",         "view"};
constexpr std::array<std::string_view, 5> kStatusLabels{"http_response_status_code", "http_status_code", "status_code",
                                                        "status", "code"};
// Requests for these pages go on when the real traffic has ceased.
constexpr std::array<std::string_view, 7> kMonitoringPages{
    "metrics", "prometheus", "prometheus-django-metrics", "health", "healthz", "livez", "readyz"};
constexpr double kMaxCount = 1e18;

struct MetricSample {
  std::string_view name;
  std::map<std::string_view, std::string_view> labels{};  // The values are not unescaped.
  double value = 0;
};

// The sums over all series of one metric.
struct MetricTotals {
  double all = 0, failed = 0;
  bool has_status = false;
  std::map<double, double> by_upper_bound;
};

std::optional<double> parse_sample_number(std::string_view text) {
  const std::string terminated(text);
  char* end = nullptr;
  const double number = std::strtod(terminated.c_str(), &end);
  if (text.empty() || *end != '\0' || !std::isfinite(number) || number < 0) return std::nullopt;
  return number;
}

// Parses `name{label="value",…} value`, which a timestamp or an exemplar can follow.
std::optional<MetricSample> parse_sample(std::string_view line) {
  MetricSample sample{.name = line.substr(0, line.find_first_of("{ \t"))};
  line = trim(line.substr(sample.name.size()));
  if (line.starts_with('{')) {
    for (line = trim(line.substr(1)); !line.starts_with('}');) {
      const std::size_t equals = line.find('='), open = line.find('"');
      if (open == std::string_view::npos || equals > open) return std::nullopt;
      std::size_t close = open + 1;
      while (close < line.size() && line[close] != '"')
        close += line[close] == '\\' ? 2U : 1U;
      if (close >= line.size()) return std::nullopt;
      sample.labels.emplace(trim(line.substr(0, equals)), line.substr(open + 1, close - open - 1));
      line = trim(line.substr(close + 1));
      if (line.starts_with(',')) line = trim(line.substr(1));
    }
    line = trim(line.substr(1));
  }
  const auto value = parse_sample_number(line.substr(0, line.find_first_of(" \t")));
  if (!value) return std::nullopt;
  sample.value = *value;
  return sample;
}

bool is_monitoring(const MetricSample& sample) {
  for (const std::string_view label : kRouteLabels) {
    const auto found = sample.labels.find(label);
    if (found == sample.labels.end() || found->second.empty()) continue;
    const std::string_view route = found->second.substr(0, found->second.find_last_not_of('/') + 1);
    return std::ranges::count(kMonitoringPages, route.substr(route.rfind('/') + 1)) > 0;
  }
  return false;
}

void add_sample(MetricTotals& totals, const MetricSample& sample) {
  const double value = is_monitoring(sample) ? 0 : sample.value;
  totals.all += value;
  if (const auto bound = sample.labels.find("le"); bound != sample.labels.end())
    if (const auto number = parse_sample_number(bound->second)) totals.by_upper_bound[*number] += value;
  const auto status = std::ranges::find_if(kStatusLabels, [&](auto label) { return sample.labels.contains(label); });
  if (status == kStatusLabels.end()) return;
  totals.has_status = true;
  if (sample.labels.at(*status).starts_with('5')) totals.failed += value;
}

std::uint64_t to_count(double number) {
  return number > 0 ? static_cast<std::uint64_t>(std::min(number, kMaxCount)) : 0;
}

}  // namespace

std::optional<RequestCounts> parse_request_counts(std::string_view page) {
  std::map<std::string_view, MetricTotals> metrics;
  for (const std::string_view untrimmed : split(page, '\n')) {
    const std::string_view line = trim(untrimmed);
    if (line.find("http_") == std::string_view::npos && !line.starts_with("starlette_")) continue;
    if (const auto sample = parse_sample(line)) add_sample(metrics[sample->name], *sample);
  }
  const auto find = [&](std::string_view name, std::string_view suffix = "") -> const MetricTotals* {
    const auto found = metrics.find(std::string(name).append(suffix));
    return found == metrics.end() ? nullptr : &found->second;
  };
  const MetricTotals* requests = nullptr;
  double slow = 0;
  for (const std::string_view family : kDurationFamilies) {
    requests = find(family, "_count");
    if (requests == nullptr) continue;
    if (const MetricTotals* const buckets = find(family, "_bucket")) {
      const bool is_in_milliseconds = family.starts_with("http_server_duration");
      const auto above = buckets->by_upper_bound.upper_bound(is_in_milliseconds ? 1000 : 1);
      if (above != buckets->by_upper_bound.begin()) slow = requests->all - std::prev(above)->second;
    }
    break;
  }
  if (requests == nullptr || !requests->has_status) {
    const auto counter = std::ranges::find_if(kRequestCounters, [&](auto name) { return find(name) != nullptr; });
    if (counter != kRequestCounters.end()) requests = find(*counter);
  }
  if (requests == nullptr) return std::nullopt;
  return RequestCounts{
      .completed = to_count(requests->all), .failed = to_count(requests->failed), .slow = to_count(slow)};
}

}  // namespace cc::agent

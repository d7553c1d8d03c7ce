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
constexpr std::array<std::string_view, 5> kRequestCounters{
    "http_requests_total", "http_request_total", "flask_http_request_total",
    "django_http_responses_total_by_status_view_method_total", "http_server_requests_total"};
constexpr std::array<std::string_view, 7> kRouteLabels{"http_route", "http_target", "route", "handler",
                                                       "path",       "uri",         "view"};
constexpr std::array<std::string_view, 5> kStatusLabels{"http_response_status_code", "http_status_code", "status_code",
                                                        "status", "code"};
// Requests for these pages go on when the real traffic has ceased.
constexpr auto kMonitoringPages =
    std::to_array<std::string_view>({"metrics", "prometheus", "prometheus-django-metrics", "health", "healthz",
                                     "healthcheck", "livez", "readyz", "liveness", "readiness"});
constexpr auto kHealthSubpages = std::to_array<std::string_view>({"live", "ready", "started"});
// The server is at fault for these, as in OpenTelemetry's conventions for gRPC.
constexpr auto kFailedGrpcCodes = std::to_array<std::string_view>(
    {"unknown", "deadlineexceeded", "unimplemented", "internal", "unavailable", "dataloss"});
constexpr double kMaxCount = 1e18;

struct MetricSample {
  std::string_view name;
  std::map<std::string_view, std::string_view> labels{};  // The values are not unescaped.
  double value = 0;
};

// The sums over all series of one metric.
struct MetricTotals {
  double all = 0, failed = 0, declined = 0;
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

bool is_probe_route(std::string_view route, std::span<const std::string> probe_paths) {
  const auto strip = [](std::string_view path) { return path.substr(0, path.find_last_not_of("/*") + 1); };
  if (std::ranges::count(probe_paths, route) != 0) return true;
  const auto segments = split(strip(route.substr(route.starts_with('/') ? 1 : 0)), '/');
  if (segments.empty()) return false;
  const bool is_below_health =
      segments.size() > 1 && (segments.end()[-2] == "health" || segments.end()[-2] == "healthz");
  return segments.front() == "actuator" || std::ranges::count(kMonitoringPages, segments.back()) != 0 ||
         (is_below_health && std::ranges::count(kHealthSubpages, segments.back()) != 0);
}

bool is_probe(const MetricSample& sample, std::span<const std::string> probe_paths) {
  if (const auto service = sample.labels.find("grpc_service"); service != sample.labels.end())
    return service->second == "grpc.health.v1.Health";
  for (const std::string_view label : kRouteLabels) {
    const auto found = sample.labels.find(label);
    if (found != sample.labels.end() && !found->second.empty()) return is_probe_route(found->second, probe_paths);
  }
  return false;
}

void add_grpc_code(MetricTotals& totals, std::string_view written, double value) {
  std::string code;
  for (const char c : written) {
    if (c != '_') code += to_ascii_lower(c);
  }
  if (std::ranges::count(kFailedGrpcCodes, code) != 0) {
    totals.failed += value;
  } else if (code != "ok" && code != "canceled" && code != "cancelled") {
    totals.declined += value;
  }
}

void add_sample(MetricTotals& totals, const MetricSample& sample, double value) {
  totals.all += value;
  if (const auto bound = sample.labels.find("le"); bound != sample.labels.end())
    if (const auto number = parse_sample_number(bound->second)) totals.by_upper_bound[*number] += value;
  if (const auto code = sample.labels.find("grpc_code"); code != sample.labels.end())
    return add_grpc_code(totals, code->second, value);
  const auto label = std::ranges::find_if(kStatusLabels, [&](auto name) { return sample.labels.contains(name); });
  if (label == kStatusLabels.end()) return;
  totals.has_status = true;
  const std::string_view status = sample.labels.at(*label);
  if (status.starts_with('5')) totals.failed += value;
  if (status.starts_with('4') || (status.starts_with('3') && status != "304")) totals.declined += value;
}

std::uint64_t to_count(double number) {
  return number > 0 ? static_cast<std::uint64_t>(std::min(number, kMaxCount)) : 0;
}

}  // namespace

std::optional<PageCounts> parse_request_counts(std::string_view page, std::span<const std::string> probe_paths) {
  std::map<std::string_view, MetricTotals> metrics;
  for (const std::string_view untrimmed : split(page, '\n')) {
    const std::string_view line = trim(untrimmed);
    if (!line.contains("http_") && !line.starts_with("starlette_") && !line.starts_with("grpc_server_")) continue;
    if (const auto sample = parse_sample(line))
      add_sample(metrics[sample->name], *sample, is_probe(*sample, probe_paths) ? 0 : sample->value);
  }
  const auto find = [&](std::string_view name, std::string_view suffix = "") -> const MetricTotals* {
    const auto found = metrics.find(std::string(name).append(suffix));
    return found == metrics.end() ? nullptr : &found->second;
  };
  PageCounts counts;
  const auto add_durations = [&](std::string_view family) {
    const MetricTotals *const count = find(family, "_count"), *const sum = find(family, "_sum"),
                              *const buckets = find(family, "_bucket");
    const double units_per_second = family.starts_with("http_server_duration") ? 1000 : 1;
    if (sum != nullptr) counts.requests.duration_ms += to_count(std::round(sum->all * 1000 / units_per_second));
    if (count == nullptr || buckets == nullptr) return;
    const auto above = buckets->by_upper_bound.upper_bound(units_per_second);
    if (above != buckets->by_upper_bound.begin())
      counts.requests.slow += to_count(count->all - std::prev(above)->second);
  };
  const auto family =
      std::ranges::find_if(kDurationFamilies, [&](auto name) { return find(name, "_count") != nullptr; });
  const auto counter = std::ranges::find_if(kRequestCounters, [&](auto name) { return find(name) != nullptr; });
  const MetricTotals* http = family != kDurationFamilies.end() ? find(*family, "_count") : nullptr;
  if (http != nullptr) add_durations(*family);
  if ((http == nullptr || !http->has_status) && counter != kRequestCounters.end()) http = find(*counter);
  const MetricTotals* const grpc = find("grpc_server_handled_total");
  if (http == nullptr && grpc == nullptr) return std::nullopt;
  if (grpc != nullptr) add_durations("grpc_server_handling_seconds");
  counts.has_status = grpc != nullptr || http->has_status;
  for (const MetricTotals* const totals : {http, grpc}) {
    if (totals == nullptr) continue;
    counts.requests.completed += to_count(totals->all);
    counts.requests.failed += to_count(totals->failed);
    counts.requests.declined += to_count(totals->declined);
  }
  return counts;
}

}  // namespace cc::agent

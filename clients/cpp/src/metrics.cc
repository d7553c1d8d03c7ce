#include "metrics.h"

#include <algorithm>
#include <iterator>
#include <locale>
#include <map>
#include <sstream>

#include "config_center/detail/untyped_text.h"

namespace config_center::detail {
namespace {

struct DurationFamily {
  const char* name;
  double one_second;
};

// Each list is in order of preference.
constexpr DurationFamily kDurationFamilies[] = {{"http_server_request_duration_seconds", 1},
                                                {"http_server_request_duration", 1},
                                                {"http_server_duration_milliseconds", 1000},
                                                {"http_server_duration", 1000},
                                                {"http_server_requests_seconds", 1},
                                                {"http_request_duration_seconds", 1},
                                                {"flask_http_request_duration_seconds", 1},
                                                {"starlette_request_duration_seconds", 1},
                                                {"django_http_requests_latency_seconds_by_view_method", 1}};
constexpr const char* kRequestCounters[] = {"http_requests_total", "http_request_total", "flask_http_request_total",
                                            "django_http_responses_total_by_status_view_method_total"};
constexpr const char* kRouteLabels[] = {"http_route", "http_target", "route", "handler", "path", "uri", "view"};
constexpr const char* kStatusLabels[] = {"http_response_status_code", "http_status_code", "status_code", "status",
                                         "code"};

// Requests for these pages go on when the real traffic has ceased.
constexpr const char* kMonitoringPages[] = {"metrics", "prometheus", "prometheus-django-metrics", "health", "healthz",
                                            "livez",   "readyz"};

// Adds up the series of one name.
struct Sum {
  double total = 0, failed = 0;
  bool has_status = false;
  std::map<double, double> by_bound;  // by the label le
};

// Reads a finite number at the start of `text`. std::strtod would depend on the locale.
std::optional<double> parse_number(const std::string& text) {
  std::istringstream stream(text);
  stream.imbue(std::locale::classic());
  double number = 0;
  return stream >> number ? std::optional(number) : std::nullopt;
}

// Splits `{a="b",} 1` into the labels, which stay escaped, and the rest. Returns the rest, or "" after an error.
std::string cut_labels(const std::string& text, std::map<std::string, std::string>& labels) {
  if (text.empty() || text[0] != '{') return text;
  for (std::size_t name = 1; (name = text.find_first_not_of(", \t", name)) != std::string::npos;) {
    if (text[name] == '}') return text.substr(name + 1);
    const std::size_t quote = text.find('"', name);
    if (quote == std::string::npos) break;
    std::size_t end = quote + 1;
    while (end < text.size() && text[end] != '"') {
      end += text[end] == '\\' ? 2U : 1U;
    }
    labels[text.substr(name, text.find_first_of("= \t", name) - name)] = text.substr(quote + 1, end - quote - 1);
    name = end + 1;
  }
  return "";
}

bool is_monitoring(std::map<std::string, std::string>& labels) {
  for (const char* label : kRouteLabels) {
    if (labels[label].empty()) continue;
    const std::string route = labels[label].substr(0, labels[label].find_last_not_of('/') + 1);
    return std::count(std::begin(kMonitoringPages), std::end(kMonitoringPages), route.substr(route.rfind('/') + 1)) > 0;
  }
  return false;
}

// Skips malformed lines, and values that are not counts.
std::map<std::string, Sum> sum_metrics(const std::string& page) {
  std::map<std::string, Sum> sums;
  std::istringstream lines(page);
  for (std::string line; std::getline(lines >> std::ws, line);) {
    const std::string name = line.substr(0, line.find_first_of("{ \t"));
    if (name.find("http_") == std::string::npos && name.rfind("starlette_", 0) != 0) continue;
    std::map<std::string, std::string> labels;
    auto value = parse_number(cut_labels(trim(line.substr(name.size())), labels));
    if (!value || *value < 0 || *value >= 0x1p53) continue;
    if (is_monitoring(labels)) value = 0;
    Sum& sum = sums[name];
    sum.total += *value;
    for (const char* label : kStatusLabels) {
      if (labels[label].empty()) continue;
      sum.has_status = true;
      if (labels[label][0] == '5') sum.failed += *value;
      break;
    }
    if (const auto bound = parse_number(labels["le"])) sum.by_bound[*bound] += *value;
  }
  return sums;
}

}  // namespace

std::optional<RequestCounts> parse_metrics(const std::string& page) {
  auto sums = sum_metrics(page);
  const Sum* requests = nullptr;
  double slow = 0;
  for (const auto& family : kDurationFamilies) {
    const std::string name = family.name;
    if (!sums.count(name + "_count")) continue;
    requests = &sums[name + "_count"];
    const auto& buckets = sums[name + "_bucket"].by_bound;
    if (const auto above = buckets.upper_bound(family.one_second); above != buckets.begin()) {
      slow = requests->total - std::prev(above)->second;
    }
    break;
  }
  for (const char* counter : kRequestCounters) {
    if ((requests && requests->has_status) || !sums.count(counter)) continue;
    requests = &sums[counter];
    break;
  }
  if (!requests) return std::nullopt;
  const auto count = [&](double number) {
    return static_cast<std::uint64_t>(std::clamp(number, 0.0, std::min(requests->total, 0x1p63)));
  };
  return RequestCounts{count(requests->total), count(requests->failed), count(slow)};
}

}  // namespace config_center::detail

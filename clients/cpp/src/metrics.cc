#include "metrics.h"

#include <algorithm>
#include <cmath>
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
                                            "django_http_responses_total_by_status_view_method_total",
                                            "http_server_requests_total"};
constexpr const char* kRouteLabels[] = {"http_route", "http_target", "route", "handler", "path", "uri", "view"};
constexpr const char* kStatusLabels[] = {"http_response_status_code", "http_status_code", "status_code", "status",
                                         "code"};

constexpr const char* kGrpcCounter = "grpc_server_handled_total";
constexpr DurationFamily kGrpcDurations = {"grpc_server_handling_seconds", 1};
constexpr const char* kFailedGrpcCodes[] = {"Unknown",  "DeadlineExceeded", "Unimplemented",
                                            "Internal", "Unavailable",      "DataLoss"};
constexpr const char* kHarmlessGrpcCodes[] = {"", "OK", "Canceled", "Cancelled"};

// Requests for these pages go on when the real traffic has ceased.
constexpr const char* kProbePages[] = {
    "metrics",  "prometheus", "prometheus-django-metrics", "health", "healthz", "healthcheck", "livez", "readyz",
    "liveness", "readiness"};
constexpr const char* kPagesBelowHealth[] = {"live", "ready", "started"};

using Labels = std::map<std::string, std::string>;

// Adds up the series of one name.
struct Sum {
  double total = 0, failed = 0, declined = 0;
  bool has_status = false;
  std::map<double, double> by_bound;  // by the label le
};

using Sums = std::map<std::string, Sum>;

// Reads a finite number at the start of `text`. std::strtod would depend on the locale.
std::optional<double> parse_number(const std::string& text) {
  std::istringstream stream(text);
  stream.imbue(std::locale::classic());
  double number = 0;
  return stream >> number ? std::optional(number) : std::nullopt;
}

// Splits `{a="b",} 1` into the labels, which stay escaped, and the rest. Returns the rest, or "" after an error.
std::string cut_labels(const std::string& text, Labels& labels) {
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

// Returns the first of these labels that is not empty, or else "".
template <class Names>
std::string first_label(const Names& names, Labels& labels) {
  for (const char* name : names) {
    if (!labels[name].empty()) return labels[name];
  }
  return "";
}

template <class Names>
bool is_among(const Names& names, const std::string& name) {
  return std::count(std::begin(names), std::end(names), name) > 0;
}

std::string path_of(const std::string& url) {
  const std::string address = url.substr(0, url.find_first_of("?#"));
  const std::size_t begin = address.find('/', address.find("//") + 2);
  return begin == std::string::npos ? "/" : address.substr(begin);
}

bool is_probe(const std::string& route, const std::vector<std::string>& probe_paths) {
  if (is_among(probe_paths, route)) return true;
  std::vector<std::string> segments;
  std::istringstream parts(route.substr(0, route.find_last_not_of("/*") + 1));
  for (std::string segment; std::getline(parts, segment, '/');) {
    if (!segment.empty()) segments.push_back(segment);
  }
  if (segments.empty()) return false;
  const std::string parent = segments.size() > 1 ? segments[segments.size() - 2] : "";
  return segments.front() == "actuator" || is_among(kProbePages, segments.back()) ||
         ((parent == "health" || parent == "healthz") && is_among(kPagesBelowHealth, segments.back()));
}

void add_http_outcome(Sum& sum, const std::string& status, double count) {
  if (status.empty()) return;
  sum.has_status = true;
  if (status[0] == '5') sum.failed += count;
  if ((status[0] == '3' || status[0] == '4') && status != "304") sum.declined += count;
}

void add_grpc_outcome(Sum& sum, const std::string& code, double count) {
  const auto is_code = [&](const char* name) { return is_same_name(name, code); };
  if (std::any_of(std::begin(kFailedGrpcCodes), std::end(kFailedGrpcCodes), is_code)) {
    sum.failed += count;
  } else if (std::none_of(std::begin(kHarmlessGrpcCodes), std::end(kHarmlessGrpcCodes), is_code)) {
    sum.declined += count;
  }
}

// Skips malformed lines, and values that are not counts.
Sums sum_metrics(const std::string& page, const std::vector<std::string>& probe_paths) {
  Sums sums;
  std::istringstream lines(page);
  for (std::string line; std::getline(lines >> std::ws, line);) {
    const std::string name = line.substr(0, line.find_first_of("{ \t"));
    if (name.find("http_") == std::string::npos && name.rfind("starlette_", 0) != 0 &&
        name.rfind("grpc_server_", 0) != 0)
      continue;
    Labels labels;
    auto value = parse_number(cut_labels(trim(line.substr(name.size())), labels));
    if (!value || *value < 0 || *value >= 0x1p53) continue;
    if (is_probe(first_label(kRouteLabels, labels), probe_paths) || labels["grpc_service"] == "grpc.health.v1.Health")
      value = 0;
    Sum& sum = sums[name];
    sum.total += *value;
    if (name == kGrpcCounter) {
      add_grpc_outcome(sum, labels["grpc_code"], *value);
    } else {
      add_http_outcome(sum, first_label(kStatusLabels, labels), *value);
    }
    if (const auto bound = parse_number(labels["le"])) sum.by_bound[*bound] += *value;
  }
  return sums;
}

double count_slow(Sums& sums, const DurationFamily& family) {
  const std::string name = family.name;
  const auto& buckets = sums[name + "_bucket"].by_bound;
  const auto above = buckets.upper_bound(family.one_second);
  return above == buckets.begin() ? 0 : std::max(0.0, sums[name + "_count"].total - std::prev(above)->second);
}

double sum_milliseconds(Sums& sums, const DurationFamily& family) {
  return sums[std::string(family.name) + "_sum"].total * (1000 / family.one_second);
}

}  // namespace

std::optional<Metrics> parse_metrics(const std::string& page, const std::vector<std::string>& probe_urls) {
  std::vector<std::string> probe_paths;
  for (const std::string& url : probe_urls) {
    if (!url.empty()) probe_paths.push_back(path_of(url));
  }
  Sums sums = sum_metrics(page, probe_paths);
  const Sum* chosen = nullptr;
  double slow = count_slow(sums, kGrpcDurations), milliseconds = sum_milliseconds(sums, kGrpcDurations);
  for (const auto& family : kDurationFamilies) {
    const auto found = sums.find(std::string(family.name) + "_count");
    if (found == sums.end()) continue;
    chosen = &found->second;
    slow += count_slow(sums, family);
    milliseconds += sum_milliseconds(sums, family);
    break;
  }
  for (const char* counter : kRequestCounters) {
    if ((chosen && chosen->has_status) || !sums.count(counter)) continue;
    chosen = &sums[counter];
    break;
  }
  const bool has_grpc = sums.count(kGrpcCounter) > 0;
  if (!chosen && !has_grpc) return std::nullopt;
  const Sum http = chosen ? *chosen : Sum();
  const Sum& grpc = sums[kGrpcCounter];
  const double completed = http.total + grpc.total;
  const auto count = [](double number) { return static_cast<std::uint64_t>(std::min(number, 0x1p62)); };
  const RequestCounts counts{count(completed), count(http.failed + grpc.failed), count(std::min(slow, completed)),
                             count(http.declined + grpc.declined), count(std::round(milliseconds))};
  return Metrics{counts, !http.has_status && !has_grpc};
}

}  // namespace config_center::detail

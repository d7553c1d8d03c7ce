// Data for the charts of the last hour.
#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"
#include "server/service/authorization.h"
#include "server/service/cluster/recent_metrics.h"

namespace cc::api::native {
namespace {

using service::RecentMetrics;

json::value number_of(float value) {
  if (!std::isfinite(value)) return nullptr;
  return value == std::floor(value) ? json::value(static_cast<std::int64_t>(value))
                                    : json::value(std::round(double{value} * 1000) / 1000);
}

Task<Result<http::Response>> recent(service::Context& context, service::Call call, http::Request& request) {
  constexpr std::uint64_t kMinutes = 60;
  CO_TRYV(only_query_of_read(request, {"minutes"}));
  std::uint64_t minutes = kMinutes;
  if (const auto given = request.query("minutes")) {
    CO_TRY(minutes, parse_uint(*given, "minutes"));
    if (minutes == 0 || minutes > kMinutes)
      co_return fail(Code::invalid_argument, fmt::format("minutes is {}: give 1 to {}", minutes, kMinutes));
  }
  CO_TRYV(service::authorise(context, call, Permission::operate, "metrics.read", "metrics"));
  RecentMetrics::Recent found;
  if (context.recent_metrics != nullptr)
    found = context.recent_metrics->read(minutes * std::chrono::minutes(1) / RecentMetrics::kStep);
  json::object series;
  for (std::size_t i = 0; i < RecentMetrics::kSeries.size(); ++i) {
    json::array values;
    values.reserve(found.samples.size());
    for (const RecentMetrics::Sample& sample : found.samples)
      values.push_back(number_of(sample.at(i)));
    series[RecentMetrics::kSeries.at(i)] = std::move(values);
  }
  co_return json_response(200, {{"node_id", to_json(context.group->status().node_id)},
                                {"step_seconds", RecentMetrics::kStep.count()},
                                {"start", format_time(found.start)},
                                {"series", std::move(series)}});
}

}  // namespace

void add_metrics_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/metrics/recent", authenticated(context, recent));
}

}  // namespace cc::api::native

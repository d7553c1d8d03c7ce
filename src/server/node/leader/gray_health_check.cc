#include "server/node/leader/gray_health_check.h"

#include <chrono>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "server/node/errors.h"

namespace cc::node {
namespace {

namespace json = boost::json;

using notifications::OutboundResponse;

notifications::OutboundOptions make_guard_options(const notifications::Options& notification_options) {
  constexpr std::chrono::seconds kGuardTimeout{5};
  notifications::OutboundOptions options = notification_options.outbound;
  options.timeout = kGuardTimeout;
  // A listed host can be this machine, for example with the Prometheus of a small deployment.
  if (!trim(notification_options.allowed_guard_hosts).empty())
    options.address_policy = notifications::AddressPolicy::allow_loopback;
  return options;
}

// The URL of the query API of the Prometheus server at `address`, which may contain a path and parameters.
std::string query_url(const std::string& address, const std::string& query) {
  const std::string whole = address.substr(0, address.find('#'));
  const std::size_t mark = whole.find('?');
  const std::string parameters = mark == std::string::npos ? std::string() : "&" + whole.substr(mark + 1);
  std::string url = whole.substr(0, mark);
  while (url.ends_with('/'))
    url.pop_back();
  return url + "/api/v1/query?query=" + percent_encode(query) + parameters;
}

}  // namespace

GuardClient::GuardClient(const notifications::Options& options)
    : allowed_hosts_(options.allowed_guard_hosts), outgoing_(make_guard_options(options)) {}

Result<GuardVerdict> GuardClient::query(const GrayRelease& release, const service::GuardCredentials& guard,
                                        const std::stop_token& stop) {
  TRYV(service::check_guard_host(allowed_hosts_, guard.url));  // the list may have changed since the steps were set
  return release.steps.prometheus_url.empty() ? query_webhook(release, guard, stop)
                                              : query_prometheus(release.steps, guard, stop);
}

Result<GuardVerdict> GuardClient::query_prometheus(const GraySteps& steps, const service::GuardCredentials& guard,
                                                   const std::stop_token& stop) {
  TRY(const OutboundResponse response, outgoing_.get(query_url(guard.url, steps.query), stop, guard.token));
  if (response.status != 200) return fail(errors::GuardPrometheusBadStatus{.status = response.status});
  boost::system::error_code parse_error;
  const json::value body = json::parse(response.body, parse_error);
  const json::object* const object = parse_error ? nullptr : body.if_object();
  const json::value* const data = object == nullptr ? nullptr : object->if_contains("data");
  const json::value* const result =
      data == nullptr || !data->is_object() ? nullptr : data->get_object().if_contains("result");
  const json::value* const type =
      data == nullptr || !data->is_object() ? nullptr : data->get_object().if_contains("resultType");
  if (result == nullptr || !result->is_array() || type == nullptr || !type->is_string() ||
      type->get_string() != "vector") {
    return fail(errors::GuardResultNotSeries{});
  }
  const std::size_t series = result->get_array().size();
  const json::value* const warnings = object->if_contains("warnings");
  if (series == 0 && warnings != nullptr && warnings->is_array() && !warnings->get_array().empty())
    return fail(errors::GuardResultHasWarnings{});
  if (series == 0) return GuardVerdict{};
  return GuardVerdict{.unhealthy = true,
                      .reason = fmt::format("the Prometheus query has {} result{}", series, series == 1 ? "" : "s")};
}

Result<GuardVerdict> GuardClient::query_webhook(const GrayRelease& release, const service::GuardCredentials& guard,
                                                const std::stop_token& stop) {
  json::object body{
      {"key", release.address}, {"name", release.name}, {"percent", format_slot_percent(release.rule.slot_count())}};
  if (release.rule.group != 0) body["change_request"] = release.rule.group;
  if (!release.steps.shares.empty()) body["next_percent"] = format_slot_percent(release.steps.shares.front());
  notifications::PostRequest request{
      .url = guard.url, .headers = {{"Content-Type", "application/json"}}, .body = json::serialize(body)};
  if (!guard.token.empty()) request.headers.emplace_back("Authorization", "Bearer " + guard.token);
  TRY(const OutboundResponse response, outgoing_.post(request, stop));
  if (response.status == 200) return GuardVerdict{};
  if (response.status == 409) return GuardVerdict{.unhealthy = true, .reason = "the webhook reports a problem"};
  return fail(errors::GuardWebhookBadStatus{.status = response.status});
}

}  // namespace cc::node

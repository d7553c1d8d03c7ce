#include "server/node/leader/changes/guard_client.h"

#include <chrono>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "server/node/errors.h"
#include "server/node/leader/changes/errors.h"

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

Result<GuardVerdict> GuardClient::query(const Change& change, const encryption::Keyring& keyring,
                                        const std::stop_token& stop) {
  const auto ask = [&](const Guard& guard) -> Result<GuardVerdict> {
    TRY(const service::GuardCredentials credentials, service::decrypt_guard(keyring, guard));
    // The list may have changed since the steps were set.
    TRYV(service::check_guard_host(allowed_hosts_, credentials.url));
    return guard.prometheus_url.empty() ? query_webhook(change, credentials, stop)
                                        : query_prometheus(guard.query, credentials, stop);
  };
  Result<GuardVerdict> worst = GuardVerdict{};
  for (const Guard& guard : change.steps->guards) {
    Result<GuardVerdict> verdict = ask(guard);
    if (verdict && !verdict->unhealthy) continue;
    if (verdict && guard.stop_on_failure)
      return GuardVerdict{.unhealthy = true, .reason = verdict->reason, .stops = true};
    if (!worst || !worst->unhealthy) worst = std::move(verdict);
  }
  return worst;
}

Result<GuardVerdict> GuardClient::query_prometheus(const std::string& query, const service::GuardCredentials& guard,
                                                   const std::stop_token& stop) {
  TRY(const OutboundResponse response, outgoing_.get(query_url(guard.url, query), stop, guard.token));
  if (response.status != 200) return fail(errors::GuardPrometheusBadStatus{.status = response.status});
  boost::system::error_code ignored;
  const json::value body = json::parse(response.body, ignored);  // null if it is not JSON
  const json::value* const result = body.find_pointer("/data/result", ignored);
  const json::value* const type = body.find_pointer("/data/resultType", ignored);
  if (result == nullptr || !result->is_array() || type == nullptr || !type->is_string() ||
      type->get_string() != "vector") {
    return fail(errors::GuardResultNotSeries{});
  }
  const std::size_t series = result->get_array().size();
  const json::value* const warnings = body.find_pointer("/warnings", ignored);
  if (series == 0 && warnings != nullptr && warnings->is_array() && !warnings->get_array().empty())
    return fail(errors::GuardResultHasWarnings{});
  if (series == 0) return GuardVerdict{};
  return GuardVerdict{.unhealthy = true, .reason = errors::GuardQueryHasResults{.count = series}};
}

Result<GuardVerdict> GuardClient::query_webhook(const Change& change, const service::GuardCredentials& guard,
                                                const std::stop_token& stop) {
  const std::uint32_t share = change.audience.share();
  json::object body{{"change", change.number},
                    {"environment", change.environment},
                    {"application", change.application},
                    {"percent", format_percent(share)}};
  if (!change.name.empty()) body["name"] = change.name;
  if (const std::uint32_t next = change.steps->next_share(share)) body["next_percent"] = format_percent(next);
  notifications::PostRequest request{
      .url = guard.url, .headers = {{"Content-Type", "application/json"}}, .body = json::serialize(body)};
  if (!guard.token.empty()) request.headers.emplace_back("Authorization", "Bearer " + guard.token);
  TRY(const OutboundResponse response, outgoing_.post(request, stop));
  if (response.status == 200) return GuardVerdict{};
  if (response.status == 409) return GuardVerdict{.unhealthy = true, .reason = errors::GuardWebhookReportsProblem{}};
  return fail(errors::GuardWebhookBadStatus{.status = response.status});
}

}  // namespace cc::node

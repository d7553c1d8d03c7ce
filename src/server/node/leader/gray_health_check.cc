#include "server/node/leader/gray_health_check.h"

#include <chrono>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "server/node/errors.h"

namespace cc::node {
namespace {

namespace json = boost::json;

using notifications::OutgoingAnswer;

notifications::OutgoingOptions options_for_guards(const notifications::Options& all) {
  constexpr std::chrono::seconds kTimeoutWithGuards{5};
  notifications::OutgoingOptions options = all.outgoing;
  options.timeout = kTimeoutWithGuards;
  // A listed host can be this machine, for example with the Prometheus of a small deployment.
  if (!trim(all.guard_hosts).empty()) options.address_policy = notifications::AddressPolicy::everywhere;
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
    : hosts_(options.guard_hosts), outgoing_(options_for_guards(options)) {}

Result<Verdict> GuardClient::ask(const GrayRelease& release, const service::GuardAccess& guard,
                                 const std::stop_token& stop) {
  TRYV(service::check_guard_host(hosts_, guard.url));  // the list may have changed since the steps were set
  return release.steps.prometheus.empty() ? ask_webhook(release, guard, stop)
                                          : ask_prometheus(release.steps, guard, stop);
}

Result<Verdict> GuardClient::ask_prometheus(const GraySteps& steps, const service::GuardAccess& guard,
                                            const std::stop_token& stop) {
  TRY(const OutgoingAnswer answer, outgoing_.get(query_url(guard.url, steps.query), stop, guard.token));
  if (answer.status != 200) return fail(errors::GuardPrometheusBadStatus{.status = answer.status});
  boost::system::error_code broken;
  const json::value body = json::parse(answer.body, broken);
  const json::object* const object = broken ? nullptr : body.if_object();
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
  if (series == 0) return Verdict{};
  return Verdict{.bad = true,
                 .reason = fmt::format("the Prometheus query has {} result{}", series, series == 1 ? "" : "s")};
}

Result<Verdict> GuardClient::ask_webhook(const GrayRelease& release, const service::GuardAccess& guard,
                                         const std::stop_token& stop) {
  json::object body{{"key", release.key}, {"name", release.name}, {"percent", percent_text(release.rule.share())}};
  if (release.rule.group != 0) body["change_request"] = release.rule.group;
  if (!release.steps.shares.empty()) body["next_percent"] = percent_text(release.steps.shares.front());
  notifications::Post request{
      .url = guard.url, .headers = {{"Content-Type", "application/json"}}, .body = json::serialize(body)};
  if (!guard.token.empty()) request.headers.emplace_back("Authorization", "Bearer " + guard.token);
  TRY(const OutgoingAnswer answer, outgoing_.post(request, stop));
  if (answer.status == 200) return Verdict{};
  if (answer.status == 409) return Verdict{.bad = true, .reason = "the webhook reports a problem"};
  return fail(errors::GuardWebhookBadStatus{.status = answer.status});
}

}  // namespace cc::node

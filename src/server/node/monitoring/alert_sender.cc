#include "server/node/monitoring/alert_sender.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/async/backoff.h"
#include "base/async/interruptible_sleep.h"
#include "base/log.h"
#include "base/system/file.h"
#include "base/system/host_port.h"
#include "base/system/local_addresses.h"
#include "base/text/text.h"
#include "net/monitor/runbooks.h"
#include "server/notifications/http_and_mail_client.h"

namespace cc::node {
namespace {

using namespace std::chrono_literals;

const Logger kAlertingLog{"alerting"};
constexpr std::size_t kLargestQueue = 200;  // maximum number of unsent notifications per webhook
constexpr auto kWebhookTimeout = 5s;

// Labels that identify this node.
monitor::LabelMap own_labels(const std::string& address) {
  return {{"host", local_host_name()}, {"instance", address}};
}

// The URL of this node for the readers of an alert.
std::string own_url(const Settings& settings, std::uint16_t port) {
  const std::string& host = settings.server.host;
  return fmt::format("{}://{}", settings.server.tls_certificate_file.empty() ? "http" : "https",
                     host_and_port(host == "0.0.0.0" || host == "::" ? local_host_name() : host, port));
}

// A rule with the name of one of the product's alerts links to its runbook, unless it has another link.
monitor::AlertRules with_runbooks(monitor::AlertRules rules, const std::string& url) {
  for (monitor::AlertRule& rule : rules.rules) {
    if (const std::string path = monitor::runbook_path(rule.name); !path.empty())
      rule.annotations.try_emplace("runbook_url", url + path);
  }
  return rules;
}

// The operator configures the webhooks, so their addresses are not checked.
const notifications::OutgoingOptions kWebhookOptions{.address_policy = notifications::AddressPolicy::unchecked,
                                                     .ca_file = {},
                                                     .proxy = {},
                                                     .no_proxy = {},
                                                     .timeout = kWebhookTimeout};

using WebhookAnswer = Result<notifications::OutgoingAnswer>;

// Whether a retry can succeed. Like Alertmanager: other 4xx responses are permanent.
bool is_retryable(const WebhookAnswer& answer) {
  return !answer || answer->status >= 500 || answer->status == 429;
}

std::string reason_of(const WebhookAnswer& answer) {
  return answer ? fmt::format("the response has status {}", answer->status) : answer.error().message;
}

}  // namespace

Result<std::optional<monitor::AlertRules>> alert_rules_of(const Settings& settings) {
  const std::string& given = settings.monitoring.alert_rules;
  if (given.empty()) return std::nullopt;
  const bool is_list = given.starts_with('[');
  const std::string origin = is_list ? "monitoring.alert_rules" : "monitoring.alert_rules: " + given;
  auto content = is_list ? Result<std::string>(given) : read_file(given);
  if (!content) return fail(Code::invalid_argument, std::move(content).error().with_context("monitoring.alert_rules"));
  auto rules = monitor::parse_alert_rules(*content, is_list ? "" : given);
  if (!rules) return fail(std::move(rules).error().with_context("monitoring.alert_rules"));
  std::string addresses = settings.monitoring.alert_webhooks;
  std::ranges::replace(addresses, ',', '\n');
  if (!rules->webhooks_file.empty()) {
    const auto more = read_file(rules->webhooks_file);
    if (!more) return fail(Code::invalid_argument, Error(more.error()).with_context(origin + ": webhooks_file"));
    addresses += "\n" + *more;
  }
  for (const std::string_view line : split(addresses, '\n')) {
    if (!trim(line).empty()) rules->webhooks.emplace_back(trim(line));
  }
  for (const std::string& url : rules->webhooks) {
    if (auto usable = notifications::check_url(kWebhookOptions, url); !usable)
      return fail(std::move(usable).error().with_context(origin + ": webhook"));
  }
  return rules;
}

Alerting::Alerting(monitor::AlertRules rules, const Settings& settings, std::uint16_t port,
                   std::function<std::string()> page, const Clock& clock)
    : url_(own_url(settings, port)),
      alerts_(with_runbooks(std::move(rules), url_), own_labels(host_and_port(settings.server.host, port))),
      page_(std::move(page)),
      clock_(clock) {
  if (alerts_.rules().webhooks.empty())
    kAlertingLog.warn("alerts are only written to the log: set monitoring.alert_webhooks to send them");
  for (const std::string& url : alerts_.rules().webhooks) {
    WebhookQueue& queue = queues_.emplace_back();
    queue.url = url;
    queue.thread = std::jthread([&queue](const std::stop_token& stop) { send_queued(queue, stop); });
  }
  evaluation_thread_ = std::jthread([this](const std::stop_token& stop) { evaluate_rules(stop); });
}

Alerting::~Alerting() {
  stop_evaluating();
  for (WebhookQueue& each : queues_)
    each.thread.request_stop();
}

void Alerting::stop_evaluating() {
  evaluation_thread_.request_stop();
  if (evaluation_thread_.joinable()) evaluation_thread_.join();
}

void Alerting::evaluate_rules(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    for (const monitor::Notification& each :
         alerts_.evaluate(monitor::parse_page(page_()), clock_.now(), clock_.wall())) {
      kAlertingLog.warn(each.firing() ? "alert firing" : "alert resolved",
                        {{"alert", each.rule}, {"series", each.alerts.size()}});
      const std::string notification = to_json(each, url_);
      for (WebhookQueue& queue : queues_)
        enqueue(queue, notification);
    }
    interruptible_sleep(alerts_.rules().interval, stop);
  }
}

void Alerting::enqueue(WebhookQueue& queue, const std::string& notification) {
  {
    const std::lock_guard lock(queue.mutex);
    if (queue.waiting.size() == kLargestQueue) {
      kAlertingLog.error("the queue of a webhook is full: discarded the oldest notification",
                         {{"webhook", notifications::server_of(queue.url)}});
      queue.waiting.pop_front();
    }
    queue.waiting.push_back(notification);
  }
  queue.filled.notify_one();
}

void Alerting::send_queued(WebhookQueue& queue, const std::stop_token& stop) {
  notifications::Outgoing outgoing(kWebhookOptions);
  const std::string server = notifications::server_of(queue.url);  // without the path, which often contains a token
  while (true) {
    std::string notification;
    {
      std::unique_lock lock(queue.mutex);
      if (!queue.filled.wait(lock, stop, [&] { return !queue.waiting.empty(); })) return;
      notification = std::move(queue.waiting.front());
      queue.waiting.pop_front();
    }
    const notifications::Post post{
        .url = queue.url, .headers = {{"Content-Type", "application/json"}}, .body = std::move(notification)};
    auto answer = outgoing.post(post, {});  // when the node stops, a request that has started is completed
    if (is_retryable(answer)) {
      kAlertingLog.warn("a notification failed and is retried", {{"webhook", server}, {"reason", reason_of(answer)}});
    }
    for (Backoff backoff; is_retryable(answer); answer = outgoing.post(post, {})) {
      backoff.wait(stop);
      if (stop.stop_requested()) return;
    }
    if (answer->status >= 300)
      kAlertingLog.error("a webhook rejected a notification", {{"webhook", server}, {"reason", reason_of(answer)}});
  }
}

}  // namespace cc::node

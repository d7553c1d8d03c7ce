#include "server/node/monitoring/alert_sender.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/async/backoff.h"
#include "base/async/interruptible_sleep.h"
#include "base/log.h"
#include "base/mutex.h"
#include "base/system/file.h"
#include "base/system/host_port.h"
#include "base/system/local_addresses.h"
#include "base/system/thread_name.h"
#include "base/text/text.h"
#include "monitoring/runbooks.h"
#include "server/notifications/outbound_client.h"

namespace cc::node {
namespace {

using namespace std::chrono_literals;

const Logger kAlertingLog{"alerting"};
constexpr std::size_t kMaxQueuedAlerts = 200;  // maximum number of unsent notifications per webhook
constexpr auto kWebhookTimeout = 5s;

// Labels that identify this node.
monitoring::LabelMap node_labels(const std::string& address) {
  return {{"host", local_host_name()}, {"instance", address}};
}

// The URL of this node for the readers of an alert.
std::string node_url(const Settings& settings, std::uint16_t port) {
  const std::string& host = settings.server.host;
  return fmt::format("{}://{}", settings.server.tls_certificate_file.empty() ? "http" : "https",
                     format_host_and_port(host == "0.0.0.0" || host == "::" ? local_host_name() : host, port));
}

// A rule with the name of one of the product's alerts links to its runbook, unless it has another link.
monitoring::AlertingConfig with_runbooks(monitoring::AlertingConfig rules, const std::string& url) {
  for (monitoring::AlertRule& rule : rules.rules) {
    if (const std::string path = monitoring::runbook_path(rule.name); !path.empty())
      rule.annotations.try_emplace("runbook_url", url + path);
  }
  return rules;
}

// The operator configures the webhooks, so their addresses are not checked.
const notifications::OutboundOptions kWebhookOptions{.address_policy = notifications::AddressPolicy::unchecked,
                                                     .timeout = kWebhookTimeout};

using WebhookResult = Result<notifications::OutboundResponse>;

// Whether a retry can succeed. Like Alertmanager: other 4xx responses are permanent.
bool is_retryable(const WebhookResult& response) {
  return !response || response->status >= 500 || response->status == 429;
}

std::string describe_failure(const WebhookResult& response) {
  return response ? fmt::format("the response has status {}", response->status) : response.error().message;
}

}  // namespace

Result<std::optional<monitoring::AlertingConfig>> load_alert_rules(const Settings& settings) {
  const std::string& configured = settings.monitoring.alert_rules;
  if (configured.empty()) return std::nullopt;
  const bool is_list = configured.starts_with('[');
  const std::string origin = is_list ? "monitoring.alert_rules" : "monitoring.alert_rules: " + configured;
  auto content = is_list ? Result<std::string>(configured) : read_file(configured);
  if (!content) return fail(Code::invalid_argument, std::move(content).error().with_context("monitoring.alert_rules"));
  auto rules = monitoring::parse_alert_rules(*content, is_list ? "" : configured);
  if (!rules) return fail(std::move(rules).error().with_context("monitoring.alert_rules"));
  std::string addresses = settings.monitoring.alert_webhooks;
  std::ranges::replace(addresses, ',', '\n');
  if (!rules->webhooks_file.empty()) {
    const auto more = read_file(rules->webhooks_file);
    if (!more) return fail(Code::invalid_argument, Error(more.error()).with_context(origin + ": webhooks_file"));
    addresses += "\n" + *more;
  }
  for (const std::string_view line : split(addresses, '\n')) {
    if (!trim(line).empty()) rules->webhook_urls.emplace_back(trim(line));
  }
  for (const std::string& url : rules->webhook_urls) {
    if (auto usable = notifications::validate_url(kWebhookOptions, url); !usable)
      return fail(std::move(usable).error().with_context(origin + ": webhook"));
  }
  return rules;
}

AlertSender::AlertSender(monitoring::AlertingConfig rules, const Settings& settings, std::uint16_t port,
                         std::function<std::string()> scrape_metrics, const Clock& clock)
    : url_(node_url(settings, port)),
      evaluator_(with_runbooks(std::move(rules), url_), node_labels(format_host_and_port(settings.server.host, port))),
      scrape_metrics_(std::move(scrape_metrics)),
      clock_(clock) {
  if (evaluator_.config().webhook_urls.empty())
    kAlertingLog.warn("alerts are only written to the log: set monitoring.alert_webhooks to send them");
  for (const std::string& url : evaluator_.config().webhook_urls) {
    WebhookQueue& queue = queues_.emplace_back();
    queue.url = url;
    queue.thread = std::jthread([&queue](const std::stop_token& stop) { send_queued(queue, stop); });
  }
  evaluation_thread_ = std::jthread([this](const std::stop_token& stop) { evaluate_rules(stop); });
}

AlertSender::~AlertSender() {
  stop_evaluating();
  for (WebhookQueue& queue : queues_)
    queue.thread.request_stop();
}

void AlertSender::stop_evaluating() {
  evaluation_thread_.request_stop();
  if (evaluation_thread_.joinable()) evaluation_thread_.join();
}

void AlertSender::evaluate_rules(const std::stop_token& stop) {
  set_thread_name("cc-alert-rules");
  while (!stop.stop_requested()) {
    for (const monitoring::AlertNotification& alert :
         evaluator_.evaluate(monitoring::parse_exposition(scrape_metrics_()), clock_.now(), clock_.wall_time())) {
      kAlertingLog.warn(alert.is_firing() ? "alert firing" : "alert resolved",
                        {{"alert", alert.rule_name}, {"series", alert.alerts.size()}});
      const std::string notification = to_json(alert, url_);
      for (WebhookQueue& queue : queues_)
        enqueue(queue, notification);
    }
    interruptible_sleep(evaluator_.config().evaluation_interval, stop);
  }
}

void AlertSender::enqueue(WebhookQueue& queue, const std::string& notification) {
  {
    const MutexLock lock(queue.mutex);
    if (queue.pending.size() == kMaxQueuedAlerts) {
      kAlertingLog.error("the queue of a webhook is full: discarded the oldest notification",
                         {{"webhook", notifications::url_origin(queue.url)}});
      queue.pending.pop_front();
    }
    queue.pending.push_back(notification);
  }
  queue.not_empty.notify_one();
}

void AlertSender::send_queued(WebhookQueue& queue, const std::stop_token& stop) {
  set_thread_name("cc-alert-send");
  notifications::OutboundClient outgoing(kWebhookOptions);
  const std::string server = notifications::url_origin(queue.url);  // without the path, which often contains a token
  while (true) {
    std::string notification;
    {
      MutexLock lock(queue.mutex);
      if (!queue.not_empty.wait(lock, stop, [&]() REQUIRES(queue.mutex) { return !queue.pending.empty(); })) return;
      notification = std::move(queue.pending.front());
      queue.pending.pop_front();
    }
    const notifications::PostRequest post{
        .url = queue.url, .headers = {{"Content-Type", "application/json"}}, .body = std::move(notification)};
    auto response = outgoing.post(post, {});  // when the node stops, a request that has started is completed
    if (is_retryable(response)) {
      kAlertingLog.warn("a notification failed and is retried",
                        {{"webhook", server}, {"reason", describe_failure(response)}});
    }
    for (Backoff backoff; is_retryable(response); response = outgoing.post(post, {})) {
      backoff.sleep(stop);
      if (stop.stop_requested()) return;
    }
    if (response->status >= 300)
      kAlertingLog.error("a webhook rejected a notification",
                         {{"webhook", server}, {"reason", describe_failure(response)}});
  }
}

}  // namespace cc::node

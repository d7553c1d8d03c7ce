// Alert rules that a node evaluates itself (monitoring.alert_rules) and reports to webhooks, for installations without
// Prometheus.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>

#include "base/clock.h"
#include "base/mutex.h"
#include "monitoring/alert_evaluator.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Loads the rules and their webhooks from the settings or the rules file. Returns nullopt if there are none.
Result<std::optional<monitoring::AlertingConfig>> load_alert_rules(const Settings& settings);

class AlertSender {
 public:
  // `port` is the API port. `scrape_metrics` may block on the I/O threads. `clock` must outlive this object.
  AlertSender(monitoring::AlertingConfig rules, const Settings& settings, std::uint16_t port,
              std::function<std::string()> scrape_metrics, const Clock& clock);
  ~AlertSender();  // waits a few seconds at most for a notification that is being sent
  AlertSender(const AlertSender&) = delete;
  AlertSender& operator=(const AlertSender&) = delete;

  // Stops evaluating permanently: `scrape_metrics` is no longer called after this returns.
  void stop_evaluating();

 private:
  // The queue of one webhook. Notifications are sent in order; the next one is sent after the webhook has accepted
  // the previous one.
  struct WebhookQueue {
    std::string url;
    Mutex mutex;
    StoppableCondVar not_empty;
    std::deque<std::string> pending GUARDED_BY(mutex);
    std::jthread thread;
  };
  void evaluate_rules(const std::stop_token& stop);
  static void enqueue(WebhookQueue& queue, const std::string& notification);
  static void send_queued(WebhookQueue& queue, const std::stop_token& stop);

  const std::string url_;
  monitoring::AlertEvaluator evaluator_;
  const std::function<std::string()> scrape_metrics_;
  const Clock& clock_;
  std::deque<WebhookQueue> queues_;
  std::jthread evaluation_thread_;
};

}  // namespace cc::node

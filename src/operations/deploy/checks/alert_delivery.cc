#include "operations/deploy/checks/alert_delivery.h"

#include <cstdlib>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/formats/document.h"
#include "operations/deploy/hosts/errors.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;

// Sums all series of the metric `name` that have the given integration label.
double sum_series(std::string_view metrics, std::string_view name, std::string_view integration) {
  const std::string prefix = fmt::format("{}{{", name), label = fmt::format("integration=\"{}\"", integration);
  double sum = 0;
  for (const std::string_view line : split(metrics, '\n')) {
    if (line.starts_with(prefix) && line.find(label) != std::string_view::npos)
      sum += std::strtod(std::string(line.substr(line.rfind(' ') + 1)).c_str(), nullptr);
  }
  return sum;
}

}  // namespace

std::string to_json(const TestAlert& alert) {
  boost::json::object labels{
      {"alertname", kTestAlertName}, {"severity", "none"}, {"receiver", alert.receiver}, {"test", alert.id}};
  if (!alert.installation_name.empty()) labels["installation"] = alert.installation_name;
  const boost::json::object annotations{
      {"summary", fmt::format("Test: alerts reach {}", alert.receiver)},
      {"description", "This is a test by config-center deploy monitoring test-alert. No action is needed."}};
  return boost::json::serialize(
      boost::json::array{boost::json::object{{"labels", std::move(labels)},
                                             {"annotations", annotations},
                                             {"startsAt", format_timestamp(alert.starts_at)},
                                             {"endsAt", format_timestamp(alert.starts_at + 1min)}}});
}

Result<std::map<std::string, unsigned>> count_receiver_integrations(std::string_view alertmanager_config,
                                                                    std::string_view receiver) {
  constexpr std::string_view kSuffix = "_configs";
  const Result<Document> document = parse_document(ConfigFormat::yaml, alertmanager_config);
  if (!document) return fail(errors::AlertmanagerSettingsUnparsable{.cause = document.error()});
  std::vector<std::string> names;
  for (const ChildNode& entry : document->root()["receivers"].children) {
    if (entry.value->kind != NodeKind::map || names.emplace_back((*entry.value)["name"].text) != receiver) continue;
    std::map<std::string, unsigned> integrations;
    for (const auto [key, list] : entry.value->children) {
      if (key->text.ends_with(kSuffix) && !list->children.empty())
        integrations.emplace(key->text.substr(0, key->text.size() - kSuffix.size()), list->children.size());
    }
    return integrations;
  }
  return fail(errors::AlertmanagerReceiverNotFound{.name = receiver, .names = names});
}

NotificationCounts parse_notification_counts(std::string_view metrics, std::string_view integration) {
  const double failed = sum_series(metrics, "alertmanager_notification_requests_failed_total", integration);
  return {.sent = sum_series(metrics, "alertmanager_notification_requests_total", integration) - failed,
          .failed = failed};
}

}  // namespace cc::deploy

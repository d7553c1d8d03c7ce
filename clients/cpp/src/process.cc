#include "process.h"

#include <random>
#include <utility>

#include <nlohmann/json.hpp>

namespace config_center::detail {

using namespace std::chrono_literals;

Process::Process(const Settings& settings, std::shared_ptr<const Work> work)
    : settings_(settings), work_(std::move(work)) {
  for (std::random_device random; id_.size() < 16;) {
    id_ += "0123456789abcdef"[random() % 16];
  }
}

void Process::probe(Transport& transport) {
  const auto pages = transport.get({settings_.metrics_url, settings_.health_url}, Clock::now() + 1s);
  if (transport.is_stopped()) return;
  take_counts(pages[0]);
  // A program that has never been healthy is still starting.
  if (const bool ok = pages[1].status >= 200 && pages[1].status < 400; ok || probed_health_) probed_health_ = ok;
}

void Process::prepare_goodbye(Transport& transport) {
  is_goodbye_ = true;
  take_counts(transport.get({settings_.metrics_url}, Clock::now() + 250ms)[0]);
}

void Process::take_counts(const Response& page) {
  probed_counts_.reset();
  if (page.status != 200) return;
  const auto metrics = parse_metrics(page.body, {settings_.metrics_url, settings_.health_url});
  lacks_status_ = metrics && metrics->lacks_status;
  ++reads_since_fall_;
  if (!metrics) {
    warn_once("The metrics page has no known HTTP or gRPC metric yet. Check CONFIG_CENTER_METRICS_URL.");
    return;
  }
  if (lacks_status_) {
    warn_once(
        "The requests on the metrics page have no status label, so failures cannot be seen. Add a label such as status "
        "or code, or call record_request.");
    return;
  }
  if (metrics->counts.completed < std::exchange(last_completed_, metrics->counts.completed) &&
      std::exchange(reads_since_fall_, 0) < kReadsForTwoFalls) {
    counters_jump_ = true;
    warn_once(
        "The counts on the metrics page keep falling, so they are no longer reported. If it shows one of several "
        "workers, turn on its multiprocess mode, or call record_request.");
  }
  if (!counters_jump_) probed_counts_ = metrics->counts;
}

void Process::warn_once(const std::string& message) {
  if (warnings_.insert(message).second) log(settings_.logger, Level::warning, message);
}

nlohmann::json Process::report() const {
  nlohmann::json report{{"id", id_}};
  if (settings_.closes_on_sigterm) report["says_goodbye"] = true;
  if (is_goodbye_) report["goodbye"] = true;
  if (const Work::Health health = work_->health; health != Work::Health::unknown || probed_health_) {
    report["healthy"] = health != Work::Health::unhealthy && probed_health_.value_or(true);
  }
  auto counts = probed_counts_;
  // Reading `completed` last keeps it from being less than the others.
  const std::uint64_t failed = work_->failed, slow = work_->slow, completed = work_->completed;
  if (completed > 0) counts = RequestCounts{completed, failed, slow, 0, work_->microseconds / 1000};
  if (counts) {
    report["requests"] = {{"completed", counts->completed}, {"failed", counts->failed}, {"slow", counts->slow}};
    if (counts->declined > 0) report["requests"]["declined"] = counts->declined;
    if (counts->duration_ms > 0) report["requests"]["duration_ms"] = counts->duration_ms;
  } else if (counters_jump_ || lacks_status_) {
    report["metrics_problem"] = counters_jump_ ? "counters_jump" : "no_status";
  }
  return report;
}

}  // namespace config_center::detail

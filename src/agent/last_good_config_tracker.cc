#include "agent/last_good_config_tracker.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <utility>

#include <fmt/format.h>

#include "agent/logger.h"

namespace cc::agent {
namespace {

constexpr int kSignalExitBase = 128;
// A person or a service manager sends these.
constexpr std::array kExternalSignals{SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};

}  // namespace

LastGoodConfigTracker::LastGoodConfigTracker(std::vector<std::string> selectors, DiskCache cache,
                                             std::optional<Candidate> last_good)
    : selectors_(std::move(selectors)),
      cache_(std::move(cache)),
      running_(std::move(last_good)),
      stable_(running_),
      stage_(running_ ? Stage::stable : Stage::starting) {}

void LastGoodConfigTracker::submit_candidate(ConfigSet configs, Result<EnvMap> variables) {
  latest_configs_ = std::move(configs);
  if (!variables) {
    render_error_ = std::move(variables).error();
    return;
  }
  render_error_.reset();
  pending_.reset();
  if (refusal_ && refusal_->variables == *variables) return;
  refusal_.reset();
  if (!running_ || running_->variables != *variables) {
    pending_ = Candidate{.configs = latest_configs_, .variables = *std::move(variables)};
    return;
  }
  running_->configs = latest_configs_;
  if (stage_ == Stage::stable) save_as_stable();
}

const LastGoodConfigTracker::EnvMap& LastGoodConfigTracker::activate_env(SteadyTime now) {
  if (stage_ != Stage::starting || (pending_ && !fallback_)) fallback_ = running_;
  if (pending_) running_ = std::exchange(pending_, std::nullopt);
  stage_ = Stage::starting;
  started_at_ = now;
  ++start_count_;
  return running_->variables;
}

std::optional<SteadyTime> LastGoodConfigTracker::next_probation_deadline() const {
  if (stage_ == Stage::stable) return std::nullopt;
  return started_at_ + (stage_ == Stage::healthy ? kProbationPeriod : kMinHealthyUptime);
}

void LastGoodConfigTracker::advance_probation() {
  stage_ = stage_ == Stage::starting && stable_ ? Stage::healthy : Stage::stable;
  if (stage_ == Stage::stable) save_as_stable();
}

void LastGoodConfigTracker::save_as_stable() {
  stable_ = running_;
  save_or_warn(cache_, running_->configs);
}

const std::optional<LastGoodConfigTracker::Candidate>& LastGoodConfigTracker::rollback_target() const {
  return stable_ && fallback_ && fallback_->variables == running_->variables ? stable_ : fallback_;
}

bool LastGoodConfigTracker::is_config_failure(int exit_status, SteadyTime now) const {
  if (std::ranges::count(kExternalSignals, exit_status - kSignalExitBase) != 0) return false;
  const std::optional<Candidate>& previous = rollback_target();
  if (previous && previous->variables == running_->variables) return false;
  if (stage_ != Stage::starting)
    return previous && now < started_at_ + kProbationPeriod && exit_status != 0 &&
           exit_status != kSignalExitBase + SIGKILL;
  // A short job that has succeeded must not run a second time.
  return exit_status != 0 || start_count_ > 1;
}

bool LastGoodConfigTracker::try_fall_back_after_exit(int exit_status, SteadyTime now) {
  if (!is_config_failure(exit_status, now)) return false;
  const double seconds = std::chrono::duration<double>(now - started_at_).count();
  std::string reason =
      fmt::format("the program ended with status {}, {:.1f} s after it got this content", exit_status, seconds);
  log.error("the configs are refused", {{"reason", reason}, {"revision", running_->configs.position.revision}});
  if (!pending_ && !refusal_) refusal_ = Refusal{.variables = running_->variables, .reason = std::move(reason)};
  running_ = rollback_target();
  fallback_ = running_;
  // The first good content was saved early.
  if (std::exchange(stage_, Stage::starting) == Stage::stable) save_as_stable();
  return running_ || pending_;
}

std::vector<ConfigApplyReport> LastGoodConfigTracker::apply_reports() {
  const std::string output = "program";
  ApplyStatus outcome{.state = pending_ || stage_ == Stage::starting ? ApplyState::applying : ApplyState::applied};
  if (refusal_) outcome = {.state = ApplyState::refused, .reason = refusal_->reason};
  if (render_error_)
    outcome = {.state = ApplyState::refused, .reason = "cannot make the variables", .details = render_error_->message};
  // Blame only the configs that differ from the content still in use.
  if (outcome.state == ApplyState::refused && running_)
    status_tracker_.set_status(output, selectors_, running_->configs, {});
  status_tracker_.set_status(output, selectors_, latest_configs_, outcome);
  return status_tracker_.reports();
}

}  // namespace cc::agent

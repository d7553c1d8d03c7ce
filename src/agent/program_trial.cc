#include "agent/program_trial.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <utility>

#include <fmt/format.h>

namespace cc::agent {
namespace {

constexpr int kSignalExitBase = 128;
// A person or a service manager sends these.
constexpr std::array kExternalSignals{SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};

}  // namespace

ProgramTrial::ProgramTrial(std::vector<std::string> selectors, LastGood& last_good, Result<EnvMap> good_variables)
    : selectors_(std::move(selectors)), last_good_(last_good) {
  if (good_variables) running_ = stable_ = Candidate{last_good.configs(), *std::move(good_variables)};
}

void ProgramTrial::submit_candidate(ConfigSet configs, Result<EnvMap> variables) {
  latest_configs_ = std::move(configs);
  latest_variables_ = std::move(variables);
  if (!latest_variables_) return;
  pending_.reset();
  last_good_.offer({*latest_variables_});
  if (last_good_.find_refusal(*latest_variables_) != nullptr) return;
  if (!running_ || running_->variables != *latest_variables_) {
    pending_ = Candidate{.configs = latest_configs_, .variables = *latest_variables_};
    return;
  }
  running_->configs = latest_configs_;
  if (stage_ == Stage::stable) save_as_stable();
}

const ProgramTrial::EnvMap& ProgramTrial::activate_env(SteadyTime now) {
  if (stage_ != Stage::starting || (pending_ && !fallback_)) fallback_ = running_;
  if (pending_) running_ = std::exchange(pending_, std::nullopt);
  stage_ = Stage::starting;
  started_at_ = now;
  ++start_count_;
  return running_->variables;
}

std::optional<SteadyTime> ProgramTrial::next_probation_deadline() const {
  if (stage_ == Stage::stable) return std::nullopt;
  return started_at_ + (stage_ == Stage::healthy ? kProbationPeriod : kMinHealthyUptime);
}

void ProgramTrial::advance_probation() {
  stage_ = stage_ == Stage::starting && stable_ ? Stage::healthy : Stage::stable;
  if (stage_ == Stage::stable) save_as_stable();
}

void ProgramTrial::save_as_stable() {
  stable_ = running_;
  last_good_.accept(running_->configs);
}

const std::optional<ProgramTrial::Candidate>& ProgramTrial::rollback_target() const {
  return stable_ && fallback_ && fallback_->variables == running_->variables ? stable_ : fallback_;
}

bool ProgramTrial::is_config_failure(int exit_status, SteadyTime now) const {
  if (std::ranges::count(kExternalSignals, exit_status - kSignalExitBase) != 0) return false;
  const std::optional<Candidate>& previous = rollback_target();
  if (previous && previous->variables == running_->variables) return false;
  if (stage_ != Stage::starting)
    return previous && now < started_at_ + kProbationPeriod && exit_status != 0 &&
           exit_status != kSignalExitBase + SIGKILL;
  // A short job that has succeeded must not run a second time.
  return exit_status != 0 || start_count_ > 1;
}

bool ProgramTrial::try_fall_back_after_exit(int exit_status, SteadyTime now) {
  if (!is_config_failure(exit_status, now)) return false;
  const double seconds = std::chrono::duration<double>(now - started_at_).count();
  std::string reason =
      fmt::format("the program ended with status {}, {:.1f} s after it got this content", exit_status, seconds);
  log.error("the configs are refused", {{"reason", reason}, {"revision", running_->configs.position.revision}});
  if (latest_variables_ && *latest_variables_ == running_->variables)
    last_good_.refuse(running_->variables, {.state = ApplyState::refused, .reason = std::move(reason)});
  running_ = rollback_target();
  fallback_ = running_;
  // The first good content was saved early.
  if (std::exchange(stage_, Stage::starting) == Stage::stable) save_as_stable();
  return running_ || pending_;
}

std::vector<ConfigApplyReport> ProgramTrial::apply_reports() {
  const std::string output = "program";
  ApplyStatus outcome{.state = pending_ || stage_ == Stage::starting ? ApplyState::applying : ApplyState::applied};
  if (!latest_variables_) {
    outcome = {ApplyState::refused, "cannot make the variables", latest_variables_.error().message};
  } else if (const ApplyStatus* const refusal = last_good_.find_refusal(*latest_variables_)) {
    outcome = *refusal;
  }
  // Blame only the configs that differ from the content still in use.
  if (outcome.state == ApplyState::refused && running_)
    status_tracker_.set_status(output, selectors_, running_->configs, {});
  status_tracker_.set_status(output, selectors_, latest_configs_, outcome);
  return status_tracker_.reports();
}

}  // namespace cc::agent

#include "client/agent/content_trial.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <utility>

#include <fmt/format.h>

#include "client/agent/logger.h"

namespace cc::agent {
namespace {

constexpr int kEndedBySignal = 128;
// A person or a service manager sends these.
constexpr std::array kSignalsFromOutside{SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};

}  // namespace

ContentTrial::ContentTrial(std::vector<std::string> names, LastCopy copy, std::optional<Content> last_good)
    : names_(std::move(names)),
      copy_(std::move(copy)),
      running_(std::move(last_good)),
      proven_(running_),
      stage_(running_ ? Stage::proven : Stage::on_trial) {}

void ContentTrial::offer(Configs configs, Result<Environment> variables) {
  newest_ = std::move(configs);
  if (!variables) {
    invalid_ = std::move(variables).error();
    return;
  }
  invalid_.reset();
  next_.reset();
  if (refusal_ && refusal_->variables == *variables) return;
  refusal_.reset();
  if (!running_ || running_->variables != *variables) {
    next_ = Content{.configs = newest_, .variables = *std::move(variables)};
    return;
  }
  running_->configs = newest_;
  if (stage_ == Stage::proven) save_as_proven();
}

const ContentTrial::Environment& ContentTrial::begin(Mono now) {
  if (stage_ != Stage::on_trial || (next_ && !fallback_)) fallback_ = running_;
  if (next_) running_ = std::exchange(next_, std::nullopt);
  stage_ = Stage::on_trial;
  begun_ = now;
  ++beginnings_;
  return running_->variables;
}

std::optional<Mono> ContentTrial::passes_at() const {
  if (stage_ == Stage::proven) return std::nullopt;
  return begun_ + (stage_ == Stage::good ? kSuspectFor : kGoodAfter);
}

void ContentTrial::pass() {
  stage_ = stage_ == Stage::on_trial && proven_ ? Stage::good : Stage::proven;
  if (stage_ == Stage::proven) save_as_proven();
}

void ContentTrial::save_as_proven() {
  proven_ = running_;
  save_or_warn(copy_, running_->configs);
}

const std::optional<ContentTrial::Content>& ContentTrial::way_back() const {
  return proven_ && fallback_ && fallback_->variables == running_->variables ? proven_ : fallback_;
}

bool ContentTrial::is_suspect(int status, Mono now) const {
  if (std::ranges::count(kSignalsFromOutside, status - kEndedBySignal) != 0) return false;
  const std::optional<Content>& earlier = way_back();
  if (earlier && earlier->variables == running_->variables) return false;
  if (stage_ != Stage::on_trial)
    return earlier && now < begun_ + kSuspectFor && status != 0 && status != kEndedBySignal + SIGKILL;
  // A short job that has succeeded must not run a second time.
  return status != 0 || beginnings_ > 1;
}

bool ContentTrial::end(int status, Mono now) {
  if (!is_suspect(status, now)) return false;
  const double seconds = std::chrono::duration<double>(now - begun_).count();
  std::string reason =
      fmt::format("the program ended with status {}, {:.1f} s after it got this content", status, seconds);
  log.error("the configs are refused", {{"reason", reason}, {"revision", running_->configs.position.revision}});
  if (!next_ && !refusal_) refusal_ = Refusal{.variables = running_->variables, .reason = std::move(reason)};
  running_ = way_back();
  fallback_ = running_;
  // The first good content was saved early.
  if (std::exchange(stage_, Stage::on_trial) == Stage::proven) save_as_proven();
  return running_ || next_;
}

std::vector<ConfigReport> ContentTrial::reports() {
  const std::string output = "program";
  Outcome outcome{.state = next_ || stage_ == Stage::on_trial ? Progress::applying : Progress::applied};
  if (refusal_) outcome = {.state = Progress::refused, .reason = refusal_->reason};
  if (invalid_)
    outcome = {.state = Progress::refused, .reason = "cannot make the variables", .details = invalid_->message};
  // The difference from the content that stays in use is blamed.
  if (outcome.state == Progress::refused && running_) outcomes_.set(output, names_, running_->configs, {});
  outcomes_.set(output, names_, newest_, outcome);
  return outcomes_.reports();
}

}  // namespace cc::agent

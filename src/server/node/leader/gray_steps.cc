#include "server/node/leader/gray_steps.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/crypto/crypto.h"
#include "server/node/leader/wait_for_log.h"
#include "server/node/logger.h"

namespace cc::node {
namespace {

constexpr std::chrono::milliseconds kLookForSteps{500};
constexpr std::chrono::seconds kAskGuardEvery{10};
constexpr std::chrono::seconds kNewEnough{2};  // maximum age of a guard's response when a step is due
constexpr std::chrono::seconds kTryAgainAfter{10}, kTimeoutWithSteps{10};
constexpr std::size_t kMaxQuestions = 50;  // at the same time; each has a thread

// The same for all gray releases that change together.
std::string id_of(const GrayRelease& release) {
  const std::uint64_t group = release.rule.change_request;
  return (group == 0 ? release.key : std::to_string(group)) + '\n' + release.name;
}

void put_key(const GrayRelease& release, log::Key& key) {
  const KeyParts parts = parts_of(release.key);
  key.set_environment(std::string(parts.environment));
  key.set_application(std::string(parts.application));
  key.set_cluster(std::string(parts.cluster));
  key.set_name(std::string(parts.name));
}

// Whether the state refuses the command. Outages are not recorded in the state.
bool is_refusal(const Error& error) {
  return error.code != Code::unavailable && error.code != Code::timeout;
}

}  // namespace

GrayStepper::GrayStepper(const GrayStepping& of, const std::stop_token& stop) : of_(of), stop_(stop) {}

void GrayStepper::run_once() {
  const auto all = of_.queries.gray_releases_with_steps();
  if (!all) return;  // the state is being replaced or cannot be read, which is reported elsewhere
  std::set<std::string> ids;
  std::vector<const GrayRelease*> to_ask;
  for (const GrayRelease& release : *all) {
    if (stop_.stop_requested()) return;
    if (ids.insert(id_of(release)).second && !update(release)) to_ask.push_back(&release);
  }
  std::erase_if(watched_, [&](const auto& each) { return !ids.contains(each.first); });
  std::erase_if(questions_, [&](const auto& each) { return !ids.contains(each.first) && has_answer(each.second); });
  ask_guards(std::move(to_ask));
}

void GrayStepper::wait_for_guards() const {
  for (const auto& [id, question] : questions_)
    question.answer.wait();
}

bool GrayStepper::update(const GrayRelease& release) {
  Watched& watched = watched_[id_of(release)];
  if (watched.revision != release.revision || watched.due != release.due)
    watched = {.revision = release.revision, .due = release.due};
  const Mono now = of_.clock.now();
  const bool tries = release.due <= of_.clock.wall() && (!watched.tried || now - *watched.tried >= kTryAgainAfter);
  if (release.steps.has_guard()) {
    take_answer(release, watched);
    if (!watched.asked || now - *watched.asked >= (tries ? kNewEnough : kAskGuardEvery)) return false;
  } else {
    watched.is_good = true;
  }
  if (tries && watched.is_good) take_step(release, watched);
  store_problem(release, watched);
  return true;
}

void GrayStepper::store_problem(const GrayRelease& release, Watched& watched) {
  const bool of_guard = !watched.guard_problem.empty();
  const std::string& problem = of_guard ? watched.guard_problem : watched.step_problem;
  if (release.problem == problem) return;
  const std::string cause = of_guard ? "guard" : "checks";
  const bool is_news = !problem.empty() && !watched.reported.contains(cause);
  const auto stored = step(release, {.wait = true, .problem = problem, .waits_for = is_news ? cause : ""});
  if (stored && is_news) watched.reported.insert(cause);
}

void GrayStepper::ask_guards(std::vector<const GrayRelease*> releases) {
  // If there are too many, those that have waited for the longest time are the first.
  std::ranges::sort(releases, {}, [&](const GrayRelease* release) { return watched_.at(id_of(*release)).asked; });
  for (const GrayRelease* const release : releases) {
    if (questions_.size() >= kMaxQuestions) return;
    std::string id = id_of(*release);
    if (questions_.contains(id)) continue;  // the guard has not responded yet
    auto answer = std::async(std::launch::async, [this, asked_for = *release] { return of_.ask_guard(asked_for); });
    questions_.emplace(std::move(id), Question{.revision = release->revision, .answer = std::move(answer)});
  }
}

void GrayStepper::take_answer(const GrayRelease& release, Watched& watched) {
  const auto question = questions_.find(id_of(release));
  if (question == questions_.end() || !has_answer(question->second)) return;
  const Result<Verdict> verdict = question->second.answer.get();
  const bool is_current = question->second.revision == release.revision;
  questions_.erase(question);
  if (is_current) act_on(verdict, release, watched);
}

void GrayStepper::act_on(const Result<Verdict>& verdict, const GrayRelease& release, Watched& watched) {
  watched.asked = of_.clock.now();
  watched.is_good = verdict && !verdict->bad;
  watched.guard_problem =
      verdict ? "" : fmt::format("waiting: no valid response from the guard: {}", verdict.error().message);
  if (!verdict || !verdict->bad) return;
  kLog.warn("the next step of a gray release is blocked",
            {{"key", release.key}, {"name", release.name}, {"reason", verdict->reason}});
  if (release.steps.abandon) {
    static_cast<void>(end(release, false, verdict->reason));
  } else {
    static_cast<void>(step(release, {.hold = true, .problem = verdict->reason}));
  }
}

void GrayStepper::take_step(const GrayRelease& release, Watched& watched) {
  const auto done = advance(release);
  watched.tried = of_.clock.now();
  if (done) {
    watched.step_problem = release.problem;  // the step has cleared it
  } else if (is_refusal(done.error())) {
    watched.step_problem = done.error().message;
  }
}

Result<> GrayStepper::advance(const GrayRelease& release) {
  const bool was_last = release.steps.shares.empty();
  if (was_last && !release.steps.promote) return step(release, {});  // the guard is no longer asked
  const Result<Revision> schemas = of_.check_step(release);
  if (!schemas && schemas.error().code == Code::permission_denied)
    return step(release, {.hold = true, .problem = schemas.error().message});
  if (!schemas) return fail(Error(schemas.error()));
  return was_last ? end(release, true, "its last step is over", *schemas) : step(release, {.schemas = *schemas});
}

Result<> GrayStepper::step(const GrayRelease& release, const Step& how) {
  log::Command command;
  log::StepGrayRelease& what = *command.mutable_step_gray_release();
  put_key(release, *what.mutable_key());
  what.set_name(release.name);
  what.set_revision(release.revision);
  what.set_hold(how.hold);
  what.set_wait(how.wait);
  what.set_problem(how.problem);
  what.set_waits_for(how.waits_for);
  what.set_schemas(how.schemas);
  return propose_step(std::move(command));
}

Result<> GrayStepper::end(const GrayRelease& release, bool promote, const std::string& reason, Revision schemas) {
  log::Command command;
  log::EndGrayRelease& what = *command.mutable_end_gray_release();
  put_key(release, *what.mutable_key());
  what.set_name(release.name);
  what.mutable_expected()->set_revision(release.revision);
  what.set_promote(promote);
  what.set_reason(reason);
  what.set_schemas(schemas);
  return propose_step(std::move(command));
}

Result<> GrayStepper::propose_step(log::Command command) {
  command.set_request_id(random_id());
  command.set_time_ms(of_.clock.wall().time_since_epoch().count());
  command.set_actor("system");
  std::string bytes = command.SerializeAsString();
  // Checks the command before it is proposed: a freeze time may last for days, and each refused proposal would be a
  // log entry, and some of them an audit record.
  TRYV(of_.queries.check_command(bytes));
  return propose_and_wait(of_.log, std::move(bytes), kTimeoutWithSteps, stop_);
}

void step_gray_releases(const GrayStepping& stepping, const std::stop_token& stop) {
  GrayStepper stepper(stepping, stop);
  for (; !stop.stop_requested(); interruptible_sleep(kLookForSteps, stop))
    stepper.run_once();
}

}  // namespace cc::node

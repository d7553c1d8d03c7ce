#include "server/node/leader/gray_steps.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/crypto/crypto.h"
#include "server/node/leader/wait_for_log.h"
#include "server/node/logger.h"
#include "server/service/checks/public_reason.h"
#include "server/service/configs/command_conversion.h"
#include "store/state/apply/errors.h"

namespace cc::node {
namespace {

constexpr std::chrono::milliseconds kLookForSteps{250};
constexpr std::chrono::seconds kAskForNewsEvery{1};
constexpr std::chrono::seconds kAskGuardEvery{10};
constexpr std::chrono::seconds kNewEnough{2};  // maximum age of a guard's response when a step is due
constexpr std::chrono::seconds kTryAgainAfter{10}, kTimeoutWithSteps{10};
constexpr std::size_t kMaxQuestions = 50;  // at the same time; each has a thread
constexpr std::size_t kMaxRetries = 10;    // with other members, in a first step
// A step that is due shows after the first time what it waits for. After the others it pauses, but not before three
// steps have passed.
constexpr std::chrono::milliseconds kTellAfter{5'000}, kPatience{30'000}, kLongPatience = std::chrono::minutes(15);

// The same for all gray releases that change together.
std::string id_of(const GrayRelease& release) {
  const std::uint64_t group = release.rule.group;
  return (group == 0 ? release.key : std::to_string(group)) + '\n' + release.name;
}

// Whether the state refuses the command. Outages are not recorded in the state.
bool is_refusal(const Error& error) {
  return error.code != Code::unavailable && error.code != Code::timeout;
}

}  // namespace

GrayStepper::GrayStepper(const GrayStepping& of, const std::stop_token& stop) : of_(of), stop_(stop) {}

void GrayStepper::run_once() {
  auto all = of_.queries.all_gray_releases();
  if (!all) return;  // the state is being replaced or cannot be read, which is reported elsewhere
  std::map<std::string, std::vector<GrayRelease>> groups;
  std::map<std::string, std::vector<Revision>> gray_contents;
  for (GrayRelease& release : *all) {
    gray_contents[release.key].push_back(release.content_id);
    groups[id_of(release)].push_back(std::move(release));
  }
  std::vector<const GrayRelease*> to_ask;
  for (const auto& [id, group] : groups) {
    if (stop_.stop_requested()) return;
    const GrayRelease& release = group.front();
    const bool has_steps = release.due != Wall{} && !release.held;
    if (!has_steps) watched_.erase(id);
    if (!has_steps && !has_news(group)) {
      if (release.held) {
        fleets_[id].note_pause();
      } else {
        fleets_.erase(id);
      }
      continue;
    }
    GrayFleet& fleet = fleets_[id];
    fleet.observe(group, {.survey = of_.survey,
                          .clock = of_.clock,
                          .shared_application = of_.shared_application,
                          .gray_contents = gray_contents});
    if (!stop_if_harmful(release, fleet) && has_steps && !update(release, fleet)) to_ask.push_back(&release);
  }
  const auto has_ended = [&](const auto& each) { return !groups.contains(each.first); };
  std::erase_if(watched_, has_ended);
  std::erase_if(fleets_, has_ended);
  std::erase_if(questions_,
                [&](const auto& each) { return !watched_.contains(each.first) && has_answer(each.second); });
  ask_guards(std::move(to_ask));
}

void GrayStepper::wait_for_guards() const {
  for (const auto& [id, question] : questions_)
    question.answer.wait();
}

bool GrayStepper::has_news(const std::vector<GrayRelease>& group) {
  if (!changed_at_ || of_.clock.now() - *changed_at_ >= kAskForNewsEvery) {
    const std::vector<std::string> keys = of_.changed_configs();
    changed_ = {keys.begin(), keys.end()};
    changed_at_ = of_.clock.now();
  }
  return std::ranges::any_of(group, [&](const GrayRelease& each) { return changed_.contains(each.key); });
}

bool GrayStepper::stop_if_harmful(const GrayRelease& release, const GrayFleet& fleet) {
  const auto harm = fleet.harm();
  if (!harm) return false;
  if (release.held && !harm->is_conclusive) return true;
  kLog.warn("a gray release harms its instances, and is stopped",
            {{"key", release.key}, {"name", release.name}, {"reason", harm->summary}});
  if (harm->is_conclusive) {
    static_cast<void>(end(release, false, harm->summary));
  } else {
    static_cast<void>(step(release, {.hold = true,
                                     .problem = harm->summary + ". Anonymous callers, and one application that reads "
                                                                "a shared config, can only pause it"}));
  }
  return true;
}

bool GrayStepper::adjust_members(const GrayRelease& release, const GrayFleet& fleet, Watched& watched) {
  if (!release.steps.goes_on()) return false;
  // Taking it back is a command of its own, because no freeze time or permission may prevent it.
  if (auto remaining = fleet.remaining_members()) return step(release, {.members = std::move(remaining)}).has_value();
  if (watched.tried && of_.clock.now() - *watched.tried < kTryAgainAfter) return false;
  const GraySteps& steps = release.steps;
  const bool has_begun = !release.rule.slots.empty() || !release.rule.members.empty() || !steps.tried.empty();
  if (!has_begun && steps.promote && !release.rule.has_audience() && fleet.is_empty()) {
    take_step(release, watched, "it has no instances", {});
    return watched.step_problem.empty();
  }
  std::vector<std::string> members = fleet.further_members();
  if (members.empty()) return false;
  if (steps.tried.size() >= steps.instances + kMaxRetries) {
    const std::string problem =
        fmt::format("{} instances were tried, and none has run with it for a whole step", steps.tried.size());
    return step(release, {.hold = true, .problem = problem}).has_value();
  }
  members.insert(members.begin(), release.rule.members.begin(), release.rule.members.end());
  take_step(release, watched, "", {.members = std::move(members)});
  return watched.step_problem.empty();
}

bool GrayStepper::update(const GrayRelease& release, const GrayFleet& fleet) {
  Watched& watched = watched_[id_of(release)];
  if (watched.revision != release.revision || watched.due != release.due)
    watched = {.revision = release.revision, .due = release.due};
  if (adjust_members(release, fleet, watched)) return true;
  const Mono now = of_.clock.now();
  const bool is_due = release.due <= of_.clock.wall() && !is_held_up(release, fleet, watched);
  const bool tries = is_due && (!watched.tried || now - *watched.tried >= kTryAgainAfter);
  if (release.steps.has_guard()) {
    take_answer(release, watched);
    if (!watched.asked || now - *watched.asked >= (tries ? kNewEnough : kAskGuardEvery)) return false;
  } else {
    watched.is_good = true;
  }
  if (tries && watched.is_good) {
    if (!release.steps.goes_on()) {
      static_cast<void>(step(release, {}));  // the guard is no longer asked
      return true;
    }
    const char* const over = fleet.is_watched() ? "its last step is over" : "its last step is over; not watched";
    take_step(release, watched, release.steps.shares.empty() ? over : "", {});
  }
  store_problem(release, watched);
  return true;
}

bool GrayStepper::is_held_up(const GrayRelease& release, const GrayFleet& fleet, Watched& watched) {
  const auto obstacle = release.steps.goes_on() ? fleet.obstacle(release.steps.shares.empty()) : std::nullopt;
  if (!obstacle) watched.fleet_problem.clear();
  const bool is_refused = !watched.step_problem.empty() && !watched.is_frozen;
  if (!obstacle && watched.guard_problem.empty() && !is_refused) {
    watched.blocked.reset();
    return false;
  }
  const bool may_take_long = !is_refused && (!obstacle || obstacle->may_take_long);
  const Mono now = of_.clock.now();
  if (!watched.blocked) watched.blocked = now;
  if (may_take_long) watched.excused = now;
  const auto waited = now - *watched.blocked, unexcused = now - std::max(*watched.blocked, watched.excused);
  if (obstacle && waited >= kTellAfter) watched.fleet_problem = "waiting: " + obstacle->text;
  const auto three_steps = 3 * release.steps.every;
  if (waited < std::max(three_steps, kLongPatience) && unexcused < std::max(three_steps, kPatience))
    return obstacle.has_value();
  // Not the refusal itself, which can quote a value: messages carry the reason for a pause.
  const std::string why = is_refused ? "its next step is refused: " + watched.public_step_problem
                          : obstacle ? obstacle->text
                                     : "the guard does not respond";
  static_cast<void>(step(release, {.hold = true, .problem = why}));
  return true;
}

void GrayStepper::store_problem(const GrayRelease& release, Watched& watched) {
  const std::string cause = !watched.guard_problem.empty() ? "guard" : !watched.step_problem.empty() ? "checks" : "";
  const std::string& problem = cause == "guard"    ? watched.guard_problem
                               : cause == "checks" ? watched.step_problem
                                                   : watched.fleet_problem;
  if (release.problem == problem) return;
  const bool is_news = !cause.empty() && !watched.reported.contains(cause);
  const std::string told = cause == "checks" ? "checks: " + watched.public_step_problem : cause;
  const auto stored = step(release, {.wait = true, .problem = problem, .waits_for = is_news ? told : ""});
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

void GrayStepper::take_step(const GrayRelease& release, Watched& watched, const std::string& promotion, Step how) {
  const auto take = [&]() -> Result<> {
    const Result<Revision> schemas = of_.check_step(release);
    if (!schemas && schemas.error().code == Code::permission_denied)
      return step(release, {.hold = true, .problem = schemas.error().message});
    TRY(how.schemas, Result<Revision>(schemas));
    return promotion.empty() ? step(release, how) : end(release, true, promotion, how.schemas);
  };
  const Result<> done = take();
  if (done) {
    watched.step_problem.clear();
  } else if (is_refusal(done.error())) {
    watched.step_problem = done.error().message;
    watched.public_step_problem = service::public_reason(done.error());
    watched.is_frozen = done.error().is<errors::EnvironmentFrozen>();
    watched.tried = of_.clock.now();
  }
}

Result<> GrayStepper::step(const GrayRelease& release, const Step& how) {
  log::Command command;
  log::StepGrayRelease& what = *command.mutable_step_gray_release();
  service::put(ConfigKey::of(parts_of(release.key)), *what.mutable_key());
  what.set_name(release.name);
  what.set_revision(release.revision);
  what.set_hold(how.hold);
  what.set_wait(how.wait);
  what.set_problem(how.problem);
  what.set_waits_for(how.waits_for);
  what.set_schemas(how.schemas);
  if (how.members) what.mutable_members()->mutable_names()->Add(how.members->begin(), how.members->end());
  return propose_step(std::move(command));
}

Result<> GrayStepper::end(const GrayRelease& release, bool promote, const std::string& reason, Revision schemas) {
  log::Command command;
  log::EndGrayRelease& what = *command.mutable_end_gray_release();
  service::put(ConfigKey::of(parts_of(release.key)), *what.mutable_key());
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
  while (!stop.stop_requested()) {
    const Mono began = stepping.clock.now();
    stepper.run_once();
    // Very many instances do not take a whole core.
    const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(stepping.clock.now() - began);
    interruptible_sleep(std::clamp(took, kLookForSteps, 4 * kLookForSteps), stop);
  }
}

}  // namespace cc::node

// Stops gray releases that harm their instances, and takes the steps of the others (docs/users/gray-releases.md). A
// leader's job: the members, the next step and its time are in the state, so that the next leader continues.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "base/clock.h"
#include "model/gray.h"
#include "server/node/leader/gray_fleet.h"
#include "server/node/leader/gray_health_check.h"
#include "store/consensus/log.h"
#include "store/proto/command.pb.h"
#include "store/state/queries/queries.h"

namespace cc::node {

struct GrayStepping {
  consensus::Log& log;
  const state::Queries& queries;
  const Clock& clock;
  // Whether the new content causes problems; an error if the guard does not respond. Called by several threads.
  std::function<Result<Verdict>(const GrayRelease&)> ask_guard;
  // service::check_gray_step(). Blocks.
  std::function<Result<Revision>(const GrayRelease&)> check_step;
  GrayFleet::Survey survey;                                   // service::survey_fleet()
  std::function<std::vector<std::string>()> changed_configs;  // service::survey_changed_configs()
  std::string shared_application{};
};

// Handles all gray releases for one term of a leader. Those that change together (GrayRule::group)
// are handled as one. Not thread-safe.
class GrayStepper {
 public:
  GrayStepper(const GrayStepping& of, const std::stop_token& stop);

  // Asks about the instances, and stops what harms them, or takes the content back from those that are lost.
  //
  // Then it uses the responses of the guards, runs the steps that are due, and promotes after the last one. Then it
  // asks the guards without waiting for them, so that one that does not respond delays only its own gray release. A
  // step that the state would refuse, for example in a freeze time, is not proposed: the refusal is stored once as the
  // problem of the gray release, and the step is retried every 10 seconds. Steps whose author has lost the permission
  // are paused.
  void run_once();
  // Waits until all guards have responded. For tests.
  void wait_for_guards() const;

 private:
  // What this leader remembers about a gray release in addition to the state. Reset when the gray release changes.
  struct Watched {
    Revision revision = 0;          // revision of the gray release
    Wall due{};                     // changes without a revision at the end of the last step
    std::optional<Mono> asked{};    // time of the last response of the guard
    std::optional<Mono> tried{};    // time of the last attempt of a step
    std::optional<Mono> blocked{};  // since when the instances or a silent guard hold up a step that is due
    Mono excused{};                 // when that was last expected to take long
    bool is_frozen = false;         // `step_problem` is a freeze time, which ends by itself
    bool is_good = false;           // the last response of the guard
    std::string guard_problem{}, step_problem{}, fleet_problem{};
    std::string public_step_problem{};  // `step_problem` without values of the config
    std::set<std::string> reported{};  // values of Step::waits_for: a guard that comes and goes is reported once a step
  };
  // A request to a guard.
  struct Question {
    Revision revision = 0;  // of the gray release when the guard was asked
    std::future<Result<Verdict>> answer;
  };
  static bool has_answer(const Question& question) {
    return question.answer.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  }
  struct Step {
    bool hold = false, wait = false;
    std::string problem{};
    std::string waits_for{};  // see log::StepGrayRelease
    Revision schemas = 0;
    std::optional<std::vector<std::string>> members{};  // see log::StepGrayRelease
  };

  // Whether instances have recently got a content of these configs, or refused one.
  bool has_news(const std::vector<GrayRelease>& group);
  // Returns whether the gray release is stopped, or has ended.
  bool stop_if_harmful(const GrayRelease& release, const GrayFleet& fleet);
  // Returns whether it has other members now, or needs none.
  bool adjust_members(const GrayRelease& release, const GrayFleet& fleet, Watched& watched);
  // Returns false if the guard must be asked first.
  bool update(const GrayRelease& release, const GrayFleet& fleet);
  // Returns whether a step that is due must wait. Pauses the steps if it has waited too long.
  bool is_held_up(const GrayRelease& release, const GrayFleet& fleet, Watched& watched);
  void store_problem(const GrayRelease& release, Watched& watched);
  void take_answer(const GrayRelease& release, Watched& watched);
  void act_on(const Result<Verdict>& verdict, const GrayRelease& release, Watched& watched);
  void ask_guards(std::vector<const GrayRelease*> releases);
  // `promotion`: the reason for it, if this is one; otherwise the next step is taken, or `members` are set.
  void take_step(const GrayRelease& release, Watched& watched, const std::string& promotion, Step how);
  Result<> step(const GrayRelease& release, const Step& how);
  Result<> end(const GrayRelease& release, bool promote, const std::string& reason, Revision schemas = 0);
  Result<> propose_step(log::Command command);

  const GrayStepping& of_;
  const std::stop_token& stop_;
  std::map<std::string, Watched> watched_;     // by id_of()
  std::map<std::string, Question> questions_;  // by id_of()
  std::map<std::string, GrayFleet> fleets_;    // by id_of()
  std::set<std::string> changed_;              // GrayStepping::changed_configs
  std::optional<Mono> changed_at_;
};

// Runs until a stop is requested.
void step_gray_releases(const GrayStepping& stepping, const std::stop_token& stop);

}  // namespace cc::node

// Follows the instances of a config, and finds what speaks against a content, by comparing those that got it with those
// that did not, over the same time: docs/decisions/0064-a-bad-config-stops-itself.md. It has no clock and asks nobody.
//
//   witness  an instance that was known before the content existed. Only witnesses give evidence, except that any
//            instance with the application's own access key can refuse
//   exposed  it has had the content since it last started; the others are controls
//   end      it is lost, or one of its processes has crashed. A goodbye is no end
//   exit     its last process has said goodbye. It is prompt if that was within a step of getting the content
//   cohort   the witnesses of one credential. Each is judged alone, so that no other credential can dilute it
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "model/changes/change.h"
#include "model/instance.h"
#include "server/rollout/judge/failure.h"
#include "server/rollout/judge/trial.h"
#include "server/rollout/observe/work_analysis.h"

namespace cc::state {
class Queries;
}

namespace cc::rollout {

// Returns the team of an application, or "" if it has none.
using TeamLookup = std::function<std::string(const std::string& application)>;
// `queries` must outlive the result.
TeamLookup make_team_lookup(const state::Queries& queries);

// How much is known about a program that has a content, the least first. See Evidence, which does not
// count those that have refused it.
enum class EvidenceLevel : unsigned char { refused, unobserved, running, validated, healthy };

// What the programs that have a change say about it, by ClientInstance::program_key().
struct ProgramEvidence {
  std::map<std::string, EvidenceLevel> levels{};
  std::set<std::string> with_unusable_metrics{};
  std::set<std::uint64_t> restart_keys{}, overridden_keys{};  // See ReportedKeys.
};

// One content of one config. Not thread-safe.
class CanaryAnalysis {
 public:
  using Duration = std::chrono::milliseconds;
  // For so long after an instance got a content, its end is held against that content, unless steps are running.
  static constexpr std::chrono::minutes kObservationWindow{2};

  struct Subject {
    Revision content_id = 0;      // ClientInstance::content_id of those that have it
    Revision since_revision = 0;  // the revision that introduced it
    bool is_shared = false;       // the config is one of the shared application
    std::string application{};    // of the config
  };
  struct Round {
    Timestamp now{};  // before the nodes were asked
    Duration observation_window = kObservationWindow;
    std::optional<Duration> step_duration{};  // the duration of a step, if steps are running
    bool is_warming_up = false;  // the nodes may have forgotten since when they know the instances that come now
    bool has_missing_nodes = false;
    bool is_published = false;                     // then each later release counts as the content too
    bool is_deleted = false;                       // the published config, so that its instances may have no content
    RequestCounts stored_past{};                   // see WorkAnalysis::Round
    std::vector<Revision> unpublished_contents{};  // of all changes in progress that edit the config
    std::optional<Experiment> experiment{};        // The change's latest.
    bool withholds_content = false;                // Its suspect is this change.
    bool is_created = false;                       // The change creates the config.
    bool awaits_start = false;                     // Then the failed starts of new instances count too.
  };

  explicit CanaryAnalysis(const Subject& subject) : subject_(subject) {}

  // Takes all instances of the config. Call it every second or more often: the closer, the more exact.
  void observe(std::span<const ClientInstance> instances, const Round& round);

  // Without `find_team`, no application has a team.
  std::vector<Failure> find_failures(const TeamLookup& find_team = {}) const;
  // What the instances of the running experiment have done.
  Trial observe_trial() const;
  // What has happened so far is no evidence any more: a person has decided to go on, or another change is to blame.
  void dismiss_evidence();

  // Adds the programs that run with the content. Each keeps its lowest level.
  void collect_evidence(ProgramEvidence& evidence) const;
  // Whether a process has started with the content, and has kept running.
  bool has_started() const;
  // Whether an instance has served requests or passed a health check with the content.
  bool has_worked() const;
  // Replaces `windows` with those of a credential that has had more requests.
  void collect_requests(std::span<const RequestWindow>& windows) const;
  // Sets `exposed`, by ClientInstance::program_key(), for the programs that run or have had the content. Keeps `true`.
  void collect_exposure(std::map<std::string, bool>& exposed) const;

  // --- for steps ---

  // Whether the audience can select a witness that waits. Otherwise, an end would not be noticed.
  bool is_observable(const AudienceMatcher& audience) const;
  // Whether any witness is polling now.
  bool has_present_witness() const;
  // Whether any instance has the content.
  bool has_exposed_instances() const;
  // Whether all who got it are lost, before any has run with it for a step.
  bool are_all_exposed_lost() const;
  // Whether the losses so far will be a failure, unless controls follow soon. No further instance may get the
  // content.
  bool is_failure_suspected() const;
  // requires: is_observable(), and Round::step_duration was given. `is_last_step`: the next step publishes the change.
  std::optional<StepBlocker> find_blocker(const AudienceMatcher& audience, bool is_last_step) const;
  // The part of find_blocker() that rests on reports alone, and so also holds for clients that do not poll.
  std::optional<StepBlocker> find_work_blocker(bool is_last_step = false) const;
  bool is_work_suspect() const;
  // Whether instances have tried the content, and all of them have exited promptly.
  bool have_all_left() const;
  // If the work of the only instance of a kind in the audience is suspect, returns its name and that of another one.
  std::optional<std::pair<std::string, std::string>> select_second_canary(const AudienceMatcher& audience) const;

  enum class MemberState : unsigned char {
    absent,  // no witness of this config has that name
    healthy,
    lost,  // lost, out of sight, or it does not take the content
  };
  // `selected_at`: when it became a member.
  MemberState member_state(const std::string& name, Timestamp selected_at) const;
  // The best `count` further members, and in the first choice one of each other kind. None if `members` has one that
  // can show whether the content works. The `accused` of an earlier try come last.
  std::vector<std::string> select_members(const AudienceMatcher& audience, std::size_t count,
                                          const std::vector<std::string>& members,
                                          const std::vector<std::string>& tried,
                                          const std::vector<std::string>& accused = {}) const;

 private:
  struct Termination {
    Timestamp at{};
    Duration lifetime{};  // with the content, if it was exposed
    double share = 0;  // of the exposed in its cohort at that time: the chance that an unrelated end hits one of them
    bool is_exposed = false, is_loss = false;
    Timestamp expires_at = Timestamp::max();  // of a control that has gone on without a restart
  };
  struct Track {
    ClientInstance last;  // as the nodes have last described it
    bool is_witness = false;
    std::optional<Duration> loop{};  // the time between its restarts, if it kept restarting before it got the content
    bool is_dismissed = false;       // its refusal
    bool is_listed = true;           // in the last round
    bool is_unseen = false;          // the node that knew most about it does not answer, or has restarted
    bool was_unseen = false;
    bool is_lost = false;       // also if it has left
    std::size_t past_ends = 0;  // before the content
    Timestamp alive{}, started{};
    std::optional<Timestamp> exposed{};       // since when, in this life
    double share = 0;                         // Termination::share, from when it was last alive
    Duration max_lifetime{};                  // with the content
    std::vector<Termination> ends{};          // oldest first
    std::vector<Termination> prompt_exits{};  // oldest first
    Timestamp last_goodbye{}, last_other_exit{};
    bool has_worked = false;  // with the content
  };
  using CohortKey = std::pair<bool, std::string>;  // whether it is anonymous, and its credential if it has only one
  struct Cohort;
  struct Finding;

  Track make_track(const ClientInstance& instance) const;
  void update_track(Track& track, const ClientInstance& instance) const;
  void record_restarts(Track& track, const ClientInstance& instance) const;
  void record_exits(Track& track, const ClientInstance& instance) const;
  void record_silence(Track& track) const;
  void add_termination(Track& track, Timestamp at, bool is_loss) const;
  void detect_outage();
  void discard_common_silences();
  void discard_interrupted_reads();
  void update_shares();
  void admit_successors();
  void observe_work();

  bool is_awaited(const Track& track) const;
  bool has_content(const ClientInstance& instance) const;
  bool has_content(const Track& track) const { return has_content(track.last); }
  bool has_refused(const Track& track) const;
  bool is_silence(const Cohort& cohort) const;
  bool is_unpublished(Revision content_id) const;
  bool has_other_change(const Track& track) const;
  bool has_own_key(const ClientInstance& instance) const;
  bool is_present(const Track& track) const;
  bool reports_without_polling(const Track& track) const;
  bool is_proven(const Cohort& cohort) const;
  Duration half_pace() const;
  bool has_failed_start(const Track& track) const;
  bool follows_content(const Cohort& cohort, const Finding& finding) const;
  bool counts_as_proof(const Track& track) const;
  std::vector<Cohort> cohorts() const;
  // `assumes_worst`: exposed instances that are silent now count as lost.
  std::optional<Finding> evaluate_losses(const Cohort& cohort, bool assumes_worst) const;
  std::optional<Finding> evaluate_crashes(const Cohort& cohort) const;
  std::optional<Finding> evaluate_exits(const Cohort& cohort) const;
  std::optional<Finding> evaluate_work(const Cohort& cohort) const;
  std::vector<const ClientInstance*> find_looping(const Cohort& cohort) const;
  std::vector<Finding> evaluate(const Cohort& cohort) const;
  Failure to_failure(const Cohort& cohort, const Finding& finding) const;

  Subject subject_;
  Round round_{};
  std::optional<Timestamp> started_at_{};  // earlier ends have nothing to do with the content
  Timestamp outage_until_{};
  bool started_during_warmup_ = false;
  bool has_trusted_waiter_ = false;                              // a witness with a credential
  std::map<std::pair<std::string, std::string>, Track> tracks_;  // by ClientInstance::name_or_ip() and sender
  std::map<std::string, Timestamp> first_newcomer_;              // by owner
  std::map<CohortKey, WorkAnalysis> work_;
  std::size_t replaced_ = 0;  // the witnesses that were lost when successors were last admitted
};

}  // namespace cc::rollout

// One simulated change with the default steps, which the real observers and the real judge follow to its end. It stands
// in for the programs, the nodes and the Stepper. Reports come every two seconds, and are one round late.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include "server/rollout/judge/judge.h"
#include "server/rollout/observe/fleet.h"
#include "server/service/instances/process_table.h"

namespace cc::rollout {

// Unlike the distributions of the standard library, these give the same numbers everywhere.
class Random {
 public:
  explicit Random(std::uint64_t seed) : engine_(seed) {}
  double uniform(double low = 0, double high = 1) {
    return low + (high - low) * std::ldexp(static_cast<double>(engine_() >> 11), -53);
  }
  double log_uniform(double low, double high) { return low * std::pow(high / low, uniform()); }
  std::size_t pick(std::size_t count) { return engine_() % count; }
  std::uint64_t poisson(double mean) {
    if (mean > 30) {
      const double normal = (uniform() + uniform() + uniform() - 1.5) * 2;
      return static_cast<std::uint64_t>(std::max(0.0, std::round(mean + std::sqrt(mean) * normal)));
    }
    std::uint64_t count = 0;
    double p = std::exp(-mean), rest = uniform() - p;
    while (rest > 0 && p > 0) {
      p *= mean / static_cast<double>(++count);
      rest -= p;
    }
    return count;
  }

 private:
  std::mt19937_64 engine_;
};

// What the change does to an instance that has it.
enum class Harm : unsigned char { none, all_fail, some_fail, slow, declines, late_failures, crash };
// What happens beside it.
enum class Trouble : unsigned char {
  none,
  outage,
  stall,
  buggy_deployment,
  crashing_deployment,
  bad_host,
  abusive_client
};

struct Outcome {
  ChangeState state = ChangeState::published;
  double seconds = 0;  // Since the first instance got the change.
};

class SimulatedRollout {
 public:
  SimulatedRollout(Random& random, std::size_t size, Harm harm, Trouble trouble)
      : random_(random),
        harm_(harm),
        trouble_(trouble),
        rate_(random.log_uniform(0.2, 200)),
        failing_(random.log_uniform(1e-4, 0.03)),
        harm_share_(harm == Harm::some_fail ? random.log_uniform(0.2, 0.8) : 1),
        harm_delay_(harm == Harm::late_failures ? random.uniform(180, 480) : 0),
        trouble_begin_(random.uniform(-60, harm == Harm::none ? 800 : harm_delay_ + 60)),
        trouble_end_(trouble_begin_ + random.log_uniform(10, 1200)),
        trouble_share_(random.uniform() < 0.5 ? 1 : random.log_uniform(0.1, 1)),
        victim_(random.pick(std::min<std::size_t>(size, 3))),
        is_spread_(random.uniform() < 0.5) {
    const double deployment = random.uniform(60, 600);
    const bool deploys = trouble == Trouble::buggy_deployment || trouble == Trouble::crashing_deployment;
    for (std::size_t i = 0; i < size; ++i) {
      // A deployment stops once a quarter of its instances crash.
      const bool is_replaced = deploys && (trouble == Trouble::buggy_deployment || i <= size / 4);
      const std::string name = "shop-" + std::to_string(i);
      programs_.push_back(
          {.instance = {.config_address = kAddress,
                        .name = name,
                        .identity = make_instance_identity(name, "", ""),
                        .principal_name = "key:shop",
                        .access_key_application = "shop",
                        .content_id = kOld,
                        .received_at = at(-3600),
                        .first_seen_revision = kOld,
                        .first_seen_at = at(-3600 + static_cast<double>(i)),
                        .is_watcher = true,
                        .max_poll_gap = std::chrono::seconds(5),
                        .reported_state = ReportedApplyState::applied},
           .rate = rate_ * random.log_uniform(0.33, 3),
           .failing = failing_ * random.log_uniform(0.33, 3),
           .replaced_at = is_replaced ? trouble_begin_ + deployment * static_cast<double>(i) / static_cast<double>(size)
                                      : kNever});
    }
    for (time_ = -300; time_ < 0; time_ += 10)
      run_programs(10);
  }

  Outcome run() {
    for (time_ = 0; !has_ended(change_.state) || change_.is_baking(); time_ += kRound) {
      Fleet::Survey survey{.time = at(time_), .unpublished_contents = {{kAddress, {}}}};
      if (is_in_progress(change_.state)) survey.unpublished_contents[kAddress] = {kNew};
      std::vector<ClientInstance>& instances = survey.instances[kAddress].instances;
      for (const Program& program : programs_) {
        instances.push_back(program.instance);
        service::describe_processes(program.table, {}, survey.time, instances.back());
      }
      fleet_.observe(change_, survey);
      act(judge(make_case()));
      if (change_.state == ChangeState::paused) break;
      run_programs(kRound);
    }
    return {change_.state, time_ - first_exposure_};
  }

 private:
  static constexpr Revision kOld = 1, kNew = 10;
  static constexpr double kRound = 2, kNever = 1e9;
  static constexpr const char* kAddress = "prod/shop/default/a.yaml";

  struct Program {
    ClientInstance instance;
    double rate = 0, failing = 0, replaced_at = kNever;
    service::ProcessTable table{};
    ProcessReport report{.id = "0", .says_goodbye = true, .requests = RequestCounts()};
    double exposed_at = kNever, started_at = -3600, restart_at = kNever, burst_until = -kNever, burst_share = 0;
    int crash_count = 0;
    bool is_new_version = false, is_waiting = false;
  };

  static Timestamp at(double seconds) {
    return Timestamp(std::chrono::hours(1000)) + std::chrono::milliseconds(std::llround(1000 * seconds));
  }

  void run_programs(double seconds) {
    const AudienceMatcher audience(change_.audience);
    const Experiment* const experiment = change_.find_running_experiment();
    for (Program& program : programs_) {
      const bool is_withheld =
          experiment != nullptr && std::ranges::count(experiment->withheld, program.instance.name) != 0;
      run_program(program, !is_withheld && (change_.is_baking() || audience.matches(program.instance.identity)),
                  seconds);
    }
  }

  void run_program(Program& program, bool gets_change, double seconds) {
    const bool is_reverted = trouble_ == Trouble::crashing_deployment && time_ > trouble_end_ + 120;
    if (const bool is_new = time_ >= program.replaced_at && !is_reverted; is_new != program.is_new_version) {
      program.is_new_version = is_new;
      end_process(program, true);
      program.restart_at = time_ + 4;
    }
    if (time_ >= program.restart_at) {
      program.restart_at = kNever;
      program.started_at = time_;
      program.report = {.id = std::to_string(time_), .says_goodbye = true, .requests = RequestCounts()};
      program.instance.last_unconditional_read_at = at(time_);
      program.table.record(program.report, true, true, at(time_));
    }
    if (program.restart_at != kNever) return;
    if (gets_change != (program.instance.content_id == kNew)) {
      program.instance.content_id = gets_change ? kNew : kOld;
      program.instance.received_at = at(time_);
      program.exposed_at = gets_change ? time_ : kNever;
      first_exposure_ = std::min(first_exposure_, time_);
    }
    serve(program, seconds);
    report(program, time_ + seconds - 0.3);
    if ((harm_ == Harm::crash && gets_change) || (trouble_ == Trouble::crashing_deployment && program.is_new_version)) {
      end_process(program, false);
      program.restart_at = time_ + seconds + std::min(300, 10 * (1 << std::min(program.crash_count++, 6)) - 10);
    }
  }

  void serve(Program& program, double seconds) {
    if (random_.uniform() < seconds / 3600) {
      program.burst_until = time_ - 5 * std::log(random_.uniform());
      program.burst_share = random_.log_uniform(0.05, 1);
    }
    const double harm = time_ >= program.exposed_at + harm_delay_ ? harm_share_ : 0;
    const bool is_victim = &program == &programs_[victim_];
    const double passing = time_ >= trouble_begin_ && time_ < trouble_end_ ? trouble_share_ : 0;
    double failing = program.failing + (time_ < program.burst_until ? program.burst_share : 0), declining = 0.02;
    double slow = 0.005 + (program.started_at > -3600 && time_ - program.started_at < 30 ? 0.5 : 0);
    (harm_ == Harm::slow ? slow : harm_ == Harm::declines ? declining : failing) += harm_ == Harm::none ? 0 : harm;
    if (trouble_ == Trouble::outage) failing += passing;
    if (trouble_ == Trouble::stall) slow += passing;
    if (trouble_ == Trouble::buggy_deployment && program.is_new_version) failing += 0.4 * trouble_share_;
    if (trouble_ == Trouble::bad_host && is_victim && time_ >= trouble_begin_) failing += trouble_share_;
    if (trouble_ == Trouble::abusive_client && (is_spread_ || is_victim))
      (victim_ == 1 ? failing : declining) += 0.6 * passing;
    failing = std::min(failing, 1.0);
    declining = std::min(declining, 1 - failing);
    const double mean = seconds * program.rate;
    const std::uint64_t failed = random_.poisson(mean * failing), declined = random_.poisson(mean * declining),
                        completed = failed + declined + random_.poisson(mean * (1 - failing - declining)),
                        late = slow >= 1 ? completed
                                         : std::min(completed, random_.poisson(static_cast<double>(completed) * slow));
    RequestCounts& counts = *program.report.requests;
    counts = {counts.completed + completed, counts.failed + failed, counts.slow + late, counts.declined + declined,
              counts.duration_ms + 50 * completed + 1500 * late};
  }

  static void report(Program& program, double time) {
    const std::uint64_t id = service::hash_process_id(program.report.id);
    program.table.end_wait(id, at(time));
    program.table.record(program.report, true, true, at(time));
    program.table.begin_wait(id);
    program.instance.is_waiting = true;
    program.instance.last_seen_at = program.instance.last_alive_at = at(time);
  }

  void end_process(Program& program, bool says_goodbye) {
    if (!std::exchange(program.instance.is_waiting, false)) return;
    program.report.is_goodbye = says_goodbye;
    if (says_goodbye) program.table.record(program.report, true, true, at(time_));
    program.table.end_wait(service::hash_process_id(program.report.id), program.instance.last_alive_at);
    program.instance.last_disconnect_at = program.instance.last_alive_at;
  }

  Case make_case() {
    change_.evidence->add_requests(fleet_.requests());
    Case facts{.change = change_,
               .now = at(time_),
               .evidence = *change_.evidence,
               .failure = select_strongest(fleet_.find_failures({})),
               .is_work_suspect = fleet_.is_work_suspect()};
    if (const auto canaries = fleet_.select_second_canary()) facts.second_canary = canaries->second;
    if (change_.find_running_experiment() != nullptr) facts.trial = fleet_.observe_trial();
    if (!facts.failure) quiet_at_ = time_;
    facts.failing_for = at(time_) - at(quiet_at_);
    return facts;
  }

  void act(const Verdict& verdict) {
    using enum Verdict::Action;
    if (verdict.experiment) change_.evidence->experiment = verdict.experiment;
    if (verdict.action == stop) change_.state = ChangeState::stopped;
    if (verdict.action == pause) change_.state = ChangeState::paused;
    if (verdict.action == roll_back) change_.state = ChangeState::rolled_back;
    if (verdict.action == alert) change_.stop = verdict.failure.stop;
    if (verdict.action == add_canary) {
      const auto [first, second] = fleet_.select_second_canary().value();
      set_members({first, second});
    }
    if ((verdict.action == proceed || verdict.action == hold) && !verdict.experiment) take_step(verdict);
  }

  void take_step(const Verdict& verdict) {
    const bool is_held = verdict.action == Verdict::Action::hold, is_due = at(time_) >= change_.step_due_at;
    if (change_.is_baking()) {
      if (is_due && !is_held) change_.step_due_at = {};
      return;
    }
    if (const auto remaining = is_held ? std::nullopt : fleet_.remaining_members()) return set_members(*remaining);
    if (auto members = is_held ? std::vector<std::string>() : fleet_.select_extra_members({}); !members.empty()) {
      members.insert(members.end(), change_.audience.members.begin(), change_.audience.members.end());
      return set_members(members);
    }
    if (!is_due) return;
    const std::uint32_t share = change_.steps->next_share(change_.audience.share());
    if (const auto blocker = is_held ? verdict.blocker : fleet_.find_blocker(share == 0)) {
      if (blocker->patience != StepBlocker::Patience::none) excused_at_ = time_;
      if (at(time_) > std::max(change_.step_due_at, at(excused_at_)) + std::chrono::minutes(3) ||
          at(time_) > change_.step_due_at + std::chrono::minutes(30))
        change_.state = ChangeState::paused;
      return;
    }
    change_.updated_at = at(time_);
    change_.step_due_at = at(time_) + (share == 0 ? change_.steps->required_bake_time() : change_.steps->interval);
    if (share == 0) {
      change_.state = ChangeState::published;
    } else {
      allocate_slots(change_.audience, share, {}).value();
    }
  }

  void set_members(const std::vector<std::string>& names) {
    for (const std::string& member : change_.audience.members) {
      if (std::ranges::count(names, member) == 0) change_.tried_members.push_back(member);
    }
    change_.audience.slots.clear();
    change_.audience.members = names;
    change_.step_due_at = at(time_) + change_.steps->interval;
  }

  Random& random_;
  const Harm harm_;
  const Trouble trouble_;
  const double rate_, failing_, harm_share_, harm_delay_, trouble_begin_, trouble_end_, trouble_share_;
  const std::size_t victim_;  // The oldest instance is the first canary, so this is often one.
  const bool is_spread_;
  std::vector<Program> programs_;
  double time_ = 0, first_exposure_ = kNever, quiet_at_ = 0, excused_at_ = 0;
  Change change_{.number = 1,
                 .environment = "prod",
                 .application = "shop",
                 .state = ChangeState::rolling_out,
                 .updated_at = at(0),
                 .start_revision = kNew,
                 .audience = {.seed = std::to_string(random_.pick(1000))},
                 .steps = Steps::defaults(),
                 .step_due_at = at(60),
                 .evidence = Evidence(),
                 .edits = {{.address = ConfigAddress::parse(kAddress).value(), .base_release = 1, .content_id = kNew}}};
  Fleet fleet_;
};

}  // namespace cc::rollout

#include "operations/drill/drill.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "operations/drill/alerts.h"
#include "operations/drill/clients.h"
#include "operations/drill/errors.h"

namespace cc::drill {
namespace {

using namespace std::chrono_literals;

constexpr auto kPollInterval = 500ms;

constexpr const char* kCachePrimaries = R"(redis_instance_info{job="redis",role="master"})";
constexpr const char* kLeaders = R"(config_center_raft_role{job="config-center",role="leader"} == 1)";

std::unexpected<Error> interruption() {
  return fail(errors::DrillInterrupted{});
}

// Calls `attempt` until it succeeds. Otherwise returns its last error.
Result<> retry(Target& target, const Listener& listener, const Deadline& until,
               const std::function<Result<>()>& attempt) {
  while (true) {
    Result<> done = attempt();
    // Repeated logins with a wrong password would block the address.
    if (done || until.passed() || done.error().code == Code::unauthenticated) return done;
    if (listener.interrupted()) return interruption();
    target.pause(kPollInterval);
  }
}

class Runner {
 public:
  Runner(Target& target, Alerts& alerts, Clients& clients, const Listener& listener, const Clock& clock)
      : target_(target),
        access_(target.access()),
        alerts_(alerts),
        clients_(clients),
        listener_(listener),
        clock_(clock) {}

  Result<> wait_until_well(const std::function<Result<std::vector<Alert>>()>& active) {
    clients_.mark();
    return within(access_.timeout, [&]() -> Result<> {
      TRY(const std::vector<Alert> alerts, active());
      if (const auto found = std::ranges::find_if(alerts, means_unhealthy); found != alerts.end())
        return fail(errors::DrillAlertActive{.alert = found->text()});
      // After a failover, the old primary starts as a primary, until the Sentinels make it a replica.
      TRY(const auto primaries, alerts_.hosts_with(kCachePrimaries));
      if (primaries.size() > 1) return fail(errors::DrillSeveralPrimaries{});
      TRYV(clients_.check_entry_points());
      TRYV(clients_.check_delivery(access_.parts.archive, access_.parts.edge_copy));
      return target_.check();
    });
  }

  Result<FaultReport> run(const std::string& name) {
    TRY(const Fault fault, find_fault(name));
    TRYV(within(access_.timeout, [&]() -> Result<> {
      TRY(before_, alerts_.active());
      return {};
    }));
    if (listener_.interrupted()) return interruption();
    Observation seen;
    clients_.take_figures();
    listener_.breaking(fault);
    const Result<> injected = inject(fault);
    began_ = clock_.now();
    seen.broken = clock_.wall();
    if (injected) hold(fault, seen);
    listener_.repairing(fault);
    const Mono repair_began = clock_.now();
    seen.repaired = clock_.wall();
    Result<> well = target_.repair(fault);
    if (well && injected) well = wait_until_well([&] { return observe(seen); });
    if (well && !injected) return fail(injected.error());
    if (well && listener_.interrupted()) return interruption();
    if (!injected || listener_.interrupted()) return fail(std::move(well).error());
    if (well) {
      seen.well_after = since(repair_began);
    } else {
      seen.error = well.error();
    }
    seen.ended = clock_.wall();
    seen.clients = clients_.take_figures();
    return FaultReport{.fault = fault, .seen = seen, .problems = judge(fault, seen)};
  }

 private:
  Result<> within(std::chrono::milliseconds time, const std::function<Result<>()>& attempt) {
    return retry(target_, listener_, {clock_, clock_.now() + time}, attempt);
  }

  std::chrono::milliseconds since(Mono time) const {
    return std::chrono::duration_cast<std::chrono::milliseconds>(clock_.now() - time);
  }

  // The hosts of a fault depend on which node is the leader now.
  Result<Fault> find_fault(const std::string& name) {
    std::string leader;
    TRYV(within(access_.timeout, [&]() -> Result<> {
      TRY(const auto leaders, alerts_.hosts_with(kLeaders));
      if (leaders.size() != 1 || !access_.node_ids.contains(leaders.front())) return fail(errors::DrillNoLeader{});
      leader = leaders.front();
      return {};
    }));
    TRY(std::vector<Fault> found, choose(faults_of(access_.parts, leader), {name}, true));
    return std::move(found.front());
  }

  Result<> inject(const Fault& fault) {
    TRYV(target_.inject(fault));
    if (!fault.as_leader) return {};
    return within(access_.timeout, [&] { return clients_.make_leader(access_.node_ids.at(fault.hosts.front())); });
  }

  // Returns the active alerts, and records those that have begun to fire.
  Result<std::vector<Alert>> observe(Observation& seen) {
    TRY(std::vector<Alert> active, alerts_.active());
    for (const Alert& alert : active) {
      // An alert that means an unhealthy part was at most pending for a moment before the fault.
      const auto is_same = [&](const Alert& other) { return alert.is_same(other); };
      if (!alert.firing || (!means_unhealthy(alert) && std::ranges::any_of(before_, is_same))) continue;
      auto known = std::ranges::find_if(seen.alerts, is_same, &FiredAlert::alert);
      if (known != seen.alerts.end() && (known->alert.delivered || !alert.delivered)) continue;
      if (known == seen.alerts.end()) known = seen.alerts.emplace(seen.alerts.end());
      *known = {.alert = alert, .after = since(began_)};
      if (alert.delivered) listener_.alert(*known);
    }
    return active;
  }

  // Keeps the fault until its alerts have arrived, and a change has reached all parts that still work.
  void hold(const Fault& fault, Observation& seen) {
    clients_.mark();
    Result<> delivered;
    const auto is_complete = [&]() -> Result<> {
      if (!fault.outage) {
        delivered = clients_.check_delivery(access_.parts.archive && !fault.stops_archive,
                                            access_.parts.edge_copy && !fault.stops_edge_copy);
      }
      TRYV(observe(seen));
      return has_required_alerts(fault, seen.alerts) ? delivered : fail(Code::timeout, "");
    };
    const bool complete =
        within(fault.delay + alerts_.longest_wait(fault.required) + access_.timeout, is_complete).has_value();
    if (!delivered) seen.stalled = delivered.error();
    // A wrong alert with the same waiting time can be one scrape later than the required ones.
    const Deadline until(clock_, clock_.now() + access_.interval);
    while (complete && !until.passed() && !listener_.interrupted()) {
      target_.pause(kPollInterval);
      std::ignore = observe(seen);
    }
  }

  Target& target_;
  const Access& access_;
  Alerts& alerts_;
  Clients& clients_;
  const Listener& listener_;
  const Clock& clock_;
  std::vector<Alert> before_;  // active before the current fault
  Mono began_{};               // of the current fault
};

Result<> refuse_unless(const Result<>& well) {
  if (well || well.error().is<errors::DrillInterrupted>()) return well;
  return fail(errors::DrillInstallationUnhealthy{.cause = well.error()});
}

}  // namespace

bool Report::passed() const {
  return ended && not_run.empty() &&
         std::ranges::all_of(faults, [](const FaultReport& each) { return each.problems.empty(); });
}

Result<Report> run_drill(Target& target, const std::vector<Fault>& faults, const Listener& listener,
                         const Clock& clock) {
  const Access& access = target.access();
  const Deadline started(clock, clock.now() + access.startup);
  TRYV(refuse_unless(retry(target, listener, started, [&] { return target.check(); })));
  TRY(Alerts alerts, Alerts::open(access.monitoring));
  std::unique_ptr<Clients> clients;
  TRYV(retry(target, listener, started, [&]() -> Result<> {
    TRY(clients, Clients::start(access.clients, std::ranges::any_of(faults, &Fault::as_leader), clock));
    return {};
  }));
  Runner runner(target, alerts, *clients, listener, clock);
  TRYV(refuse_unless(runner.wait_until_well([&] { return alerts.active(); })));
  Report report;
  for (const Fault& fault : faults) {
    Result<FaultReport> one = runner.run(fault.name);
    if (!one) {
      report.ended = fail(std::move(one).error());
      break;
    }
    listener.judged(report.faults.emplace_back(*std::move(one)));
    if (!report.faults.back().seen.well_after) break;
  }
  for (std::size_t at = report.faults.size(); at < faults.size(); ++at)
    report.not_run.push_back(faults[at].name);
  return report;
}

}  // namespace cc::drill

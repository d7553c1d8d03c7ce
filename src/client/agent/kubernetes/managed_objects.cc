#include "client/agent/kubernetes/managed_objects.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "client/agent/kubernetes/errors.h"
#include "client/agent/kubernetes/pod_template.h"
#include "client/agent/logger.h"

namespace cc::agent {
namespace {

namespace json = boost::json;
using RolloutPhase = WorkloadStatus::Phase;

// Changes that follow each other start one rollout.
constexpr std::chrono::seconds kQuietTime{3}, kLongestQuietWait{30};
constexpr std::chrono::seconds kRolloutPoll{2};
// A pod without a readiness probe is available at once, also if it ends a moment later.
constexpr std::chrono::seconds kStableFor{5};

// What may succeed without a person is no refusal: that would stop a gray release.
Outcome outcome_of_problem(const Resource& resource, const Error& error) {
  const bool may_pass =
      error.is<errors::KubernetesNoResponse>() || error.is<errors::KubernetesObjectNewer>() ||
      error.is<errors::KubernetesObjectOfOtherTimeline>() || error.is<errors::KubernetesRestartWaits>() ||
      (error.is<errors::KubernetesRefused>() &&
       (is_temporary(error) || error.code == Code::already_exists || error.code == Code::unauthenticated));
  return {.state = may_pass ? Progress::applying : Progress::refused,
          .reason = fmt::format("cannot update {}", resource.text()),
          .details = error.message,
          .keeps_old_content = !error.is<errors::KubernetesOtherWriter>()};
}

Outcome outcome_of_writing(const ManagedObject& object, const Result<>& problem) {
  if (object.invalid()) return outcome_of_problem(object.resource(), *object.invalid());
  return problem ? Outcome{} : outcome_of_problem(object.resource(), problem.error());
}

}  // namespace

ManagedObjects::ManagedObjects(const AgentSettings& settings, std::chrono::milliseconds suspect_for)
    : suspect_for_(suspect_for) {
  for (const ObjectSettings& each : settings.objects) {
    for (const Resource& workload : each.restart)
      workloads_[workload].objects.push_back(objects_.size());
    objects_.push_back({.managed = ManagedObject(each, settings)});
  }
}

void ManagedObjects::render(const Configs& configs, bool changed) {
  const Mono now = mono_now();
  bool must_wait = false;
  for (Object& each : objects_) {
    ManagedObject& object = each.managed;
    const bool differs = (changed || object.invalid()) && object.render(configs);
    if (object.settings().restart.empty()) object.want_next();
    if (differs && object.has_next()) last_change_ = now;
    must_wait |= object.has_next() && !object.is_next_good();  // a rollback goes at once
  }
  if (!first_change_) first_change_ = now;
  if (must_wait && now < std::min(last_change_ + kQuietTime, *first_change_ + kLongestQuietWait)) return;
  first_change_.reset();
  for (Object& each : objects_)
    each.managed.want_next();
}

void ManagedObjects::read_all(KubernetesApi& api) {
  for (Object& each : objects_)
    each.problem = each.managed.has_content() ? each.managed.read(api) : Result<>();
  for (auto& [name, workload] : workloads_) {
    auto live = api.get(name);
    workload.live = live ? std::move(*live) : json::value();
    workload.problem = {};
    if (!live && live.error().code != Code::not_found) workload.problem = fail(std::move(live).error());
    if (member_at(workload.live, {"spec", "workloadRef"}) != nullptr)
      workload.problem = fail(errors::KubernetesRolloutWithoutTemplate{.object = name.text()});
  }
  // An object that could not be read has no known checksum.
  const auto has_changed_since = [&](const FailedRollout& failed) {
    return std::ranges::any_of(objects_, [&](const Object& other) {
      const auto tried = failed.checksums.find(other.managed.resource().text());
      return tried != failed.checksums.end() && other.problem && other.managed.has_content() &&
             tried->second != other.managed.wanted_checksum();
    });
  };
  for (Object& each : objects_) {
    const auto& failed = each.managed.failed_rollout();
    if (failed && has_changed_since(*failed)) each.managed.set_failed_rollout(std::nullopt);
  }
}

void ManagedObjects::write_objects(KubernetesApi& api) {
  for (Object& each : objects_) {
    ManagedObject& object = each.managed;
    if (!each.problem || !object.has_content()) continue;
    const std::string about = object.resource().text();
    bool with_snapshots = false, in_place = object.settings().restart.empty();
    for (const auto& [name, workload] : workloads_) {
      if (workload.live.is_null()) continue;
      const std::string pair = fmt::format("{} in {}", about, name.text());
      if (std::ranges::count(object.settings().restart, name) == 0) {
        if (mounts_with_sub_path(workload.live, object.resource()))
          problems_.warn("running pods never get a change", pair, "it is mounted with subPath; add it to `restart`");
      } else if (uses_object(workload.live, object.resource())) {
        with_snapshots = true;
      } else {
        in_place = true;
        problems_.warn("old pods can get a new content, too", pair, "the pod template does not name the object");
      }
    }
    each.problem = object.write(api, with_snapshots, in_place);
    if (object.without_snapshots())
      problems_.warn("old pods can get a new content, too", about, object.without_snapshots()->message);
  }
}

Result<> ManagedObjects::point_at_contents(KubernetesApi& api, const Resource& name, Workload& workload) {
  std::vector<PodContent> contents;
  const ManagedObject* invalid = nullptr;
  bool is_trial = false, is_suspect = false;
  for (const std::size_t index : workload.objects) {
    const ManagedObject& object = objects_[index].managed;
    if (!objects_[index].problem || !object.has_content())
      return fail(errors::KubernetesRestartWaits{.object = object.resource().text()});
    if (object.invalid()) invalid = &object;
    is_trial |= object.is_on_trial();
    is_suspect |= object.is_suspect();
    contents.push_back(object.pod_content());
  }
  // An agent that starts does not know how far the last rollout has got.
  workload.is_watched |= is_trial || (is_suspect && !workload.was_seen);
  workload.was_seen = true;
  const auto patch = template_patch(workload.live, contents);
  if (!patch) return {};
  // Pods get no half of a change. The way back is always open.
  if (is_trial && invalid != nullptr) return fail(errors::KubernetesRestartWaits{.object = invalid->resource().text()});
  TRY(workload.live, api.patch(name, *patch));
  log.info("restart requested", {{"workload", name.text()}});
  workload.is_watched = true;
  workload.complete_since.reset();
  workload.failure.clear();
  return {};
}

// Returns the failure of a pod that has the contents of the template.
std::optional<std::string> ManagedObjects::check_pods(KubernetesApi& api, const Resource& name,
                                                      const Workload& workload) {
  const auto pods = api.list_pods(pod_selector_of(workload.live));
  if (!pods) {
    problems_.warn("cannot see the pods; only the progress deadline of a Deployment stops a bad content", name.text(),
                   pods.error().message);
    return std::nullopt;
  }
  for (const json::value& pod : items_at(*pods, {"items"})) {
    auto failure = failure_of_pod(pod);
    if (!failure) continue;
    bool is_new = true, is_given_up = false;
    for (const std::size_t index : workload.objects) {
      const ManagedObject& object = objects_[index].managed;
      const std::string has = text_at(pod, {"metadata", "annotations", checksum_annotation(object.resource())});
      if (has == object.pod_content().checksum) continue;
      is_new = false;
      is_given_up |= !has.empty() && has != object.good_checksum();
    }
    if (is_new) return failure;
    // A StatefulSet waits for such a pod for ever, also when its template has changed again.
    const Resource stuck{.kind = ResourceKind::pod, .name = text_at(pod, {"metadata", "name"})};
    if (!is_given_up || name.kind != ResourceKind::stateful_set || !stuck.name.starts_with(name.name + "-")) continue;
    if (const auto deleted = api.remove(stuck); !deleted)
      problems_.warn("delete this pod; its StatefulSet does not replace it", stuck.text(), deleted.error().message);
  }
  return std::nullopt;
}

// Returns whether there are contents to go back to.
bool ManagedObjects::refuse(KubernetesApi& api, const Resource& name, Workload& workload, const std::string& cause) {
  FailedRollout failed{.checksums = {}, .reason = fmt::format("the rollout of {} failed: {}", name.text(), cause)};
  for (const std::size_t index : workload.objects) {
    const ManagedObject& object = objects_[index].managed;
    if (object.is_on_trial()) failed.checksums.emplace(object.resource().text(), object.wanted_checksum());
  }
  if (failed.checksums.empty()) {
    for (const std::size_t index : workload.objects) {
      ManagedObject& object = objects_[index].managed;
      if (object.take_back()) failed.checksums.emplace(object.resource().text(), object.wanted_checksum());
    }
  }
  const bool goes_back = !failed.checksums.empty();
  if (!goes_back && !workload.failure.empty()) return false;
  workload.failure = failed.reason;
  for (Object& each : objects_)
    if (failed.checksums.contains(each.managed.resource().text())) each.managed.set_failed_rollout(failed);
  const std::string_view next = goes_back ? "going back to the last good content" : "there is no earlier content";
  log.error(fmt::format("the configs are refused; {}", next), {{"reason", failed.reason}});
  const auto written =
      api.add_warning_event(name, workload.live, "ConfigRefused", fmt::format("{}; {}", failed.reason, next));
  if (!written) problems_.warn("cannot write an Event", name.text(), written.error().message);
  return goes_back;
}

// Returns whether it has refused contents, so that the templates must change.
bool ManagedObjects::watch(KubernetesApi& api, const Resource& name, Workload& workload) {
  workload.status = status_of_workload(name.kind, workload.live);
  const WorkloadStatus& status = workload.status;
  if (status.phase != RolloutPhase::complete) workload.complete_since.reset();
  if (workload.is_watched || (workload.suspect_until && mono_now() >= *workload.suspect_until))
    workload.suspect_until.reset();
  if ((!workload.is_watched && !workload.suspect_until) || status.phase == RolloutPhase::unseen) return false;
  if (status.phase == RolloutPhase::held) problems_.warn("the rollout waits", name.text(), status.reason);
  std::optional<std::string> failure = status.has_pods ? check_pods(api, name, workload) : std::nullopt;
  if (!failure && status.phase == RolloutPhase::stuck) failure = status.reason;
  if (failure) {
    workload.is_watched = true;
    workload.complete_since.reset();
    return refuse(api, name, workload, *failure);
  }
  if (status.phase != RolloutPhase::complete) return false;
  if (!status.has_pods) workload.suspect_until.reset();
  if (!workload.is_watched) return false;
  if (!workload.complete_since) workload.complete_since = mono_now();
  // Pods that have failed are available again between their ends.
  const Mono stable = *workload.complete_since + kStableFor;
  if (status.has_pods && mono_now() < (workload.failure.empty() ? stable : stable + suspect_for_)) return false;
  workload.is_watched = false;
  if (status.has_pods && suspect_for_.count() > 0) workload.suspect_until = mono_now() + suspect_for_;
  workload.failure.clear();
  return false;
}

// Accepts its content and deletes its old snapshots, when its workloads have got so far.
void ManagedObjects::finish(KubernetesApi& api, Object& object) {
  if (!object.problem || !object.managed.has_content()) return;
  bool has_old_pods = false, is_suspect = false;
  for (const Resource& name : object.managed.settings().restart) {
    const Workload& workload = workloads_.at(name);
    if (!workload.problem || workload.is_watched) return;
    has_old_pods |= workload.status.phase != RolloutPhase::complete;
    is_suspect |= workload.suspect_until.has_value();
  }
  if (object.managed.is_on_trial()) object.problem = object.managed.accept(api);
  if (!is_suspect) object.managed.trust();
  // Without `restart`, snapshots are from earlier settings, and an unknown workload can use them.
  if (!object.problem || has_old_pods || object.managed.settings().restart.empty()) return;
  if (const auto deleted = object.managed.delete_old_snapshots(api); !deleted)
    problems_.warn("cannot delete an old snapshot", object.managed.resource().text(), deleted.error().message);
}

ManagedObjects::State ManagedObjects::log_problems() {
  State state;
  const auto note = [&](std::string_view sentence, const Resource& about, const Result<>& result) {
    state.is_written &= result.has_value();
    if (result) return problems_.succeeded(about.text());
    problems_.failed(sentence, about.text(), result.error().message);
  };
  for (const Object& each : objects_) {
    const std::optional<Error>& invalid = each.managed.invalid();
    note("cannot update the object", each.managed.resource(),
         each.problem && invalid ? Result<>(fail(*invalid)) : each.problem);
  }
  for (const auto& [name, workload] : workloads_) {
    note("cannot restart the workload", name, workload.problem);
    // What needs a person is checked with each resync.
    if ((workload.is_watched || workload.suspect_until) && workload.problem && workload.failure.empty() &&
        workload.status.phase != RolloutPhase::held)
      state.look_again = mono_now() + kRolloutPoll;
  }
  if (first_change_) {
    state.look_again = std::min(
        {state.look_again.value_or(Mono::max()), last_change_ + kQuietTime, *first_change_ + kLongestQuietWait});
  }
  return state;
}

ManagedObjects::State ManagedObjects::update(const Configs& configs, bool changed) {
  render(configs, changed);
  auto api = KubernetesApi::of_pod();
  if (!api) {
    for (Object& each : objects_)
      each.problem = fail(api.error());
    return log_problems();
  }
  // After a refusal, a second round goes back. It can refuse only other contents, so the rounds end.
  for (bool has_refused = true; std::exchange(has_refused, false);) {
    read_all(*api);
    write_objects(*api);
    for (auto& [name, workload] : workloads_) {
      if (!workload.problem) continue;
      if (workload.live.is_null()) {
        problems_.warn("nothing is restarted", name.text(), "the workload does not exist");
        workload.status = {};
        workload.is_watched = false;
        workload.suspect_until.reset();
        workload.failure.clear();
        continue;
      }
      workload.problem = point_at_contents(*api, name, workload);
      has_refused = workload.problem && watch(*api, name, workload);
      if (has_refused) break;
    }
  }
  for (Object& each : objects_)
    finish(*api, each);
  return log_problems();
}

Outcome ManagedObjects::outcome_of(const Resource& resource) const {
  const Object& object =
      *std::ranges::find_if(objects_, [&](const Object& each) { return each.managed.resource() == resource; });
  const ManagedObject& managed = object.managed;
  Outcome worst = outcome_of_writing(managed, object.problem);
  const auto add = [&](Outcome other) {
    if (other.state > worst.state) worst = std::move(other);
  };
  // What is known is about the content before it.
  if (managed.has_next()) {
    add({.state = Progress::applying});
    return worst;
  }
  if (managed.failed_rollout())
    add({.state = Progress::refused, .reason = managed.failed_rollout()->reason, .is_late = true});
  for (const Resource& name : managed.settings().restart) {
    const Workload& workload = workloads_.at(name);
    if (!workload.problem) {
      add(outcome_of_problem(name, workload.problem.error()));
      for (const std::size_t index : workload.objects) {
        const Object& other = objects_[index];
        add({.state = outcome_of_writing(other.managed, other.problem).state,
             .reason = fmt::format("waits for {}", other.managed.resource().text())});
      }
    } else if (!workload.failure.empty()) {
      add({.state = Progress::refused, .reason = workload.failure, .is_late = true});
    } else if (workload.is_watched) {
      const std::string& held = workload.status.reason;
      add({.state = Progress::applying, .reason = held.empty() ? "" : fmt::format("{}: {}", name.text(), held)});
    }
  }
  if (managed.is_on_trial()) add({.state = Progress::applying});
  return worst;
}

}  // namespace cc::agent

#include "agent/kubernetes/object_reconciler.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "agent/kubernetes/errors.h"
#include "agent/kubernetes/pod_template.h"
#include "agent/logger.h"

namespace cc::agent {
namespace {

namespace json = boost::json;
using RolloutPhase = WorkloadStatus::Phase;

// Changes in quick succession share one rollout.
constexpr std::chrono::seconds kDebounceDelay{3}, kMaxDebounceDelay{30};
constexpr std::chrono::seconds kRolloutPollInterval{2};
// A pod without a readiness probe is available immediately, even if it exits a moment later.
constexpr std::chrono::seconds kMinStableTime{5};

// True if the API has rejected what was sent, as its validation and admission policies do. A used-up quota and a
// namespace that is being deleted also have the status 403, but only a policy says "denied".
bool is_rejected_content(const Error& error) {
  if (!error.is<errors::KubernetesRefused>()) return false;
  const int status = error.values.at("status").to_number<int>();
  return status == 400 || status == 413 || status == 422 ||
         (status == 403 && error.values.at("cause").as_string().subview().contains(" denied "));
}

ApplyStatus failure_status(const ResourceRef& resource, const Error& error, ApplyState state) {
  return {.state = state,
          .reason = fmt::format("cannot update {}", resource.to_string()),
          .details = error.message,
          .keeps_old_content = !error.is<errors::KubernetesOtherWriter>()};
}

// A refusal stops a change or rolls it back, so it needs a cause in the content. A missing role, an immutable object or
// another agent would fail any content.
ApplyStatus write_status(const ManagedKubeObject& object, const Result<>& sync_result) {
  if (object.render_error()) return failure_status(object.resource(), *object.render_error(), ApplyState::refused);
  if (sync_result) return {};
  return failure_status(object.resource(), sync_result.error(),
                        is_rejected_content(sync_result.error()) ? ApplyState::refused : ApplyState::applying);
}

}  // namespace

ObjectReconciler::ObjectReconciler(const AgentSettings& settings, std::chrono::milliseconds probation_period)
    : probation_period_(probation_period) {
  for (const KubeObjectSettings& entry : settings.objects) {
    for (const ResourceRef& workload : entry.workloads_to_restart)
      workloads_[workload].object_indexes.push_back(objects_.size());
    objects_.push_back({.managed = ManagedKubeObject(entry, settings)});
  }
}

void ObjectReconciler::render_objects(const ConfigSet& configs, bool configs_changed) {
  const SteadyTime now = steady_now();
  bool must_wait = false;
  for (ObjectEntry& entry : objects_) {
    ManagedKubeObject& object = entry.managed;
    const bool differs = (configs_changed || object.render_error()) && object.update_pending_content(configs);
    if (object.settings().workloads_to_restart.empty()) object.promote_pending_content();
    if (differs && object.has_pending_content()) last_change_at_ = now;
    must_wait |= object.has_pending_content() && !object.pending_matches_last_good();  // Rollbacks are not debounced.
  }
  if (!first_change_at_) first_change_at_ = now;
  if (must_wait && now < std::min(last_change_at_ + kDebounceDelay, *first_change_at_ + kMaxDebounceDelay)) return;
  first_change_at_.reset();
  for (ObjectEntry& entry : objects_)
    entry.managed.promote_pending_content();
}

void ObjectReconciler::read_live_resources(KubernetesClient& client) {
  for (ObjectEntry& entry : objects_)
    entry.sync_result = entry.managed.has_desired_content() ? entry.managed.refresh_live_object(client) : Result<>();
  for (auto& [name, workload] : workloads_) {
    auto live = client.get(name);
    workload.live_object = live ? std::move(*live) : json::value();
    workload.sync_result = {};
    if (!live && live.error().code != Code::not_found) workload.sync_result = fail(std::move(live).error());
    if (find_nested(workload.live_object, {"spec", "workloadRef"}) != nullptr)
      workload.sync_result = fail(errors::KubernetesRolloutWithoutTemplate{.object = name.to_string()});
  }
  // An object that could not be read has no known checksum.
  const auto has_changed_since = [&](const FailedRollout& failed) {
    return std::ranges::any_of(objects_, [&](const ObjectEntry& other) {
      const auto tried = failed.checksums.find(other.managed.resource().to_string());
      return tried != failed.checksums.end() && other.sync_result && other.managed.has_desired_content() &&
             tried->second != other.managed.desired_checksum();
    });
  };
  for (ObjectEntry& entry : objects_) {
    const auto& failed = entry.managed.failed_rollout();
    if (failed && has_changed_since(*failed)) entry.managed.set_failed_rollout(std::nullopt);
  }
}

void ObjectReconciler::write_objects(KubernetesClient& client) {
  for (ObjectEntry& entry : objects_) {
    ManagedKubeObject& object = entry.managed;
    if (!entry.sync_result || !object.has_desired_content()) continue;
    const std::string subject = object.resource().to_string();
    bool with_snapshots = false, in_place = object.settings().workloads_to_restart.empty();
    for (const auto& [name, workload] : workloads_) {
      if (workload.live_object.is_null()) continue;
      const std::string pair = fmt::format("{} in {}", subject, name.to_string());
      if (std::ranges::count(object.settings().workloads_to_restart, name) == 0) {
        if (mounts_with_sub_path(workload.live_object, object.resource()))
          failure_log_.warn_once("running pods never get a change", pair,
                                 "it is mounted with subPath; add it to `restart`");
      } else if (workload_uses_object(workload.live_object, object.resource())) {
        with_snapshots = true;
      } else {
        in_place = true;
        failure_log_.warn_once("old pods can get a new content, too", pair,
                               "the pod template does not name the object");
      }
    }
    entry.sync_result = object.write(client, with_snapshots, in_place);
    if (object.snapshot_error())
      failure_log_.warn_once("old pods can get a new content, too", subject, object.snapshot_error()->message);
  }
}

Result<> ObjectReconciler::patch_pod_template(KubernetesClient& client, const ResourceRef& workload_ref,
                                              WorkloadEntry& workload) {
  std::vector<KubeObjectVersion> contents;
  const ManagedKubeObject* invalid = nullptr;
  bool rolling_out = false, in_probation = false;
  for (const std::size_t index : workload.object_indexes) {
    const ManagedKubeObject& object = objects_[index].managed;
    if (!objects_[index].sync_result || !object.has_desired_content())
      return fail(errors::KubernetesRestartWaits{.object = object.resource().to_string()});
    if (object.render_error()) invalid = &object;
    rolling_out |= object.is_rolling_out();
    in_probation |= object.is_in_probation();
    contents.push_back(object.desired_version());
  }
  // An agent that starts does not know how far the last rollout has got.
  workload.is_watched |= rolling_out || (in_probation && !workload.was_seen);
  workload.was_seen = true;
  const auto patch = make_pod_template_patch(workload.live_object, contents);
  if (!patch) return {};
  // Never roll out half of a change, but always allow a rollback.
  if (rolling_out && invalid != nullptr)
    return fail(errors::KubernetesRestartWaits{.object = invalid->resource().to_string()});
  TRY(workload.live_object, client.patch(workload_ref, *patch));
  log.info("restart requested", {{"workload", workload_ref.to_string()}});
  workload.is_watched = true;
  workload.complete_since.reset();
  workload.failure_reason.clear();
  return {};
}

// Returns the failure of a pod that has the contents of the template.
std::optional<std::string> ObjectReconciler::find_failed_pod(KubernetesClient& client, const ResourceRef& workload_ref,
                                                             const WorkloadEntry& workload) {
  const auto pods = client.list_pods(pod_label_selector(workload.live_object));
  if (!pods) {
    failure_log_.warn_once("cannot see the pods; only the progress deadline of a Deployment stops a bad content",
                           workload_ref.to_string(), pods.error().message);
    return std::nullopt;
  }
  for (const json::value& pod : get_nested_array(*pods, {"items"})) {
    auto failure = find_pod_failure(pod);
    if (!failure) continue;
    bool is_new = true, is_abandoned = false;
    for (const std::size_t index : workload.object_indexes) {
      const ManagedKubeObject& object = objects_[index].managed;
      const std::string pod_checksum =
          get_nested_string(pod, {"metadata", "annotations", checksum_annotation_key(object.resource())});
      if (pod_checksum == object.desired_version().checksum) continue;
      is_new = false;
      is_abandoned |= !pod_checksum.empty() && pod_checksum != object.last_good_checksum();
    }
    if (is_new) return failure;
    // A StatefulSet waits for such a pod forever, even after its template changes again.
    const ResourceRef stuck{.kind = ResourceKind::pod, .name = get_nested_string(pod, {"metadata", "name"})};
    if (!is_abandoned || workload_ref.kind != ResourceKind::stateful_set ||
        !stuck.name.starts_with(workload_ref.name + "-"))
      continue;
    if (const auto deleted = client.remove(stuck); !deleted)
      failure_log_.warn_once("delete this pod; its StatefulSet does not replace it", stuck.to_string(),
                             deleted.error().message);
  }
  return std::nullopt;
}

// Returns whether there are contents to go back to.
bool ObjectReconciler::fail_rollout(KubernetesClient& client, const ResourceRef& workload_ref, WorkloadEntry& workload,
                                    const std::string& cause) {
  FailedRollout failed{.checksums = {},
                       .reason = fmt::format("the rollout of {} failed: {}", workload_ref.to_string(), cause)};
  for (const std::size_t index : workload.object_indexes) {
    const ManagedKubeObject& object = objects_[index].managed;
    if (object.is_rolling_out()) failed.checksums.emplace(object.resource().to_string(), object.desired_checksum());
  }
  if (failed.checksums.empty()) {
    for (const std::size_t index : workload.object_indexes) {
      ManagedKubeObject& object = objects_[index].managed;
      if (object.try_roll_back()) failed.checksums.emplace(object.resource().to_string(), object.desired_checksum());
    }
  }
  const bool can_roll_back = !failed.checksums.empty();
  if (!can_roll_back && !workload.failure_reason.empty()) return false;
  workload.failure_reason = failed.reason;
  for (ObjectEntry& entry : objects_)
    if (failed.checksums.contains(entry.managed.resource().to_string())) entry.managed.set_failed_rollout(failed);
  const std::string_view next = can_roll_back ? "going back to the last good content" : "there is no earlier content";
  log.error(fmt::format("the configs are refused; {}", next), {{"reason", failed.reason}});
  const auto written = client.add_warning_event(workload_ref, workload.live_object, "ConfigRefused",
                                                fmt::format("{}; {}", failed.reason, next));
  if (!written) failure_log_.warn_once("cannot write an Event", workload_ref.to_string(), written.error().message);
  return can_roll_back;
}

// Returns whether it has refused contents, so that the templates must change.
bool ObjectReconciler::poll_rollout(KubernetesClient& client, const ResourceRef& workload_ref,
                                    WorkloadEntry& workload) {
  workload.status = parse_workload_status(workload_ref.kind, workload.live_object);
  const WorkloadStatus& status = workload.status;
  if (status.phase != RolloutPhase::complete) workload.complete_since.reset();
  if (workload.is_watched || (workload.probation_until && steady_now() >= *workload.probation_until))
    workload.probation_until.reset();
  if ((!workload.is_watched && !workload.probation_until) || status.phase == RolloutPhase::unobserved) return false;
  if (status.phase == RolloutPhase::paused)
    failure_log_.warn_once("the rollout waits", workload_ref.to_string(), status.reason);
  std::optional<std::string> failure = status.has_pods ? find_failed_pod(client, workload_ref, workload) : std::nullopt;
  if (!failure && status.phase == RolloutPhase::stalled) failure = status.reason;
  if (failure) {
    workload.is_watched = true;
    workload.complete_since.reset();
    return fail_rollout(client, workload_ref, workload, *failure);
  }
  if (status.phase != RolloutPhase::complete) return false;
  if (!status.has_pods) workload.probation_until.reset();
  if (!workload.is_watched) return false;
  if (!workload.complete_since) workload.complete_since = steady_now();
  // Crash-looping pods look available between crashes.
  const SteadyTime stable = *workload.complete_since + kMinStableTime;
  if (status.has_pods && steady_now() < (workload.failure_reason.empty() ? stable : stable + probation_period_))
    return false;
  workload.is_watched = false;
  if (status.has_pods && probation_period_.count() > 0) workload.probation_until = steady_now() + probation_period_;
  workload.failure_reason.clear();
  return false;
}

// Commits the object's content and deletes its old snapshots once its workloads have rolled out.
void ObjectReconciler::finish_rollout(KubernetesClient& client, ObjectEntry& object) {
  if (!object.sync_result || !object.managed.has_desired_content()) return;
  bool has_old_pods = false, in_probation = false;
  for (const ResourceRef& name : object.managed.settings().workloads_to_restart) {
    const WorkloadEntry& workload = workloads_.at(name);
    if (!workload.sync_result || workload.is_watched) return;
    has_old_pods |= workload.status.phase != RolloutPhase::complete;
    in_probation |= workload.probation_until.has_value();
  }
  if (object.managed.is_rolling_out()) object.sync_result = object.managed.commit_rollout(client);
  if (!in_probation) object.managed.end_probation();
  // Without `workloads_to_restart`, snapshots are from earlier settings, and an unknown workload can use them.
  if (!object.sync_result || has_old_pods || object.managed.settings().workloads_to_restart.empty()) return;
  if (const auto deleted = object.managed.delete_old_snapshots(client); !deleted)
    failure_log_.warn_once("cannot delete an old snapshot", object.managed.resource().to_string(),
                           deleted.error().message);
}

ObjectReconciler::ReconcileResult ObjectReconciler::log_and_summarize() {
  ReconcileResult state;
  const auto record = [&](std::string_view summary, const ResourceRef& subject, const Result<>& result) {
    state.all_written &= result.has_value();
    if (result) return failure_log_.record_success(subject.to_string());
    failure_log_.record_failure(summary, subject.to_string(), result.error().message);
  };
  for (const ObjectEntry& entry : objects_) {
    const std::optional<Error>& invalid = entry.managed.render_error();
    record("cannot update the object", entry.managed.resource(),
           entry.sync_result && invalid ? Result<>(fail(*invalid)) : entry.sync_result);
  }
  for (const auto& [name, workload] : workloads_) {
    record("cannot restart the workload", name, workload.sync_result);
    // Rollouts that need human intervention are checked only at each resync.
    if ((workload.is_watched || workload.probation_until) && workload.sync_result && workload.failure_reason.empty() &&
        workload.status.phase != RolloutPhase::paused)
      state.requeue_at = steady_now() + kRolloutPollInterval;
  }
  if (first_change_at_) {
    state.requeue_at = std::min({state.requeue_at.value_or(SteadyTime::max()), last_change_at_ + kDebounceDelay,
                                 *first_change_at_ + kMaxDebounceDelay});
  }
  return state;
}

ObjectReconciler::ReconcileResult ObjectReconciler::reconcile(const ConfigSet& configs, bool configs_changed) {
  render_objects(configs, configs_changed);
  auto client = KubernetesClient::in_cluster();
  if (!client) {
    for (ObjectEntry& entry : objects_)
      entry.sync_result = fail(client.error());
    return log_and_summarize();
  }
  // After a refusal, another pass rolls back. Each pass can refuse only different contents, so the loop terminates.
  for (bool has_refused = true; std::exchange(has_refused, false);) {
    read_live_resources(*client);
    write_objects(*client);
    for (auto& [name, workload] : workloads_) {
      if (!workload.sync_result) continue;
      if (workload.live_object.is_null()) {
        failure_log_.warn_once("nothing is restarted", name.to_string(), "the workload does not exist");
        workload.status = {};
        workload.is_watched = false;
        workload.probation_until.reset();
        workload.failure_reason.clear();
        continue;
      }
      workload.sync_result = patch_pod_template(*client, name, workload);
      has_refused = workload.sync_result && poll_rollout(*client, name, workload);
      if (has_refused) break;
    }
  }
  for (ObjectEntry& entry : objects_)
    finish_rollout(*client, entry);
  return log_and_summarize();
}

ApplyStatus ObjectReconciler::object_status(const ResourceRef& resource) const {
  const ObjectEntry& object =
      *std::ranges::find_if(objects_, [&](const ObjectEntry& entry) { return entry.managed.resource() == resource; });
  const ManagedKubeObject& managed = object.managed;
  ApplyStatus worst = write_status(managed, object.sync_result);
  const auto add = [&](ApplyStatus other) {
    if (other.state > worst.state) worst = std::move(other);
  };
  // Only a rollout shows that pods run with the content.
  const auto is_rolled_out = [&](const ResourceRef& name) { return !workloads_.at(name).live_object.is_null(); };
  if (std::ranges::none_of(managed.settings().workloads_to_restart, is_rolled_out))
    add({.state = ApplyState::delivered});
  // The rollout state below describes the previous content.
  if (managed.has_pending_content()) {
    add({.state = ApplyState::applying});
    return worst;
  }
  if (managed.failed_rollout())
    add({.state = ApplyState::refused, .reason = managed.failed_rollout()->reason, .is_caused_by_last_change = true});
  for (const ResourceRef& name : managed.settings().workloads_to_restart) {
    const WorkloadEntry& workload = workloads_.at(name);
    if (!workload.sync_result) {
      // The patch of a workload has only names and checksums, so no content is to blame for its failure.
      add(failure_status(name, workload.sync_result.error(), ApplyState::applying));
      for (const std::size_t index : workload.object_indexes) {
        const ObjectEntry& other = objects_[index];
        add({.state = write_status(other.managed, other.sync_result).state,
             .reason = fmt::format("waits for {}", other.managed.resource().to_string())});
      }
    } else if (!workload.failure_reason.empty()) {
      add({.state = ApplyState::refused, .reason = workload.failure_reason, .is_caused_by_last_change = true});
    } else if (workload.is_watched) {
      const std::string& held = workload.status.reason;
      add({.state = ApplyState::applying, .reason = held.empty() ? "" : fmt::format("{}: {}", name.to_string(), held)});
    }
  }
  if (managed.is_rolling_out()) add({.state = ApplyState::applying});
  return worst;
}

}  // namespace cc::agent

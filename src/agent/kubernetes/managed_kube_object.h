// A ConfigMap or Secret that the agent manages, together with its snapshots (see pod_template.h).
//
// The object holds the last good content. Newly rendered content is "pending" until it is promoted to "desired", and
// then lives only in a snapshot until its rollouts succeed. Pods can still fail after that, so the previous content is
// retained during a probation period. The object's annotations hold all the state that the agent needs after a restart.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/config_set.h"
#include "agent/kubernetes/kubernetes_client.h"
#include "agent/kubernetes/pod_template.h"
#include "agent/settings.h"

namespace cc::agent {

// The contents of a failed rollout. They are not retried until one of them changes.
struct FailedRollout {
  std::map<std::string, std::string> checksums;  // Keyed by ResourceRef::to_string().
  std::string reason;
};

// Not thread-safe. Methods that take a client block on API requests.
class ManagedKubeObject {
 public:
  // Both arguments must outlive this object.
  ManagedKubeObject(const KubeObjectSettings& settings, const AgentSettings& agent_settings);

  const KubeObjectSettings& settings() const { return *settings_; }
  const ResourceRef& resource() const { return settings_->resource; }

  // Renders the pending content and returns whether it changed. If the configs are invalid, keeps the previous content
  // and sets render_error().
  bool update_pending_content(const ConfigSet& configs);
  const std::optional<Error>& render_error() const { return render_error_; }
  bool has_pending_content() const { return pending_.has_value(); }
  bool pending_matches_last_good() const { return pending_ && last_good_ && pending_->data == *last_good_; }
  void promote_pending_content();
  bool has_desired_content() const { return desired_.has_value(); }

  // Reads the object from the cluster. Fails if this agent must not write it, for example because it has another owner
  // or a newer revision. Requires has_desired_content(), and must succeed before the methods below are called.
  Result<> refresh_live_object(KubernetesClient& client);
  // Creates a snapshot if needed, and writes the object. Set `use_snapshots` if a workload can be pointed at snapshots.
  // Set `update_in_place` if some consumer cannot, so that the object itself gets the new content immediately. That
  // also happens if the agent is not permitted to create snapshots.
  Result<> write(KubernetesClient& client, bool use_snapshots, bool update_in_place);
  // Returns the error that kept the last write() from creating a snapshot.
  const std::optional<Error>& snapshot_error() const { return snapshot_error_; }
  KubeObjectVersion desired_version() const;  // Call after write().

  bool is_rolling_out() const { return !failed_rollout_ && desired_ && last_good_ && desired_->data != *last_good_; }
  // Writes the desired content to the object and makes it the last good content.
  Result<> commit_rollout(KubernetesClient& client);
  // The last good content is in probation from commit_rollout() until end_probation().
  bool is_in_probation() const { return !previous_contents_.empty(); }
  void end_probation() { previous_contents_.clear(); }
  // Makes the previous content the last good one, or returns false if none is known. On success the caller must call
  // set_failed_rollout().
  bool try_roll_back();
  // Requires that all pods use the last good content. Stops tracking snapshots that the agent may not delete.
  Result<> delete_old_snapshots(KubernetesClient& client);

  std::string desired_checksum() const;
  std::string last_good_checksum() const;
  const std::optional<FailedRollout>& failed_rollout() const { return failed_rollout_; }
  void set_failed_rollout(std::optional<FailedRollout> failure);  // The next write() persists it.

 private:
  struct RenderedContent {
    KubeObjectData data;
    api_client::WatchPosition position;
    bool is_timeline_confirmed = false;
  };

  struct PreviousContent {
    std::string checksum;
    std::optional<KubeObjectData> data;  // After a restart, known only if its snapshot can be read.
  };

  std::vector<PreviousContent> rollback_candidates(const KubeObjectData& data) const;
  void load_previous_contents(KubernetesClient& client);
  const KubeObjectData& target_data() const { return failed_rollout_ ? *last_good_ : desired_->data; }
  std::string writer_id() const;
  Result<> check_not_stale() const;
  Result<> create_snapshot(KubernetesClient& client, const KubeObjectData& data);
  Result<> store_data(KubernetesClient& client, const KubeObjectData& data);

  const KubeObjectSettings* settings_;
  const AgentSettings* agent_settings_;
  std::string settings_hash_;
  std::optional<RenderedContent> pending_, desired_;
  std::optional<Error> render_error_, snapshot_error_;
  std::optional<KubeObjectData> last_good_;
  // The last trusted content, followed by the most recently replaced good content if that differs.
  std::vector<PreviousContent> previous_contents_;
  boost::json::value live_object_;  // Null if the object does not exist.
  std::string stored_writer_id_;    // Empty until this agent has written the object or found it up to date.
  // Salts a Secret's checksum, so that someone who can read only pods cannot test password guesses against it. Stored
  // in the Secret, and cached here in case the Secret is deleted.
  std::string salt_;
  std::set<std::string> snapshots_;
  bool has_snapshot_ = false;  // Whether target_data() has a snapshot.
  std::optional<FailedRollout> failed_rollout_;
  bool is_failure_stored_ = true;
};

}  // namespace cc::agent

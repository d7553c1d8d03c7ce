// One ConfigMap or Secret of the agent, and its snapshots (pod_template.h).
//
// The object has the last good content. A new content is `wanted`, and only in a snapshot, until its rollouts have
// succeeded. Pods can still fail then, so the earlier content is kept for a while. The annotations of the object have
// all that the agent must know after its own restart.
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

// The contents of a rollout that has failed. They are not tried again until one of them changes.
struct FailedRollout {
  std::map<std::string, std::string> checksums;  // by ResourceRef::text()
  std::string reason;
};

class ManagedObject {
 public:
  ManagedObject(const ObjectSettings& settings, const AgentSettings& agent_settings);  // the settings must outlive this

  const ObjectSettings& settings() const { return *settings_; }
  const ResourceRef& resource() const { return settings_->resource; }

  // Makes the next content. Returns whether it differs from the one before. Invalid configs leave that one in place.
  bool render(const ConfigSet& configs);
  const std::optional<Error>& render_error() const { return render_error_; }
  bool has_pending_content() const { return pending_.has_value(); }
  bool is_pending_last_good() const { return pending_ && last_good_ && pending_->data == *last_good_; }
  void promote_pending();
  bool has_content() const { return desired_.has_value(); }

  // Reads the object, and returns an error if this agent must not write it. All that follows requires its success.
  // requires: has_content()
  Result<> read_live_object(KubernetesClient& client);
  // Creates the snapshots that are needed, and writes the object. `use_snapshots`: a workload can be pointed at them.
  // `in_place`: some reader cannot, so the object gets a new content at once. That is also so without the permission
  // to create objects.
  Result<> write(KubernetesClient& client, bool use_snapshots, bool in_place);
  // Why the last write() has made no snapshot though it should.
  const std::optional<Error>& snapshot_error() const { return snapshot_error_; }
  PodContentRef pod_content() const;  // after write()

  bool is_rolling_out() const { return !failed_rollout_ && desired_ && last_good_ && desired_->data != *last_good_; }
  Result<> commit_rollout(KubernetesClient& client);  // the wanted content is good
  bool is_in_probation() const {
    return !previous_contents_.empty();
  }  // the good content, from commit_rollout() until end_probation()
  void end_probation() { previous_contents_.clear(); }
  // Makes the earlier content the good one. Returns false if none is known. Then call set_failed_rollout().
  bool roll_back();
  // Requires that no pod needs another content than the good one. A snapshot that may not be deleted is forgotten.
  Result<> delete_old_snapshots(KubernetesClient& client);

  std::string desired_checksum() const;
  std::string last_good_checksum() const;
  const std::optional<FailedRollout>& failed_rollout() const { return failed_rollout_; }
  void set_failed_rollout(std::optional<FailedRollout> failure);  // write() stores it

 private:
  struct RenderedContent {
    ObjectData data;
    api_client::WatchPosition position;
    bool is_timeline_confirmed = false;
  };

  struct PreviousContent {
    std::string checksum;
    std::optional<ObjectData> data;  // after a restart, only a snapshot has it
  };

  std::vector<PreviousContent> rollback_candidates(const ObjectData& data) const;
  void load_previous_contents(KubernetesClient& client);
  const ObjectData& target_data() const { return failed_rollout_ ? *last_good_ : desired_->data; }
  std::string writer_id() const;
  Result<> check_not_stale() const;
  Result<> create_snapshot(KubernetesClient& client, const ObjectData& data);
  Result<> store_data(KubernetesClient& client, const ObjectData& data);

  const ObjectSettings* settings_;
  const AgentSettings* agent_settings_;
  std::string settings_hash_;
  std::optional<RenderedContent> pending_, desired_;
  std::optional<Error> render_error_, snapshot_error_;
  std::optional<ObjectData> last_good_;
  std::vector<PreviousContent>
      previous_contents_;           // the last trusted content, and the last good one if that is another
  boost::json::value live_object_;  // null: it does not exist
  std::string stored_writer_id_;    // empty until this agent has written the object, or found it as it should be
  // Of a Secret's checksum: who may read only pods must not be able to test guesses of a password. It is stored in
  // the Secret, and kept here for the case that the Secret is deleted.
  std::string salt_;
  std::set<std::string> snapshots_;
  bool has_snapshot_ = false;  // of the target
  std::optional<FailedRollout> failed_rollout_;
  bool is_failure_stored_ = true;
};

}  // namespace cc::agent

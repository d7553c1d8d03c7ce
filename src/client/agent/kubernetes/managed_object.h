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

#include "client/agent/configs.h"
#include "client/agent/kubernetes/api.h"
#include "client/agent/kubernetes/pod_template.h"
#include "client/agent/settings.h"

namespace cc::agent {

// The contents of a rollout that has failed. They are not tried again until one of them changes.
struct FailedRollout {
  std::map<std::string, std::string> checksums;  // by Resource::text()
  std::string reason;
};

class ManagedObject {
 public:
  ManagedObject(const ObjectSettings& settings, const AgentSettings& agent);  // the settings must outlive this

  const ObjectSettings& settings() const { return *settings_; }
  const Resource& resource() const { return settings_->resource; }

  // Makes the next content. Returns whether it differs from the one before. Invalid configs leave that one in place.
  bool render(const Configs& configs);
  const std::optional<Error>& invalid() const { return invalid_; }
  bool has_next() const { return next_.has_value(); }
  bool is_next_good() const { return next_ && good_ && next_->data == *good_; }
  void want_next();
  bool has_content() const { return wanted_.has_value(); }

  // Reads the object, and returns an error if this agent must not write it. All that follows requires its success.
  // requires: has_content()
  Result<> read(KubernetesApi& api);
  // Creates the snapshots that are needed, and writes the object. `with_snapshots`: a workload can be pointed at them.
  // `in_place`: some reader cannot, so the object gets a new content at once. That is also so without the permission
  // to create objects.
  Result<> write(KubernetesApi& api, bool with_snapshots, bool in_place);
  // Why the last write() has made no snapshot though it should.
  const std::optional<Error>& without_snapshots() const { return without_snapshots_; }
  PodContent pod_content() const;  // after write()

  bool is_on_trial() const { return !failed_ && wanted_ && good_ && wanted_->data != *good_; }
  Result<> accept(KubernetesApi& api);                   // the wanted content is good
  bool is_suspect() const { return !earlier_.empty(); }  // the good content, from accept() until trust()
  void trust() { earlier_.clear(); }
  // Makes the earlier content the good one. Returns false if none is known. Then call set_failed_rollout().
  bool take_back();
  // Requires that no pod needs another content than the good one. A snapshot that may not be deleted is forgotten.
  Result<> delete_old_snapshots(KubernetesApi& api);

  std::string wanted_checksum() const;
  std::string good_checksum() const;
  const std::optional<FailedRollout>& failed_rollout() const { return failed_; }
  void set_failed_rollout(std::optional<FailedRollout> failed);  // write() stores it

 private:
  struct Rendered {
    ObjectData data;
    client::WatchPosition position;
    bool is_timeline_confirmed = false;
  };

  struct Earlier {
    std::string checksum;
    std::optional<ObjectData> data;  // after a restart, only a snapshot has it
  };

  std::vector<Earlier> earlier_than(const ObjectData& data) const;
  void read_earlier(KubernetesApi& api);
  const ObjectData& target() const { return failed_ ? *good_ : wanted_->data; }
  std::string writer() const;
  Result<> check_age() const;
  Result<> create_snapshot(KubernetesApi& api, const ObjectData& data);
  Result<> store(KubernetesApi& api, const ObjectData& data);

  const ObjectSettings* settings_;
  const AgentSettings* agent_;
  std::string settings_hash_;
  std::optional<Rendered> next_, wanted_;
  std::optional<Error> invalid_, without_snapshots_;
  std::optional<ObjectData> good_;
  std::vector<Earlier> earlier_;  // the last trusted content, and the last good one if that is another
  boost::json::value live_;       // null: it does not exist
  std::string stored_writer_;     // empty until this agent has written the object, or found it as it should be
  // Of a Secret's checksum: who may read only pods must not be able to test guesses of a password. It is stored in
  // the Secret, and kept here for the case that the Secret is deleted.
  std::string salt_;
  std::set<std::string> snapshots_;
  bool has_snapshot_ = false;  // of the target
  std::optional<FailedRollout> failed_;
  bool is_failure_stored_ = true;
};

}  // namespace cc::agent
